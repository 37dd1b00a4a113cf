//! What a role is bound on: everything, a type of resource, or one resource.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Permission, Rejection};

/// `*`, `record/*` or `record/42`. The resources are those of applications, and need not be [registered](crate::resource).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Target(String);

/// The types of Conclave's own entities.
const RESERVED: [&str; 4] = ["user", "service_account", "group", "role"];
const MAX_TYPE_BYTES: usize = 64;
const MAX_ID_BYTES: usize = 256;

impl Target {
    /// All resources, and checks without a resource.
    pub fn all() -> Self {
        Self("*".to_owned())
    }

    /// Parses the field `on` of a binding.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        if text == "*" {
            return Ok(Self::all());
        }
        let (kind, id) = text.split_once('/').ok_or_else(|| {
            Rejection::invalid(
                "on",
                "must be `*`, a type such as `record/*`, or a resource such as `record/42`",
            )
        })?;
        Self::checked(kind, id, ["on", "on"])
    }

    /// The resource of a check.
    pub fn resource(kind: &str, id: &str) -> Result<Self, Rejection> {
        Self::checked(kind, id, ["resource.type", "resource.id"])
    }

    pub(crate) fn of_organization(id: crate::GroupId) -> Self {
        Self(format!("{}/{id}", crate::organization::RESOURCE_TYPE))
    }

    fn checked(kind: &str, id: &str, [kind_field, id_field]: [&str; 2]) -> Result<Self, Rejection> {
        if kind.len() > MAX_TYPE_BYTES || !kind.split("::").all(is_identifier) {
            let rule = "a resource type has 1 to 64 letters, digits and `_`, and does not begin with a digit: \
                        `record` or `Shop::Order`";
            return Err(Rejection::invalid(kind_field, rule));
        }
        if RESERVED.contains(&kind) {
            return Err(Rejection::invalid(kind_field, &format!("the resource type `{kind}` is reserved")));
        }
        if !(1..=MAX_ID_BYTES).contains(&id.len()) || id.chars().any(char::is_control) {
            return Err(Rejection::invalid(
                id_field,
                "a resource ID has 1 to 256 bytes and no control characters",
            ));
        }
        Ok(Self(format!("{kind}/{id}")))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The text in audit records. Spaces and commas separate the objects of a record, so an ID with them could name others.
    pub fn escaped(&self) -> String {
        self.0.replace('%', "%25").replace(' ', "%20").replace(',', "%2C")
    }

    pub fn is_all(&self) -> bool {
        self.0 == "*"
    }

    /// The type; `None` for `*`.
    pub fn kind(&self) -> Option<&str> {
        Some(self.0.split_once('/')?.0)
    }

    /// The ID, which is `*` for a whole type; `None` for `*`.
    pub fn id(&self) -> Option<&str> {
        Some(self.0.split_once('/')?.1)
    }

    /// Whether it is one resource, and no wildcard.
    pub fn is_single(&self) -> bool {
        self.id().is_some_and(|id| id != "*")
    }

    /// All resources of the same type; `None` for `*`.
    pub fn whole_type(&self) -> Option<Self> {
        Some(Self(format!("{}/*", self.kind()?)))
    }

    /// The permission that a check on this resource is about. A single word is an action on the type: `record:read`.
    pub fn permission(&self, asked: Permission) -> Result<Permission, Rejection> {
        match self.kind() {
            Some(kind) if !asked.as_str().contains([':', '.', '/']) => {
                Permission::parse(&format!("{kind}:{asked}"))
            }
            Some(_) | None => Ok(asked),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

fn is_identifier(part: &str) -> bool {
    part.starts_with(|c: char| !c.is_ascii_digit())
        && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_target_is_everything_a_type_or_a_resource() {
        for good in ["*", "record/*", "record/42", "Shop::Order/a/b;c", "_x/ü"] {
            assert_eq!(Target::parse(good).unwrap().as_str(), good);
        }
        let long = format!("record/{}", "x".repeat(257));
        for bad in
            ["", "record", "record/", "/1", "*/1", "1st/1", "a:b/1", "a::/1", "user/1", "record/a\0b", &long]
        {
            assert!(Target::parse(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn an_id_is_one_word_of_an_audit_record() {
        assert_eq!(Target::parse("file/a user/7,b 5%").unwrap().escaped(), "file/a%20user/7%2Cb%205%25");
    }

    #[test]
    fn only_a_whole_id_is_a_wildcard() {
        for (on, is_single) in
            [("*", false), ("record/*", false), ("record/42", true), ("record/4*", true), ("file/a/*", true)]
        {
            assert_eq!(Target::parse(on).unwrap().is_single(), is_single, "{on}");
        }
    }
}
