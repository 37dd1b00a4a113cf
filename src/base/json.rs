//! Estimates what JSON costs before it is parsed.

/// About the most memory that this text takes as a `serde_json::Value`. That can be 150 times its length.
pub fn estimate_tree_bytes(json: &[u8]) -> usize {
    let mut bytes = json.len();
    let mut is_in_string = false;
    let mut is_escaped = false;

    for byte in json {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'"' => is_in_string = !is_in_string,
            _ if is_in_string => is_escaped = *byte == b'\\',
            b'{' => bytes += OBJECT_BYTES,
            b'[' | b':' => bytes += ENTRY_BYTES,
            b',' => bytes += ITEM_BYTES,
            _ => {}
        }
    }
    bytes
}

/// One node of a B-tree, however few entries it has.
const OBJECT_BYTES: usize = 640;
/// A key in a half-full node, or the first allocation of an array.
const ENTRY_BYTES: usize = 160;
/// A value in an array that has just doubled, and the smallest allocation.
const ITEM_BYTES: usize = 96;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_structure_outside_of_strings_multiplies() {
        let text = br#""{[,:\"{""#;
        assert_eq!(estimate_tree_bytes(text), text.len());

        let nested = br#"["\\",{"a":1}]"#;
        assert_eq!(estimate_tree_bytes(nested), nested.len() + OBJECT_BYTES + 2 * ENTRY_BYTES + ITEM_BYTES);
    }
}
