//! Reads the XML responses of S3 and STS. Servers differ in their namespaces, so only local names count.

use roxmltree::{Document, Node, ParsingOptions};

pub(super) fn parse(body: &[u8]) -> Option<Document<'_>> {
    let options = ParsingOptions { nodes_limit: MAX_NODES, ..ParsingOptions::default() };
    let text = str::from_utf8(body).ok().filter(|text| is_shallow(text))?;
    Document::parse_with_options(text.trim_start(), options).ok()
}

/// The text of the first element with this name, at any depth.
pub(super) fn find_text<'a>(parent: Node<'a, '_>, name: &str) -> Option<&'a str> {
    parent.descendants().find(|node| node.tag_name().name() == name)?.text()
}

/// The same for a whole response; empty if it has no such element.
pub(super) fn read_field(body: &[u8], name: &str) -> String {
    let Some(document) = parse(body) else { return String::new() };
    find_text(document.root(), name).unwrap_or_default().trim().to_owned()
}

/// Keeps deep nesting from the parser's stack. Comments and instructions could hide end tags, and no response needs them.
fn is_shallow(text: &str) -> bool {
    let mut depth = 0_usize;
    for (index, rest) in text.split('<').skip(1).enumerate() {
        let tag = rest.split('>').next().unwrap_or_default();
        if tag.starts_with('/') {
            depth = depth.saturating_sub(1);
        } else if !tag.ends_with('/') || tag.contains('=') {
            depth += 1;
        }

        if depth > MAX_DEPTH || tag.starts_with('!') || (index > 0 && tag.starts_with('?')) {
            return false;
        }
    }
    true
}

/// A page lists 1,000 objects.
const MAX_NODES: u32 = 200_000;
pub(super) const MAX_DEPTH: usize = 32;
