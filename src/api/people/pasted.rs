//! Finds the email addresses in a list that is copied from an email program or a spreadsheet.
//!
//! Names and other columns are skipped. Text that may stand for another person is an error, so that nobody is left out silently.

use std::collections::BTreeSet;

use crate::domain::{Email, is_invisible};

/// A part of a line between separators.
struct Cell {
    text: String,
    /// Whether a comma ends it: only a comma can be part of a name, as in `Lee, Ann <ann@example.com>`.
    ends_at_comma: bool,
}

/// What one line contains.
#[derive(Default)]
struct Line {
    /// The words with an `@`, and the words in angle brackets.
    addresses: Vec<String>,
    /// The cells without an address.
    others: Vec<String>,
    /// Text next to an address that is no name.
    wrong: Vec<String>,
}

/// The words by which the header row of a table is recognized.
const HEADERS: [&str; 18] = [
    "email",
    "emails",
    "mail",
    "mails",
    "emailaddress",
    "address",
    "addresses",
    "adresse",
    "mailadresse",
    "mailadres",
    "courriel",
    "correo",
    "epost",
    "sähköposti",
    "почта",
    "メール",
    "メールアドレス",
    "邮箱",
];
const LINE_ENDS: [char; 5] = ['\n', '\r', '\u{b}', '\u{85}', '\u{2028}'];
const SEPARATORS: [char; 7] = [',', ';', '\t', '，', '；', '、', '،'];
const QUOTES: [char; 9] = ['\'', '‘', '’', '“', '”', '„', '«', '»', '`'];
/// The most faults that an error names.
const NAMED: usize = 10;

/// The addresses without duplicates, or a message that names the faults.
pub(super) fn read(text: &str, parse: &dyn Fn(&str) -> Option<Email>) -> Result<Vec<Email>, String> {
    let text: String = text.replace("\r\n", "\n").chars().filter(|c| !is_invisible(*c)).collect();
    let lines: Vec<&str> = text.split(LINE_ENDS).collect();
    // A title may precede the header row.
    let above = lines.iter().take_while(|line| !line.contains('@'));
    let header = above.zip(1..).filter(|(line, _)| is_header(line)).map(|(_, number)| number).last();
    let (mut emails, mut wrong, mut seen) = (Vec::new(), Vec::new(), BTreeSet::new());
    for (text, number) in lines.iter().zip(1_usize..).skip(header.unwrap_or(0)) {
        let mut line = Line::read(text);
        let is_table = header.is_some() || text.contains('\t');
        let is_one =
            line.addresses.iter().map(|address| address.to_lowercase()).collect::<BTreeSet<_>>().len() == 1;
        if is_table && !is_one && !line.addresses.is_empty() && !line.others.is_empty() {
            return Err(format!(
                "line {number} has several email addresses and other columns: paste only the column of the people to invite"
            ));
        }
        // Programs write no space after a separator, people and Outlook do.
        let is_csv = !text.contains(", ") && !text.contains("; ");
        let is_data = |cell: &String| {
            is_table || (!has_domain(cell) && (is_csv || (is_name(cell) && !text.contains(';'))))
        };
        // In `ann@example,com`, the comma stands for a dot.
        let is_cut = |cell: &String| {
            line.addresses.iter().any(|address| {
                let has_dot = address.rsplit('@').next().is_some_and(|host| host.contains('.'));
                !has_dot && !is_name(cell) && text.contains(&format!("{address},{cell}"))
            })
        };
        line.others.retain(|cell| is_cut(cell) || !(is_one && is_data(cell)));
        for address in line.addresses {
            match parse(&address) {
                Some(email) => emails.extend(seen.insert(email.folded()).then_some(email)),
                None => line.wrong.push(address),
            }
        }
        line.wrong.append(&mut line.others);
        if !line.wrong.is_empty() {
            let place = if lines.len() > 1 { format!(" (line {number})") } else { String::new() };
            wrong.push(format!("{}{place}", listed(&line.wrong)));
        }
    }
    if wrong.is_empty() { Ok(emails) } else { Err(format!("not an email address: {}", listed(&wrong))) }
}

impl Line {
    fn read(text: &str) -> Self {
        let mut line = Self::default();
        // Whether the last of `others` may be the first half of a name.
        let mut is_open = false;
        for Cell { text, ends_at_comma } in cells(text) {
            let mut words: Vec<&str> = Vec::new();
            let count = line.addresses.len();
            for word in text
                .split_whitespace()
                .filter(|word| word.contains(|c: char| c == '@' || c.is_alphanumeric()))
            {
                if word.starts_with('<') {
                    if std::mem::take(&mut is_open) && !words.is_empty() {
                        line.others.pop_if(|half| !has_domain(half));
                    }
                    words.clear();
                } else if word.contains('@') {
                    // In `Ann Lee@example.com`, one word may be the first half of the address.
                    let is_whole = words.len() > 1 || words.first().is_some_and(|word| is_marker(word));
                    line.skip_name(&std::mem::take(&mut words), is_whole);
                } else {
                    words.push(word);
                    continue;
                }
                line.addresses.push(bare(word).to_owned());
            }
            is_open = line.addresses.len() == count && !words.is_empty() && ends_at_comma;
            if line.addresses.len() > count {
                line.skip_name(&words, true);
            } else if !words.is_empty() {
                line.others.push(words.join(" "));
            }
        }
        line
    }

    /// Skips the words next to an address, if they are a name.
    fn skip_name(&mut self, words: &[&str], may_be_name: bool) {
        let text = words.join(" ");
        if !text.is_empty() && (!may_be_name || !is_name(&text) || has_domain(&text)) {
            self.wrong.push(text);
        }
    }
}

/// Splits a line at its separators. Quotes are removed, and each address in brackets becomes a word that starts with `<`.
fn cells(line: &str) -> Vec<Cell> {
    let mut plain = String::new();
    let mut parts = line.split('"').enumerate().peekable();
    while let Some((index, part)) = parts.next() {
        let is_quoted = index % 2 == 1;
        let names_next = parts.peek().is_some_and(|(_, next)| next.trim_start_matches(' ').starts_with('<'));
        if is_quoted && names_next && !part.contains('<') {
            // A display name may contain anything, even another address.
        } else if is_quoted && !part.contains('@') {
            plain.push_str(&part.replace(SEPARATORS, " "));
        } else {
            plain.push_str(part);
        }
        plain.push(' ');
    }
    let plain = plain.replace("[mailto:", "<").replace(['(', ')', '>'], " ");
    let plain = plain.split('<').map(|part| part.trim_start_matches(' ')).collect::<Vec<_>>().join(" <");
    let cell = |text: &str| Cell {
        text: text.trim_end_matches(SEPARATORS).to_owned(),
        ends_at_comma: text.ends_with(','),
    };
    plain.split_inclusive(SEPARATORS).map(cell).collect()
}

/// The address in a word, without the brackets, quotes, `mailto:` and punctuation around it.
fn bare(word: &str) -> &str {
    let word = word.trim_start_matches(['<', '[']).trim_start_matches(QUOTES);
    let word = match word.split_once(':') {
        Some((scheme, rest)) if ["mailto", "smtp"].iter().any(|known| scheme.eq_ignore_ascii_case(known)) => {
            rest.split('?').next().unwrap_or(rest)
        }
        Some(_) | None => word,
    };
    // A bracket ends an address only if its host is an IP address.
    let is_ip_address = word.contains("@[");
    word.trim_end_matches(|c| {
        QUOTES.contains(&c) || matches!(c, '.' | ':' | '。') || (c == ']' && !is_ip_address)
    })
}

fn is_header(line: &str) -> bool {
    let line = line.to_lowercase();
    !has_domain(&line) && line.split(|c: char| !c.is_alphabetic()).any(|word| HEADERS.contains(&word))
}

/// Whether the text starts like a name, and not like the first half of an address.
fn is_name(text: &str) -> bool {
    !text.starts_with(|c: char| c.is_lowercase())
}

/// `To:`, or the number in a numbered list.
fn is_marker(word: &str) -> bool {
    word.ends_with(':') || word.trim_end_matches('.').chars().all(|c| c.is_ascii_digit())
}

/// Whether the text may be an address whose `@` is missing, such as `ann.example.com`.
fn has_domain(text: &str) -> bool {
    text.split('.').skip(1).any(|part| part.chars().take_while(char::is_ascii_lowercase).count() > 1)
}

fn listed(faults: &[String]) -> String {
    let named = faults.iter().take(NAMED).map(String::as_str).collect::<Vec<_>>().join(", ");
    match faults.len().saturating_sub(NAMED) {
        0 => named,
        more => format!("{named} and {more} more"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn addresses(text: &str) -> Result<Vec<String>, String> {
        let emails = read(text, &|text| Email::parse(text).ok())?;
        Ok(emails.iter().map(ToString::to_string).collect())
    }

    #[test]
    fn pasted_lists_give_the_result_of_the_clean_list() {
        for text in [
            "ann@x.example, bob@x.example",
            "ann@x.example;bob@x.example;",
            "\tann@x.example\r\n\r\n bob@x.example\n",
            "ann@x.example\rbob@x.example",
            "ann@x.example\tbob@x.example",
            "ann@x.example bob@x.example ANN@X.example",
            "\u{feff}ann@x.example,\u{a0}\u{202a}bob@x.example\u{202c}",
            "ann@x.example，bob@x.example。",
            "ann@x.example, bob@x.example.",
            "Ann Lee <ann@x.example>, <bob@x.example>",
            "\"Lee, Ann\"<ann@x.example>; Dr. Bob Ford < bob@x.example >",
            "Lee, Ann <ann@x.example>; Roy, Bob (IT) <bob@x.example>",
            "Lee,Ann <ann@x.example>,de Roy, Bob <bob@x.example>",
            "To: 'ann@x.example' <ann@x.example>; \"Bob @ home\" <bob@x.example>",
            "\"old@x.example\" <ann@x.example>, “bob@x.example”",
            "ann@x.example<mailto:ann@x.example>; Bob Roy [mailto:bob@x.example]",
            "mailto:ann@x.example?subject=Hi MAILTO:bob@x.example",
            "ann@x.example Bob <bob@x.example>",
            "ann@x.example (Ann Lee), Bob Roy bob@x.example",
            "1. ann@x.example\n- bob@x.example",
            "\"ann@x.example\",\"bob@x.example\"",
            "\"Ann Lee <ann@x.example>\"\n\"Roy, Bob\",\"bob@x.example\"",
            "Ann Lee\tann@x.example\nbob.roy\t\tbob@x.example\tsales",
            "Ann Lee,ann@x.example\nbob@x.example;bob;42",
            "Ann Lee, ann@x.example\nbob@x.example, Bob Roy",
            "Name\tE-Mail\nAnn Lee\tann@x.example\n\t\nBob Roy\tbob@x.example",
            "sep=;\nNew staff, May;;\n;;\nlogin;Email address;team\nann.lee;ann@x.example;a, b\nbob;bob@x.example;",
            "| Name | Email |\n|---|---|\n| Ann Lee | ann@x.example |\n| Bob Roy | bob@x.example |",
        ] {
            let expected = ["ann@x.example", "bob@x.example"].map(str::to_owned).to_vec();
            assert_eq!(addresses(text), Ok(expected), "{text:?}");
        }
        assert_eq!(addresses("o'neil+a@x, a@[192.0.2.1]").unwrap(), ["o'neil+a@x", "a@[192.0.2.1]"]);
        assert_eq!(addresses(" , ;"), Ok(Vec::new()));
    }

    #[test]
    fn nobody_is_left_out_silently() {
        for (text, named) in [
            ("ann.example, Bob <bob@x>", "ann.example"),
            ("ann@x, bob", "bob"),
            ("ann@example,com\nbob@x", "com (line 1)"),
            ("ann@x,bob.example.com", "bob.example.com"),
            ("ann@x bob.example.com", "bob.example.com"),
            ("ann@x, bob@, Eve", "bob@, Eve"),
            ("Roy, Bob; Lee, Ann <ann@x>", "Roy, Bob"),
            ("Ann <ann>", "ann"),
            ("Ann Lee@x", "Ann"),
            ("Ann\tann lee@x", "ann"),
            ("a@b@c", "a@b@c"),
            ("Bob Roy\t\nAnn Lee\tann@x", "Bob Roy (line 1)"),
            ("bob.mail.example\nann@x", "bob.mail.example (line 1)"),
            ("Name,Email\r\nAnn,ann@x\r\nBob,\r\nEve,eve at x", "Bob (line 3), Eve, eve at x (line 4)"),
        ] {
            assert_eq!(addresses(text), Err(format!("not an email address: {named}")), "{text:?}");
        }
        let two_columns = addresses("Name\tEmail\tManager\nAnn\tann@x\tbob@x").unwrap_err();
        assert!(two_columns.starts_with("line 2 has several email addresses"), "{two_columns}");
    }
}
