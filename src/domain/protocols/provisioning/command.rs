//! The commands of outbound provisioning, and who may send them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::orphans::{self, OrphanResult};
use super::{Evidence, ProvisioningChanges, Record, hold, record, settings, status};
use crate::authority::{Me, permission, system_only};
use crate::openid::access::Access;
use crate::openid::assurance::Assurance;
use crate::openid::client::ClientId;
use crate::openid::options::Options;
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{Context, ProvisioningId, Rejection, Reply, UserId, level};

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ProvisioningCommand {
    /// Creates or changes the settings. `id` is used only if the URL is new.
    Set {
        client: ClientId,
        id: ProvisioningId,
        changes: ProvisioningChanges,
    },
    /// Deletes the settings, and forgets all links.
    Delete {
        client: ClientId,
    },
    /// Asks the leader to retry at once, and to compare all links with the application.
    Sync {
        client: ClientId,
    },
    ForgetUser {
        client: ClientId,
        user: UserId,
    },
    /// Stores the progress of the leader.
    Record(Record),
    /// Emails the administrators, if a deactivation is overdue and they have not been told.
    Notify {
        client: ClientId,
    },
    /// Like `Record`, with the evidence for its users. That of a skipped entry is skipped too.
    RecordWithEvidence {
        record: Record,
        evidence: BTreeMap<UserId, Evidence>,
    },
    /// Ends the hold of a user, if it is still about this account.
    ConfirmLink {
        client: ClientId,
        user: UserId,
        remote_id: String,
    },
    /// Queues the deactivation of accounts that belong to no allowed user. `id` says which server has listed them.
    DeactivateOrphans {
        client: ClientId,
        id: ProvisioningId,
        remote_ids: Vec<String>,
    },
    /// Stores the results of these deactivations, by remote ID.
    RecordOrphans {
        client: ClientId,
        id: ProvisioningId,
        results: Vec<(String, OrphanResult)>,
    },
    /// Like `Set`, and also sets [`rejects_duplicates`](super::rejects_duplicates).
    SetAndVouch {
        client: ClientId,
        id: ProvisioningId,
        changes: ProvisioningChanges,
        rejects_duplicates: bool,
    },
}

impl Rule for ProvisioningCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Set { .. } | Self::Delete { .. } | Self::Sync { .. } | Self::ForgetUser { .. } => {
                Spec::new(level::PROVISIONING, Callers::SignedIn)
            }
            // `Record` writes its own audit records, for confirmed activations and deactivations.
            Self::Record(_) | Self::Notify { .. } => {
                Spec::new(level::PROVISIONING, Callers::System).standalone(UNAUDITED).unaudited()
            }
            Self::SetAndVouch { .. } | Self::ConfirmLink { .. } | Self::DeactivateOrphans { .. } => {
                Spec::new(level::EVIDENCE, Callers::SignedIn)
            }
            Self::RecordWithEvidence { .. } | Self::RecordOrphans { .. } => {
                Spec::new(level::EVIDENCE, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Set { .. }
            | Self::SetAndVouch { .. }
            | Self::Delete { .. }
            | Self::Sync { .. }
            | Self::ForgetUser { .. }
            | Self::ConfirmLink { .. }
            | Self::DeactivateOrphans { .. } => may_change(me),
            Self::Record(_)
            | Self::Notify { .. }
            | Self::RecordWithEvidence { .. }
            | Self::RecordOrphans { .. } => Err(system_only()),
        }
    }

    /// Pausing and forgetting count too: they let a leaver keep an account. A sync sends only what is due anyway.
    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::Set { .. }
            | Self::SetAndVouch { .. }
            | Self::Delete { .. }
            | Self::ForgetUser { .. }
            | Self::ConfirmLink { .. }
            | Self::DeactivateOrphans { .. } => true,
            Self::Sync { .. }
            | Self::Record(_)
            | Self::Notify { .. }
            | Self::RecordWithEvidence { .. }
            | Self::RecordOrphans { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Set { client, .. } | Self::SetAndVouch { client, .. } | Self::Delete { client } => {
                vec![Effect::Changes(Audited::Provisioning(client))]
            }
            Self::Sync { .. }
            | Self::ForgetUser { .. }
            | Self::Record(_)
            | Self::Notify { .. }
            | Self::ConfirmLink { .. }
            | Self::DeactivateOrphans { .. }
            | Self::RecordWithEvidence { .. }
            | Self::RecordOrphans { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Set { client, id, changes } => settings::set(context, client, *id, changes, None),
            Self::SetAndVouch { client, id, changes, rejects_duplicates } => {
                settings::set(context, client, *id, changes, Some(*rejects_duplicates))
            }
            Self::Delete { client } => settings::delete(context, client),
            Self::Sync { client } => status::request_sync(context, client),
            Self::ForgetUser { client, user } => record::forget_user(context, client, *user),
            Self::Record(record) => record.apply(context, &BTreeMap::new()),
            Self::RecordWithEvidence { record, evidence } => record.apply(context, evidence),
            Self::ConfirmLink { client, user, remote_id } => hold::confirm(context, client, *user, remote_id),
            Self::DeactivateOrphans { client, id, remote_ids } => {
                orphans::queue(context, client, *id, remote_ids)
            }
            Self::RecordOrphans { client, id, results } => orphans::record(context, client, *id, results),
            Self::Notify { client } => status::notify(context, client),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::Set { client, .. } | Self::SetAndVouch { client, .. } => {
                ("provisioning.update", format!("client/{client}"))
            }
            Self::Delete { client } => (settings::DELETE, format!("client/{client}")),
            Self::Sync { client } => ("provisioning.sync", format!("client/{client}")),
            Self::ForgetUser { client, user } => {
                ("provisioning.forget-user", record::describe_link(client, *user))
            }
            Self::ConfirmLink { client, user, .. } => {
                ("provisioning.confirm-link", record::describe_link(client, *user))
            }
            Self::DeactivateOrphans { client, .. } => ("provisioning.reconcile", format!("client/{client}")),
            Self::Record(_)
            | Self::Notify { .. }
            | Self::RecordWithEvidence { .. }
            | Self::RecordOrphans { .. } => ("", String::new()),
        }
    }
}

/// The settings decide where the users' data goes, and who is who in the application.
pub(crate) fn may_change(me: &Me<'_>) -> Result<(), Rejection> {
    me.need(permission::WRITE_CLIENTS)?;
    me.need(permission::READ_USERS)?;
    me.manage_all()
}

/// A wider access rule sends more users' data to the application, and creates accounts there. So it counts as a change of the
/// settings. A narrower one does not: whoever can deny a sign-in can also end the account.
pub(crate) fn may_set_options(
    me: &Me<'_>,
    client: &ClientId,
    before: &Options,
    after: &Options,
) -> Result<(), Rejection> {
    if !super::is_provisioned(me.rows(), me.account(), client) {
        return Ok(());
    }

    // Provisioning does not ask for assurance.
    let [before, after] = [before, after].map(|options| Access {
        assurance: Assurance::default(),
        ..options.access.clone().unwrap_or_else(Access::open)
    });
    if after.is_wider_than(&before) { may_change(me) } else { Ok(()) }
}
