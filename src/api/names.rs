//! Parses the names in requests: in requests that create something, and in merge patches.

use crate::app::users::NameChanges;
use crate::domain::user::{Login, UserChanges};
use crate::domain::{Email, Label, Rejection, UserName};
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

/// Parses a domain, in the same form as in stored e-mail addresses.
///
/// # Errors
/// When the text is not a domain.
pub fn domain(name: &str) -> Result<Label, Problem> {
    let address = Email::parse(&format!("x@{name}")).map(|address| address.as_str().to_lowercase());
    let domain = address.as_ref().ok().and_then(|address| Label::parse(address.strip_prefix("x@")?).ok());
    let rule = "registration_domains: each must be the domain of an email address, the part after the @.";
    domain.ok_or_else(|| Problem::bad_request("invalid_value", rule))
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
        })
    }
}
