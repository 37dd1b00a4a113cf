//! The commands about what an LDAP provider has read. The provider itself is changed like any other.

use serde::{Deserialize, Serialize};

use super::change::{Change, MAX_CHANGES, Source};
use super::sign_in::{self, LdapProof};
use super::sync::{self, Mode, Report};
use super::{CAUSE, directory_id};
use crate::authority::{Me, permission, system_only};
use crate::federation::{Denial, Provider, ProviderRef, provider};
use crate::rule::{Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{Context, PasswordHash, Principal, Rejection, Reply, Resource, Timestamp, directory, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LdapSourceCommand {
    /// Asks the leader for a sync.
    RequestSync {
        provider: ProviderRef,
        is_dry_run: bool,
        is_confirmed: bool,
    },
    /// Starts the scheduled sync, if it is due.
    ScheduleSync {
        provider: ProviderRef,
    },
    /// Stores what a sync or a sign-in began to read at `read_at`.
    Store {
        provider: ProviderRef,
        read_at: Timestamp,
        changes: Vec<Change>,
    },
    FinishSync {
        provider: ProviderRef,
        run: u64,
        report: Box<Report>,
    },
    /// Stores a password that the server has accepted, with `migrate_passwords`.
    MigratePassword {
        provider: ProviderRef,
        proof: LdapProof,
        password: PasswordHash,
    },
}

impl Rule for LdapSourceCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::RequestSync { .. } => Spec::new(level::LDAP_SOURCES, Callers::SignedIn),
            Self::MigratePassword { .. } => Spec::new(level::LDAP_SOURCES, Callers::System),
            Self::ScheduleSync { .. } | Self::Store { .. } | Self::FinishSync { .. } => {
                Spec::new(level::LDAP_SOURCES, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::RequestSync { .. } => me.need(permission::EVERYTHING),
            Self::ScheduleSync { .. }
            | Self::Store { .. }
            | Self::FinishSync { .. }
            | Self::MigratePassword { .. } => Err(system_only()),
        }
    }

    /// A confirmed sync can disable everybody. Any other does only what the schedule would.
    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(matches!(self, Self::RequestSync { is_dry_run: false, is_confirmed: true, .. }))
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::RequestSync { .. }
            | Self::ScheduleSync { .. }
            | Self::Store { .. }
            | Self::FinishSync { .. }
            | Self::MigratePassword { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        let provider = &provider::existing(context.rows, context.account, self.provider())?;
        if !directory::exists(context.rows, context.account, directory_id(provider.uid)) {
            return Err(Rejection::Misplaced("only providers of the kind `ldap` are synced".to_owned()));
        }
        match self {
            Self::RequestSync { is_dry_run, is_confirmed, .. } => {
                sync::start(context, provider, Mode::requested(*is_dry_run, *is_confirmed))
            }
            Self::ScheduleSync { .. } => sync::start(context, provider, Mode::Scheduled),
            Self::Store { read_at, changes, .. } => store(context, provider, *read_at, changes),
            Self::FinishSync { run, report, .. } => sync::finish(context, provider, *run, report),
            Self::MigratePassword { proof, password, .. } => {
                sign_in::migrate(context, provider, proof, password)
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::RequestSync { provider, .. } => {
                ("identity-provider.request-sync", Resource::Provider(provider.id.clone()).to_string())
            }
            Self::MigratePassword { proof, .. } => {
                ("password-source.migrate", Principal::User(proof.user).to_string())
            }
            Self::ScheduleSync { .. } | Self::Store { .. } | Self::FinishSync { .. } => {
                (CAUSE, String::new())
            }
        }
    }
}

impl LdapSourceCommand {
    const fn provider(&self) -> &ProviderRef {
        match self {
            Self::RequestSync { provider, .. }
            | Self::ScheduleSync { provider }
            | Self::Store { provider, .. }
            | Self::FinishSync { provider, .. }
            | Self::MigratePassword { provider, .. } => provider,
        }
    }
}

fn store(
    context: &mut Context<'_>,
    provider: &Provider,
    read_at: Timestamp,
    changes: &[Change],
) -> Result<Reply, Rejection> {
    if !provider.is_enabled {
        return Err(Denial::ProviderDisabled.into());
    }
    if changes.len() > MAX_CHANGES {
        return Err(Rejection::LimitReached {
            what: "changes at once".to_owned(),
            limit: MAX_CHANGES as u64,
        });
    }
    let (source, mut is_changed) = (Source::new(context.rows, context.account, provider, read_at)?, false);
    for change in changes {
        is_changed |= !change.apply(context, &source)?.counts.is_empty();
    }
    Ok(Reply::Changed(is_changed))
}
