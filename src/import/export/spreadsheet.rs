//! Writes tables for spreadsheets (RFC 4180). No text becomes a formula.

use std::borrow::Cow;

/// The byte order mark at the start of a file: without it, some spreadsheets do not read the file as UTF-8.
pub const BEGINNING: &str = "\u{feff}";

/// A line of the table.
pub fn line<'t>(fields: impl IntoIterator<Item = &'t str>) -> String {
    fields.into_iter().map(field).collect::<Vec<_>>().join(",") + "\r\n"
}

/// The names between semicolons, or a JSON array if a reader could split or change one of them.
pub fn list(names: &[String]) -> String {
    let is_plain = |name: &String| {
        name.starts_with(char::is_alphanumeric)
            && name.chars().all(|letter| letter.is_alphanumeric() || " _-./:&".contains(letter))
    };
    if names.iter().all(is_plain) {
        return names.join(";");
    }
    // Without semicolons, the array needs no apostrophe against formulas, and stays valid JSON for other programs.
    serde_json::json!(names).to_string().replace(';', "\\u003b")
}

/// The text of a field that [`line`] has written, without the apostrophes that it has added.
pub(crate) fn unguard(field: &str) -> Cow<'_, str> {
    if !field.contains('\'') {
        return field.into();
    }
    letters(field)
        .filter(|(letter, may_run)| !(*may_run && *letter == '\''))
        .map(|(letter, _)| letter)
        .collect()
}

/// A field in quotes. A `'` marks text that a spreadsheet would read as a formula.
fn field(text: &str) -> String {
    let mut field = "\"".to_owned();
    for (letter, may_run) in letters(text) {
        if may_run {
            field.push('\'');
        }
        if letter == '"' {
            field.push('"');
        }
        field.push(letter);
    }
    field + "\""
}

/// Each letter, and whether a formula begins with it. Some spreadsheets also split lines at semicolons and tabs, so a formula
/// could begin after these too. Apostrophes before a formula count as its beginning, so that the text's own ones can be told
/// from the added one.
fn letters(text: &str) -> impl Iterator<Item = (char, bool)> {
    let mut is_beginning = true;
    text.char_indices().map(move |(at, letter)| {
        let rest = text.get(at..).unwrap_or_default();
        let may_run = is_beginning && rest.trim_start_matches('\'').starts_with(FORMULA_SIGNS);
        is_beginning = matches!(letter, ';' | '\t' | '\r' | '\n') || (is_beginning && letter.is_whitespace());
        (letter, may_run)
    })
}

const FORMULA_SIGNS: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_becomes_a_formula_or_another_field() {
        for (text, expected) in [
            ("Ann", r#""Ann""#),
            ("a, \"b\"", r#""a, ""b""""#),
            ("=1+1", r#""'=1+1""#),
            (" \t@SUM(A1)", "\" \t'@SUM(A1)\""),
            ("x;=1+1", r#""x;'=1+1""#),
            ("x\n-2", "\"x\n'-2\""),
            ("'=a", r#""''=a""#),
            ("'t Hart", r#""'t Hart""#),
            ("2026-12-19", r#""2026-12-19""#),
            ("", r#""""#),
        ] {
            assert_eq!(field(text), expected, "{text:?}");
            assert_eq!(unguard(&expected[1..expected.len() - 1].replace("\"\"", "\"")), text);
        }
        assert_eq!(line(["a", "b"]), "\"a\",\"b\"\r\n");
    }
}
