//! The options of an import.

use conclave_import::{Format, Only, Options};
use serde::Deserialize;
use utoipa::IntoParams;

use super::Upload;
use crate::domain::import::Mode;
use crate::domain::{Label, Rejection};

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct ImportQuery {
    /// Only reports what the import would do.
    pub dry_run: Option<bool>,
    /// The name of the file in the body, for the report.
    pub file_name: Option<String>,
    /// `conclave`, `keycloak`, `auth0`, `firebase`, `cognito`, `okta`, `supabase`, `django`, `laravel`, `devise`, `ldif`,
    /// `htpasswd`, `shadow`, `csv` or `xlsx`. By default it is detected.
    pub format: Option<String>,
    /// A name for the system that the files come from. Required only to import from two systems with the same format.
    pub source: Option<String>,
    /// `email`: an existing user with the same email address gets the groups and roles, instead of being skipped.
    #[serde(rename = "match")]
    pub matching: Option<String>,
    /// Applies what has changed at the source since the last import.
    pub update: Option<bool>,
    /// With `update`: disables the users and clients that the source has deleted, and removes the roles and
    /// nestings that it has removed. The files must be a whole export.
    pub prune: Option<bool>,
    /// `users` or `clients`. By default both.
    pub only: Option<String>,
    /// For Auth0: only the users of this connection.
    pub only_connection: Option<String>,
    /// Accepts passwords in plain text.
    pub plain_passwords: Option<bool>,
    /// Treats unverified email addresses as entered by an administrator. Requires the permission `*`.
    pub trust_emails: Option<bool>,
    /// Users without a password hash are verified at the password source when they first sign in.
    pub lazy: Option<bool>,
    /// Emails users without a password a link to choose one: 1,000 per day.
    pub invite: Option<bool>,
}

impl ImportQuery {
    /// `now` is in seconds since 1970.
    pub fn options(&self, upload: &Upload, now: u64) -> Result<Options, Rejection> {
        let unknown = || {
            Rejection::invalid(
                "format",
                &format!("must be one of {}", Format::ALL.map(Format::name).join(", ")),
            )
        };
        let only = match given(self.only.as_ref()) {
            None => None,
            Some("users") => Some(Only::Users),
            Some("clients") => Some(Only::Clients),
            Some(_) => return Err(Rejection::invalid("only", "must be `users` or `clients`")),
        };
        Ok(Options {
            format: given(self.format.as_ref())
                .map(|name| Format::parse(name).ok_or_else(unknown))
                .transpose()?,
            hash_config: upload.secret("hash_config"),
            pepper: upload.secret("pepper"),
            columns: columns(upload.field("columns").unwrap_or_default())?,
            only,
            only_connection: given(self.only_connection.as_ref()).map(str::to_owned),
            plain_passwords: self.plain_passwords.unwrap_or_default(),
            is_source_named: self.source_name().is_ok_and(|name| name.is_some()),
            // The import decides these four when it starts.
            has_earlier_defaults: false,
            is_upgrading: false,
            account: String::new(),
            realm_issuer: None,
            now,
        })
    }

    pub(super) fn mode(&self) -> Result<Mode, Rejection> {
        if self.prune == Some(true) && self.update != Some(true) {
            return Err(Rejection::invalid("prune", "requires `update`"));
        }

        let matches_email = match given(self.matching.as_ref()) {
            None => false,
            Some("email") => true,
            Some(_) => return Err(Rejection::invalid("match", "must be `email`")),
        };
        Ok(Mode {
            updates: self.update.unwrap_or_default(),
            matches_email,
            trusts_emails: self.trust_emails.unwrap_or_default(),
            is_lazy: self.lazy.unwrap_or_default(),
            invites: self.invite.unwrap_or_default(),
        })
    }

    pub(super) fn source_name(&self) -> Result<Option<Label>, Rejection> {
        let parse = |name: &str| Label::parse(&name.to_lowercase());
        let name = given(self.source.as_ref()).map(parse).transpose();
        name.map_err(|_| Rejection::invalid("source", "must be a short name on one line"))
    }
}

/// An empty parameter counts as absent.
fn given(text: Option<&String>) -> Option<&str> {
    text.map(|text| text.trim()).filter(|text| !text.is_empty())
}

fn columns(lines: &str) -> Result<Vec<(String, String)>, Rejection> {
    let pair = |line: &str| match line.rsplit_once('=') {
        Some((heading, field)) => Ok((heading.trim().to_owned(), field.trim().to_owned())),
        None => Err(Rejection::invalid("columns", "each line must have the form `Heading=field`")),
    };
    lines.lines().filter(|line| !line.trim().is_empty()).map(pair).collect()
}
