//! Reads YAML with the line of each value, and writes it.

use std::fmt;

use serde::de::{self, Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Value, json};
use serde_saphyr::{DuplicateKeyPolicy, Options, SerializerOptions, Spanned, UserMessageFormatter};

use crate::Failure;

/// Items and keys have their line. A map keeps its duplicate keys, so that all of them can be reported.
pub(super) enum Node {
    Scalar(Value),
    List(Vec<(u64, Node)>),
    Map(Vec<(u64, String, Node)>),
}

/// It never quotes the file, which may contain a secret.
pub(super) struct SyntaxError {
    pub(super) line: u64,
    pub(super) detail: String,
}

/// The documents of a file.
pub(super) fn read(text: &str) -> Result<Vec<Node>, SyntaxError> {
    let mut options = Options::default();
    // `no` is a language, and `off` the value of a setting.
    options.strict_booleans = true;
    options.leading_zero_numbers_as_strings = true;
    options.duplicate_keys = DuplicateKeyPolicy::LastWins;
    // Otherwise `!env NAME` would be the string `NAME`.
    options.reject_unsupported_tags = true;
    options.with_snippet = false;
    if let Some(budget) = &mut options.budget {
        // Hundreds of objects may share one anchor. The other limits bound what aliases expand to.
        budget.enforce_alias_anchor_ratio = false;
    }
    let documents: Vec<Node> = serde_saphyr::from_multiple_with_options(text, options).map_err(|error| {
        let line = error.location().map_or(1, |location| location.line());
        let detail = explain(&error.render_with_formatter(&UserMessageFormatter), text, line);
        find_odd_space(text, line).unwrap_or(SyntaxError { line, detail })
    })?;

    // An indentation of such spaces is valid: it becomes a part of the key.
    let indented = documents.iter().find_map(find_indented_key).and_then(|line| find_odd_space(text, line));
    indented.map_or(Ok(documents), Err)
}

/// The version and the name come first, and an empty line separates the sections.
pub(super) fn write(config: &Value) -> Result<String, Failure> {
    let mut sections: Vec<_> = config.as_object().into_iter().flatten().collect();
    sections.sort_by_key(|(name, content)| (content.is_object(), *name != "version"));
    let mut text = String::new();
    for (name, content) in sections {
        let mut options = SerializerOptions::default();
        options.compact_list_indent = false;
        // Folding would change many lines for one word.
        options.min_fold_chars = usize::MAX;
        options.folded_wrap_chars = usize::MAX;
        // A last value that keeps its empty lines would get one more.
        if content.is_object() && !text.lines().last().is_none_or(|line| line.trim().is_empty()) {
            text.push('\n');
        }
        text.push_str(&serde_saphyr::to_string_with_options(&json!({name: content}), options)?);
    }
    Ok(text)
}

/// The first space up to `last_line` that YAML takes for a letter, where it needs a space. The parser notices only later.
fn find_odd_space(text: &str, last_line: u64) -> Option<SyntaxError> {
    (1..=last_line).zip(text.lines()).find_map(|(line, source)| {
        let content = source.trim_start_matches([' ', '-']);
        let value =
            content.split_once(':').filter(|_| !content.starts_with('#')).map_or("", |(_, value)| value);
        let space =
            [content, value].iter().filter_map(|part| part.chars().next()).find(|c| is_odd_space(*c))?;

        let name = if matches!(space, '\u{a0}' | '\u{2007}' | '\u{202f}') { "no-break" } else { "Unicode" };
        let detail =
            format!("this line has a {name} space (U+{:04X}): YAML requires plain spaces", u32::from(space));
        Some(SyntaxError { line, detail })
    })
}

/// The line of the first section whose name begins with such a space.
fn find_indented_key(document: &Node) -> Option<u64> {
    let Node::Map(members) = document else { return None };
    members.iter().find(|(_, key, _)| key.starts_with(is_odd_space)).map(|(line, ..)| *line)
}

fn is_odd_space(letter: char) -> bool {
    letter.is_whitespace() && !letter.is_ascii()
}

fn explain(message: &str, text: &str, line: u64) -> String {
    let source = (1..).zip(text.lines()).find(|(number, _)| *number == line).map_or("", |(_, source)| source);
    if source.chars().take_while(|letter| letter.is_whitespace()).any(|letter| letter == '\t') {
        return "this line is indented with a tab: YAML requires spaces".to_owned();
    }
    if ["tag", "alias", "anchor"].iter().any(|word| message.contains(word)) && !message.contains("limit") {
        return "put a value that begins with `!`, `*` or `&` in quotes: this is no known tag or anchor. For a \
                variable, write `{$env: NAME}`"
            .to_owned();
    }
    // The library puts values in backticks.
    let message = message.split(" at line ").next().unwrap_or_default();
    format!("invalid YAML: {}", message.split('`').step_by(2).collect::<Vec<_>>().join("…"))
}

impl<'de> Deserialize<'de> for Node {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(NodeVisitor)
    }
}

struct NodeVisitor;

macro_rules! scalars {
    ($($method:ident($type:ty))*) => {$(
        fn $method<E: de::Error>(self, value: $type) -> Result<Node, E> {
            Ok(Node::Scalar(value.into()))
        }
    )*};
}

impl<'de> Visitor<'de> for NodeVisitor {
    type Value = Node;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value that JSON has too")
    }

    scalars! { visit_bool(bool) visit_i64(i64) visit_u64(u64) visit_f64(f64) visit_str(&str) }

    fn visit_unit<E>(self) -> Result<Node, E> {
        Ok(Node::Scalar(Value::Null))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Node, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = list.next_element::<Spanned<Node>>()? {
            items.push((item.referenced.line(), item.value));
        }
        Ok(Node::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Node, A::Error> {
        let mut members = Vec::new();
        while let Some((key, value)) = map.next_entry::<Spanned<String>, Node>()? {
            members.push((key.referenced.line(), key.value, value));
        }
        Ok(Node::Map(members))
    }
}

#[cfg(test)]
mod tests {
    use super::read;

    #[test]
    fn a_no_break_space_is_named_with_its_own_line() {
        for (text, line) in
            [("version:\u{a0}1\nroles: {}\n", 1), ("version: 1\nroles:\n\u{a0}\u{a0}a: {}\n", 3)]
        {
            let error = read(text).err().unwrap();
            assert_eq!(error.line, line);
            assert!(error.detail.contains("no-break space (U+00A0)"), "{}", error.detail);
        }
        assert!(read("name: Prix\u{a0}:\u{a0}5\n").is_ok());
    }
}
