//! Paths, such as `resource.owner`: where a test finds a value.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Rejection, is_invisible};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Path(String);

/// What a path reads. The texts are keys, separated by dots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PathSource<'p> {
    SubjectId,
    SubjectEmail,
    ResourceId,
    Now,
    TokenAcr,
    TokenAuthTime,
    TokenClient,
    TokenOrganization,
    /// The stored attribute, or else the request's property.
    Subject(&'p str),
    /// The same.
    Resource(&'p str),
    Action(&'p str),
    Context(&'p str),
}

/// After the root.
const MAX_KEYS: usize = 4;
const MAX_BYTES: usize = 200;

impl Path {
    /// The paths whose values no attribute or property replaces.
    pub const OWN: [(&str, PathSource<'static>); 8] = [
        ("subject.id", PathSource::SubjectId),
        ("subject.email", PathSource::SubjectEmail),
        ("resource.id", PathSource::ResourceId),
        ("now", PathSource::Now),
        ("token.acr", PathSource::TokenAcr),
        ("token.auth_time", PathSource::TokenAuthTime),
        ("token.client", PathSource::TokenClient),
        ("token.organization", PathSource::TokenOrganization),
    ];

    pub fn parse(text: &str, field: &str) -> Result<Self, Rejection> {
        let invalid = |rule: &str| Err(Rejection::invalid(field, rule));
        let path = Self(text.to_owned());
        let keys = match path.source() {
            Some(
                PathSource::Subject(keys)
                | PathSource::Resource(keys)
                | PathSource::Action(keys)
                | PathSource::Context(keys),
            ) => keys,
            Some(_) => return Ok(path),
            None if text.starts_with("token.") => {
                return invalid("a token has only `acr`, `auth_time`, `client` and `organization`");
            }
            None => {
                return invalid(
                    "a path is `now`, or begins with `subject.`, `resource.`, `action.`, `context.` or `token.`",
                );
            }
        };

        // JSON escapes none of the other characters, so keys can be compared as they are stored.
        let is_forbidden = |c: char| c.is_control() || is_invisible(c) || "\"\\[]".contains(c);
        if keys.split('.').any(|key| key.is_empty() || key != key.trim() || key.contains(is_forbidden)) {
            return invalid(
                "a path has keys between its dots, without quotes, brackets or invisible characters",
            );
        }
        if keys.split('.').count() > MAX_KEYS || text.len() > MAX_BYTES {
            return invalid("a path has at most 4 keys after its root, and 200 bytes");
        }
        let is_above = |own: &&str| text.strip_prefix(own).is_some_and(|rest| rest.starts_with('.'));
        if let Some(own) = Self::OWN.iter().map(|(own, _)| *own).find(is_above) {
            return invalid(&format!("`{own}` is a string, and has no keys"));
        }
        // Requests and resources have their values under these keys, so the mistake is a common one.
        if let [root, wrapper @ ("properties" | "attributes"), key] =
            text.splitn(3, '.').collect::<Vec<_>>().as_slice()
            && *root != "context"
        {
            return invalid(&format!("leave out `{wrapper}`: write `{root}.{key}`"));
        }
        Ok(path)
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// `None` only for a text that [`Self::parse`] rejects.
    pub fn source(&self) -> Option<PathSource<'_>> {
        if let Some((_, own)) = Self::OWN.iter().find(|(text, _)| *text == self.0) {
            return Some(*own);
        }
        match self.0.split_once('.')? {
            ("subject", keys) => Some(PathSource::Subject(keys)),
            ("resource", keys) => Some(PathSource::Resource(keys)),
            ("action", keys) => Some(PathSource::Action(keys)),
            ("context", keys) => Some(PathSource::Context(keys)),
            _ => None,
        }
    }

    /// The attribute of users that it reads.
    pub(super) fn subject_attribute(&self) -> Option<&str> {
        let PathSource::Subject(keys) = self.source()? else { return None };
        keys.split('.').next()
    }

    pub fn reads_attribute(&self) -> bool {
        matches!(self.source(), Some(PathSource::Subject(_) | PathSource::Resource(_)))
    }
}

impl fmt::Display for Path {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
