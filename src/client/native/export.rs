//! Exports: the users, groups, roles and applications of an account as a file.

use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use reqwest::Response;
use tokio::time::timeout;

use super::Account;
use crate::Error;
use crate::call::stream;
use crate::path::Target;

/// What to export.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ExportOptions {
    /// `conclave` (the default), `keycloak`, `auth0`, `csv` or `ldif`.
    pub format: Option<String>,
    /// Includes password hashes. This requires the root user, and a sign-in within the last 10 minutes.
    pub passwords: bool,
    /// For `ldif`: the domain that the suffix is made of.
    pub ldap_domain: Option<String>,
    /// For `keycloak`: the name of the realm. Also exports mappers, scopes and a user profile, and disables the clients that
    /// have an access rule.
    pub realm: Option<String>,
    /// Instead lists the leavers and the changed credentials since the last import. `format` is then `json` or `csv`.
    pub changes_since_import: bool,
}

/// An export that is being downloaded.
#[must_use = "the file arrives in the parts"]
pub struct Export {
    revision: u64,
    /// `None` after an error.
    response: Option<Response>,
}

/// A node that sends nothing for this long is unreachable.
const SILENCE: Duration = Duration::from_secs(40);

impl Account {
    /// Starts an export.
    ///
    /// # Errors
    /// If no node responds, or the export is rejected.
    pub async fn export(&self, options: &ExportOptions) -> Result<Export, Error> {
        let target = self
            .below("export")
            .query("format", options.format.as_ref())
            .query("changes_since_import", options.changes_since_import.then_some(true))
            .query("passwords", options.passwords.then_some(true))
            .query("realm", options.realm.as_ref())
            .query("ldap_domain", options.ldap_domain.as_ref());
        self.start_export(target).await
    }

    pub(super) async fn start_export(&self, target: Target) -> Result<Export, Error> {
        let response = stream(&self.client, &self.proof, target).await?;
        let revision = response.headers().get("conclave-revision");
        let revision = revision.and_then(|value| value.to_str().ok()?.parse().ok()).ok_or_else(|| {
            Error::BadAnswer { status: response.status().as_u16(), reason: "it is not an export".to_owned() }
        })?;
        Ok(Export { revision, response: Some(response) })
    }
}

impl fmt::Debug for Export {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Export").field("revision", &self.revision).finish_non_exhaustive()
    }
}

impl Export {
    /// The revision that the whole file shows.
    #[must_use]
    pub const fn revision(&self) -> u64 {
        self.revision
    }

    /// The next part of the file, or `None` at its end.
    ///
    /// # Errors
    /// [`Error::Transport`] if the download breaks off. Discard all parts, and start a new export.
    pub async fn next_part(&mut self) -> Result<Option<Bytes>, Error> {
        if let Some(response) = &mut self.response
            && let Ok(Ok(part)) = timeout(SILENCE, response.chunk()).await
        {
            return Ok(part);
        }
        self.response = None;
        Err(Error::Transport { reason: "the export broke off".to_owned(), outcome_unknown: false })
    }
}
