//! Parses the names in requests: in requests that create something, and in merge patches.

use crate::app::users::NameChanges;
use crate::domain::sign_in::ANY_DOMAIN;
use crate::domain::user::{Login, UserChanges};
use crate::domain::{Email, Label, Rejection, UserName, directory};
use crate::http::Patch;
use crate::http::problem::Problem;

/// Parses an optional text of a new object. An empty text counts as missing.
///
/// # Errors
/// When `parse` refuses it.
pub fn given<T>(
    text: Option<&str>,
    parse: impl FnOnce(&str) -> Result<T, Rejection>,
) -> Result<Option<T>, Rejection> {
    text.filter(|text| !text.is_empty()).map(parse).transpose()
}

/// Parses a domain that may register, in the same form as in stored email addresses. A `stored` entry need not be valid, so that
/// clients can send back what they have read.
///
/// # Errors
/// When the text is neither `*` nor a domain that can receive email.
pub fn domain(name: &str, stored: &[Label]) -> Result<Label, Problem> {
    if let Some(known) = stored.iter().find(|known| known.as_str() == name) {
        return Ok(known.clone());
    }

    let parsed = if name == ANY_DOMAIN { Label::parse(name) } else { directory::parse_domain(name) };
    let rule = "registration_domains: each must be `*` or the domain of an email address, the part after the @. Wildcards \
        such as `*.example.com` are not supported: list each domain.";
    parsed.map_err(|_| Problem::bad_request("invalid_value", rule))
}

/// Enough of an address to recognize a known one: `a...@example.com`.
pub fn masked(email: &Email) -> String {
    let (name, host) = email.as_str().split_once('@').unwrap_or_default();
    format!("{}...@{host}", name.chars().take(1).collect::<String>())
}

/// The names of a user in a merge patch.
#[derive(Debug, Default)]
pub struct NamePatch<'t> {
    pub name: Patch<&'t str>,
    pub email: Patch<&'t str>,
    pub first_name: Patch<&'t str>,
    pub last_name: Patch<&'t str>,
}

impl NamePatch<'_> {
    /// The changes as the log takes them.
    ///
    /// # Errors
    /// When a text is not a valid name.
    pub fn parse(&self) -> Result<NameChanges, Rejection> {
        let set = |patch: Patch<_>| if let Patch::Set(text) = patch { Some(text) } else { None };
        let removed = [(self.name, Login::Name), (self.email, Login::Email)];
        Ok(NameChanges {
            set: UserChanges {
                name: set(self.name).map(UserName::parse).transpose()?,
                email: set(self.email).map(Email::parse).transpose()?,
                first_name: self.first_name.or("").map(Label::parse).transpose()?,
                last_name: self.last_name.or("").map(Label::parse).transpose()?,
            },
            removed: removed
                .into_iter()
                .filter(|(patch, _)| patch.is_removal())
                .map(|(_, login)| login)
                .collect(),
            language: None,
            expires_at: None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_domain_must_be_able_to_receive_email() {
        let stored = [Label::parse("*.old.example").unwrap()];
        for (text, expected) in [
            ("Example.COM", Some("example.com")),
            ("bücher.example", Some("xn--bcher-kva.example")),
            ("*", Some("*")),
            ("*.old.example", Some("*.old.example")),
            ("*.example.com", None),
            (".example.com", None),
            ("example.com.", None),
            ("https://example.com", None),
            ("a.example,b.example", None),
            ("", None),
        ] {
            assert_eq!(domain(text, &stored).ok().as_ref().map(Label::as_str), expected, "{text}");
        }
    }
}
