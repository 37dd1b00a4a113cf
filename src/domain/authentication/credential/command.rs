//! The commands about passwords that other systems have stored (see [`crate::password_source`]), and about the
//! [authors](super::authorship) of credentials.

use serde::{Deserialize, Serialize};

use super::authorship;
use crate::authority::{Me, permission};
use crate::password_source::{self, MigratedPassword, PasswordSource};
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{Context, Principal, Rejection, Reply, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CredentialCommand {
    /// Creates or replaces the password source of the account.
    SetSource(PasswordSource),
    DeleteSource,
    /// Stores a password that the source has accepted, if the user is still waiting for one.
    Migrate(MigratedPassword),
    /// Records why the source with this revision gave no usable response.
    RecordError {
        source_revision: u64,
        reason: String,
    },
    /// The caller vouches for the current credentials of a user or a service account.
    Confirm(Principal),
}

impl Rule for CredentialCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetSource(_) | Self::DeleteSource => Spec::new(level::IMPORTS, Callers::SignedIn),
            Self::Confirm(_) => Spec::new(level::CREDENTIAL_REVIEWS, Callers::SignedIn),
            Self::Migrate(_) => Spec::new(level::IMPORTS, Callers::System),
            Self::RecordError { .. } => {
                Spec::new(level::IMPORTS, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        if let Self::Confirm(principal) = self {
            return authorship::may_confirm(me, principal);
        }
        // The source receives passwords, and decides who signs in.
        me.need(permission::EVERYTHING)
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::SetSource(_) | Self::DeleteSource | Self::Confirm(_) => true,
            Self::Migrate(_) | Self::RecordError { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetSource(_) => vec![Effect::Changes(Audited::PasswordSource)],
            Self::DeleteSource | Self::Migrate(_) | Self::RecordError { .. } | Self::Confirm(_) => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetSource(source) => password_source::set(context, source),
            Self::Confirm(principal) => authorship::confirm(context, *principal),
            Self::DeleteSource => Ok(password_source::delete(context)),
            Self::Migrate(migrated) => password_source::migrate(context, migrated),
            Self::RecordError { source_revision, reason } => {
                password_source::record_error(context, *source_revision, reason)
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::SetSource(source) => ("password-source.set", source.url.host().to_owned()),
            Self::Confirm(principal) => ("credentials.confirm", principal.to_string()),
            Self::DeleteSource => ("password-source.delete", String::new()),
            Self::RecordError { .. } => ("", String::new()),
            Self::Migrate(migrated) => {
                ("password-source.migrate", Principal::User(migrated.user).to_string())
            }
        }
    }
}
