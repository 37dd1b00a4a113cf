//! Parses a response in bounded memory. Members never become a `Value`, which would take 50 times their text.

use conclave_base::json::estimate_tree_bytes;
use serde_json::Value;

use super::exchange::{not_scim, too_long};
use super::stream::visit_children;
use super::{Error, MemberSet};
use crate::Object;

/// A resource or a list of them. Its memory counts until `members` is dropped.
pub struct Document {
    /// Without `members`, also in the resources of a list.
    pub(super) object: Object,
    /// For a PUT, which must send them back as they are.
    pub(super) members_json: Option<String>,
    pub(super) members: MemberSet,
}

/// Sets the bytes that count against the caller's limit, until it is dropped.
pub type Reserve = Box<dyn FnMut(usize) -> Result<(), Error> + Send + Sync>;

/// For all but the members. That is about 15,000 groups from an application that ignores filters.
const MAX_TREE_BYTES: usize = 64 << 20;

impl Document {
    /// Takes up to three times the length of `body` before it first calls `reserve`.
    pub fn parse(body: Vec<u8>, reserve: Reserve) -> Result<Self, Error> {
        let body = String::from_utf8(body).map_err(|_| not_scim())?;
        let json = body.trim_start_matches('\u{feff}').trim_ascii_start();
        if !json.starts_with('{') {
            return Err(not_scim());
        }

        let mut rest = String::new();
        let members_json =
            copy_without_members(json, true, &mut rest).map_err(|_| not_scim())?.map(str::to_owned);
        drop(body);

        let tree_bytes = estimate_tree_bytes(rest.as_bytes());
        if tree_bytes > MAX_TREE_BYTES {
            return Err(too_long());
        }

        let listed = members_json.as_deref().unwrap_or_default();
        let mut members = MemberSet::parse(listed, reserve).map_err(|_| not_scim())?;
        members.reserve_with(listed.len() + rest.len() + tree_bytes)?;

        let object = serde_json::from_str(&rest).map_err(|_| not_scim())?;
        Ok(Self { object, members_json, members })
    }

    pub(super) fn into_members(self) -> Result<MemberSet, Error> {
        let mut members = self.members;
        members.reserve_with(0)?;
        Ok(members)
    }
}

/// Appends an object to `out`, except for its members, which it returns.
fn copy_without_members<'j>(
    object: &'j str,
    is_outermost: bool,
    out: &mut String,
) -> serde_json::Result<Option<&'j str>> {
    let mut members = None;
    out.push('{');
    visit_children(object, &mut |key, value| {
        if key.eq_ignore_ascii_case("members") {
            members = Some(value);
            return Ok(());
        }

        push_comma(out);
        out.push_str(&Value::from(key).to_string());
        out.push(':');
        if is_outermost && key.eq_ignore_ascii_case("Resources") && value.starts_with('[') {
            return copy_resources(value, out);
        }
        out.push_str(value);
        Ok(())
    })?;
    out.push('}');
    Ok(members)
}

/// Some applications ignore `excludedAttributes=members`.
fn copy_resources(list: &str, out: &mut String) -> serde_json::Result<()> {
    out.push('[');
    visit_children(list, &mut |_, resource| {
        push_comma(out);
        if resource.starts_with('{') {
            return copy_without_members(resource, false, out).map(drop);
        }
        out.push_str(resource);
        Ok(())
    })?;
    out.push(']');
    Ok(())
}

fn push_comma(out: &mut String) {
    if !out.ends_with(['{', '[']) {
        out.push(',');
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Parses with three times the length of the text, and a little more.
    fn parse(json: &str) -> Result<Document, Error> {
        let max_bytes = 3 * json.len() + 8_192;
        let reserve =
            move |bytes: usize| if bytes <= max_bytes { Ok(()) } else { Err(Error::unavailable("full")) };
        Document::parse(json.into(), Box::new(reserve))
    }

    #[test]
    fn members_take_little_more_than_their_text() {
        let members: Vec<Value> = (0..2_000).map(|id| json!({"value": id.to_string()})).collect();
        let group = json!({"id": "g", "members": members, "meta": {}});

        let members = parse(&group.to_string()).unwrap().into_members().unwrap();
        assert!(members.len() == 2_000 && members.contains("1999") && !members.contains("2000"));

        let list = parse(&json!({"Resources": [group, {}], "totalResults": 2}).to_string()).unwrap();
        assert_eq!(
            Value::Object(list.object),
            json!({"Resources": [{"id": "g", "meta": {}}, {}], "totalResults": 2})
        );
    }

    #[test]
    fn members_are_read_in_every_spelling() {
        for (json, count) in [
            (r#"{"Members": [ 1, null, [], {"display": "a"}, {"value": {}}, {"VALUE": 7} ]}"#, 1),
            (r#"{"m\u0065mbers": {"value": "\u0037"}}"#, 1),
            ("\u{feff} {\"members\": null}", 0),
        ] {
            let document = parse(json).unwrap();
            assert!(document.object.is_empty(), "{json}");
            assert_eq!(
                (document.members.len(), document.members.contains("7")),
                (count, count == 1),
                "{json}"
            );
        }
    }

    #[test]
    fn other_values_are_counted_before_they_are_built() {
        let junk = |count: usize| format!(r#"{{"other": [{}0]}}"#, "{},".repeat(count));

        assert_eq!(parse(&junk(1_000)).err(), Some(Error::unavailable("full")));
        assert_eq!(parse(&junk(100_000)).err(), Some(too_long()));
    }
}
