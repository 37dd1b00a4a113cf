//! The commands about what an LDAP provider has read. The provider itself is changed like any other.

use serde::{Deserialize, Serialize};

use super::change::{Change, MAX_CHANGES, Source};
use super::replica::Replica;
use super::sign_in::{self, LdapProof};
use super::sync::{self, Losses, Mode, Report};
use super::{CAUSE, LdapUrl, bind_failure, directory_id, password};
use crate::authority::{Me, permission, system_only};
use crate::directory::ExternalName;
use crate::federation::{Denial, Provider, ProviderRef, provider};
use crate::rule::{Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{
    Context, PasswordHash, Principal, Rejection, Reply, Resource, Timestamp, UserId, directory, level,
};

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
    /// The same as `Store`, with the server that was read.
    StoreFrom {
        provider: ProviderRef,
        read_at: Timestamp,
        replica: Box<Replica>,
        changes: Vec<Change>,
    },
    /// The same as `FinishSync`, with who loses access.
    FinishSyncWithLosses {
        provider: ProviderRef,
        run: u64,
        report: Box<Report>,
        losses: Box<Losses>,
    },
    /// Stores that a server has rejected the service account's password, or that it accepts it again.
    RecordBind {
        provider: ProviderRef,
        settings_at: Timestamp,
        url: LdapUrl,
        rejection: Option<String>,
    },
    /// Tells the administrators that no sync completes, if that is due.
    ReportStale {
        provider: ProviderRef,
    },
    /// Lets one node at a time try a password at this entry.
    AcquireBindLease {
        provider: ProviderRef,
        subject: ExternalName,
    },
    ReleaseBindLease {
        provider: ProviderRef,
        subject: ExternalName,
    },
    /// The caller has changed the own password at the server, where it now has this version.
    RecordPasswordChange {
        provider: ProviderRef,
        user: UserId,
        version: u64,
        replica: Option<Box<Replica>>,
    },
}

impl Rule for LdapSourceCommand {
    fn spec(&self) -> Spec {
        let unaudited = |level| Spec::new(level, Callers::System).standalone(UNAUDITED).unaudited();
        match self {
            Self::RequestSync { .. } => Spec::new(level::LDAP_SOURCES, Callers::SignedIn),
            // It writes its own audit record, which is a failure.
            Self::ReportStale { .. } => unaudited(level::DOMAIN_CONTROLLERS),
            Self::MigratePassword { .. } => Spec::new(level::LDAP_SOURCES, Callers::System),
            Self::AcquireBindLease { .. } | Self::ReleaseBindLease { .. } => {
                unaudited(level::DIRECTORY_PASSWORDS)
            }
            Self::RecordPasswordChange { .. } => Spec::new(level::DIRECTORY_PASSWORDS, Callers::SignedIn),
            Self::ScheduleSync { .. } | Self::FinishSync { .. } => unaudited(level::LDAP_SOURCES),
            Self::Store { changes, .. } => {
                unaudited(changes.iter().map(Change::level).max().unwrap_or(level::LDAP_SOURCES))
            }
            Self::StoreFrom { .. } | Self::FinishSyncWithLosses { .. } | Self::RecordBind { .. } => {
                unaudited(level::DOMAIN_CONTROLLERS)
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::RequestSync { .. } => me.need(permission::EVERYTHING),
            Self::ScheduleSync { .. }
            | Self::Store { .. }
            | Self::FinishSync { .. }
            | Self::ReportStale { .. }
            | Self::StoreFrom { .. }
            | Self::FinishSyncWithLosses { .. }
            | Self::RecordBind { .. }
            | Self::MigratePassword { .. }
            | Self::AcquireBindLease { .. }
            | Self::ReleaseBindLease { .. } => Err(system_only()),
            Self::RecordPasswordChange { user, .. } => me.must_be(*user),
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
            | Self::ReportStale { .. }
            | Self::StoreFrom { .. }
            | Self::FinishSyncWithLosses { .. }
            | Self::RecordBind { .. }
            | Self::MigratePassword { .. }
            | Self::AcquireBindLease { .. }
            | Self::ReleaseBindLease { .. }
            | Self::RecordPasswordChange { .. } => vec![],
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
            Self::Store { read_at, changes, .. } => store(context, provider, (*read_at, None), changes),
            Self::StoreFrom { read_at, replica, changes, .. } => {
                store(context, provider, (*read_at, Some(replica)), changes)
            }
            Self::FinishSyncWithLosses { run, report, losses, .. } => {
                sync::store_losses(context, provider, *run, losses)?;
                sync::finish(context, provider, *run, report)
            }
            Self::RecordBind { settings_at, url, rejection, .. } => {
                bind_failure::record(context, provider, (*settings_at, url), rejection.as_deref())
            }
            Self::FinishSync { run, report, .. } => sync::finish(context, provider, *run, report),
            Self::ReportStale { .. } => super::freshness::report(context, provider),
            Self::MigratePassword { proof, password, .. } => {
                sign_in::migrate(context, provider, proof, password)
            }
            Self::AcquireBindLease { subject, .. } => password::acquire_lease(context, provider.uid, subject),
            Self::ReleaseBindLease { subject, .. } => password::release_lease(context, provider.uid, subject),
            Self::RecordPasswordChange { user, version, replica, .. } => {
                password::record_change(context, provider, *user, *version, replica.as_deref())
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::RequestSync { provider, .. } => {
                ("identity-provider.request-sync", Resource::Provider(provider.id.clone()).to_string())
            }
            Self::ReportStale { .. } => (super::freshness::EVENT, String::new()),
            Self::MigratePassword { proof, .. } => {
                ("password-source.migrate", Principal::User(proof.user).to_string())
            }
            Self::RecordPasswordChange { user, .. } => {
                ("user.set-password", Principal::User(*user).to_string())
            }
            Self::ScheduleSync { .. }
            | Self::Store { .. }
            | Self::FinishSync { .. }
            | Self::StoreFrom { .. }
            | Self::FinishSyncWithLosses { .. }
            | Self::RecordBind { .. }
            | Self::AcquireBindLease { .. }
            | Self::ReleaseBindLease { .. } => (CAUSE, String::new()),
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
            | Self::StoreFrom { provider, .. }
            | Self::FinishSyncWithLosses { provider, .. }
            | Self::RecordBind { provider, .. }
            | Self::ReportStale { provider }
            | Self::MigratePassword { provider, .. }
            | Self::AcquireBindLease { provider, .. }
            | Self::ReleaseBindLease { provider, .. }
            | Self::RecordPasswordChange { provider, .. } => provider,
        }
    }
}

fn store(
    context: &mut Context<'_>,
    provider: &Provider,
    reading: (Timestamp, Option<&Replica>),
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
    let (source, mut is_changed) = (Source::new(context.rows, context.account, provider, reading)?, false);
    for change in changes {
        is_changed |= change.apply(context, &source)?.has_effect();
    }
    Ok(Reply::Changed(is_changed))
}
