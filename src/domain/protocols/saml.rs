//! SAML 2.0: the applications that get assertions, their sessions, and the keys that sign for applications and identity providers.
//!
//! This module does not know XML or X.509. Certificates are checked when a request is parsed, and are only bytes here.

pub mod application;
pub mod imported;
pub mod key;
pub mod session;

use serde::{Deserialize, Serialize};

use crate::audit::session_of;
use crate::authority::{Me, system_only};
use crate::rule::{Audited, Callers, Effect, Rule, SESSION, Spec, UNAUDITED};
use crate::{Context, Rejection, Reply, SamlKeyId, level};
use application::Refresh;
use key::{NewKey, Owner};
use session::{SessionIndex, SignIn};

/// An X.509 certificate in DER.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Certificate(pub Vec<u8>);

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SamlCommand {
    /// Adds an active key, unless the owner has one. If two nodes race, the first command in the log wins.
    AddFirstKey {
        owner: Owner,
        key: NewKey,
    },
    /// Adds a key that is published, but does not sign yet.
    AddKey {
        owner: Owner,
        key: NewKey,
    },
    ActivateKey {
        owner: Owner,
        key: SamlKeyId,
    },
    DeleteKey {
        owner: Owner,
        key: SamlKeyId,
    },
    /// Records, once, that the certificate of the active key expires within this many days.
    WarnOfExpiry {
        owner: Owner,
        key: SamlKeyId,
        days: u16,
    },
    /// Takes over the certificates that an application publishes at its metadata URL.
    RefreshCertificates(Refresh),
    /// Opens the session that an assertion will name.
    SignIn(SignIn),
    /// Records that an application has ended its own session.
    ConfirmLogout(SessionIndex),
}

impl Rule for SamlCommand {
    fn spec(&self) -> Spec {
        let of_system = Spec::new(level::SAML, Callers::System);
        match self {
            Self::AddKey { .. } | Self::ActivateKey { .. } | Self::DeleteKey { .. } => {
                Spec::new(level::SAML, Callers::SignedIn)
            }
            Self::AddFirstKey { .. } | Self::WarnOfExpiry { .. } | Self::RefreshCertificates(_) => of_system,
            Self::SignIn(_) => of_system.standalone(SESSION),
            Self::ConfirmLogout(_) => of_system.standalone(UNAUDITED).unaudited(),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::AddKey { owner, .. } | Self::ActivateKey { owner, .. } | Self::DeleteKey { owner, .. } => {
                me.need(owner.write_permission())
            }
            Self::AddFirstKey { .. }
            | Self::WarnOfExpiry { .. }
            | Self::RefreshCertificates(_)
            | Self::SignIn(_)
            | Self::ConfirmLogout(_) => Err(system_only()),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(matches!(self, Self::AddKey { .. } | Self::ActivateKey { .. }))
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::RefreshCertificates(refresh) => vec![Effect::Changes(Audited::Client(&refresh.client))],
            Self::AddFirstKey { .. }
            | Self::AddKey { .. }
            | Self::ActivateKey { .. }
            | Self::DeleteKey { .. }
            | Self::WarnOfExpiry { .. }
            | Self::SignIn(_)
            | Self::ConfirmLogout(_) => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::AddFirstKey { owner, key } => key::add_first(context, owner, key),
            Self::AddKey { owner, key } => key::add(context, owner, key),
            Self::ActivateKey { owner, key } => key::activate(context, owner, *key),
            Self::DeleteKey { owner, key } => key::delete(context, owner, *key),
            Self::WarnOfExpiry { owner, key, days } => key::warn(context, owner, *key, *days),
            Self::RefreshCertificates(refresh) => application::refresh(context, refresh),
            Self::SignIn(sign_in) => session::open(context, sign_in),
            Self::ConfirmLogout(index) => session::confirm_logout(context, *index),
        }
    }

    fn audit(&self, reply: &Reply) -> (&'static str, String) {
        let target = |owner: &Owner, key: &SamlKeyId| format!("{owner} saml-key/{key}");
        match self {
            Self::AddFirstKey { owner, key } | Self::AddKey { owner, key } => {
                ("saml-key.add", target(owner, &key.id))
            }
            Self::ActivateKey { owner, key } => ("saml-key.activate", target(owner, key)),
            Self::DeleteKey { owner, key } => ("saml-key.delete", target(owner, key)),
            Self::WarnOfExpiry { owner, key, days } => {
                ("saml-key.expiring", format!("{} days/{days}", target(owner, key)))
            }
            Self::RefreshCertificates(refresh) => {
                ("client.refresh-certificates", format!("client/{}", refresh.client))
            }
            Self::SignIn(sign_in) => {
                ("client.sign-in", format!("client/{} {}", sign_in.client, session_of(reply)))
            }
            Self::ConfirmLogout(_) => ("", String::new()),
        }
    }
}
