//! Reviews the credentials of a principal that gets administrative rights, and revokes those whose [authors](super::origin) could
//! not have granted them.
//!
//! `changes` finds the promotions in the rows that a command has written, and `judge` decides. A principal that is promoted itself
//! is reviewed by that command. The members of a group and the holders of a role are reviewed by a `sweep`.
//!
//! # Why the rights that the principal had before excuse nothing
//! They may be about to end, or belong to one identity only.

mod changes;
mod judge;
mod sweep;
mod users;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::machine::{LinkedClients, Machine, MachineCredential};
use super::origin::non_operators;
use super::{Cause, last_lasting, redirects};
use crate::openid::client::ClientId;
use crate::operator::Rights;
use crate::{
    AccountId, Context, GroupId, Permission, Principal, Read, Rejection, RoleName, ServiceId, Timestamp,
    audit, service,
};
pub(crate) use changes::find;
use judge::{Decisions, Judge, Verdict};
pub(crate) use sweep::{PromotionSweep, awaits_revocation, is_sweeping, resume_sweep};
pub(crate) use users::review_restored;

/// A grant of administrative rights.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Promotion {
    pub(crate) of: Promoted,
    pub(crate) right: Right,
    /// `None` for a mapping, a directory and the cluster.
    pub(crate) by: Option<Principal>,
}

/// Who gets a right. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Promoted {
    Principal(Principal),
    /// A client that acts as this service account from now on.
    Client(ClientId, ServiceId),
    /// Also those of the groups inside it.
    Members(GroupId),
    /// On `*`: nowhere else does a role give administrative rights.
    Holders(RoleName),
    /// The tokens that a client gets for its users: `api_access.user`.
    UserTokens(ClientId),
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Right {
    Group(GroupId),
    Role(RoleName),
    Permission(Permission),
    ManageAll,
    ManageRole(RoleName),
    ManageGroup(GroupId),
    Operator(Rights),
    ActAs(ServiceId),
}

pub(crate) fn review(context: &mut Context<'_>, promotions: &BTreeSet<Promotion>) -> Result<(), Rejection> {
    let mut direct = BTreeMap::<Principal, Vec<&Promotion>>::new();
    let mut of_clients = BTreeMap::<&ClientId, Vec<&Promotion>>::new();
    let mut wide = BTreeSet::new();
    for promotion in promotions {
        match &promotion.of {
            Promoted::Principal(principal) => direct.entry(*principal).or_default().push(promotion),
            Promoted::Client(_, service) => {
                direct.entry(Principal::Service(*service)).or_default().push(promotion);
            }
            Promoted::UserTokens(id) => of_clients.entry(id).or_default().push(promotion),
            Promoted::Members(_) | Promoted::Holders(_) => wide.extend([promotion.clone()]),
        }
    }

    let mut clients = None;
    let mut decided = Decisions::new();
    for (principal, promotions) in direct {
        let machines = list_machines(context, principal, &mut clients)?;
        let mut judge = Judge::new(context.rows, context.account, context.at).with_decisions(decided);
        let verdicts = judge.decide(principal, &machines, &promotions)?;

        // A revocation can cost the principal rights, but nobody else.
        decided = judge.into_decisions();
        decided.remove(&principal);
        verdicts.into_iter().try_for_each(|verdict| enforce(context, verdict))?;
    }

    for (id, promotions) in of_clients {
        let verdicts =
            Judge::new(context.rows, context.account, context.at).decide_client(id, &promotions)?;
        verdicts.into_iter().try_for_each(|verdict| enforce(context, verdict))?;
    }
    sweep::begin(context, wide)
}

/// Whether a change of roles or groups has cost the principal credentials, or will do so. For previews.
pub(crate) fn loses_credentials(
    (before, after): (&dyn Read, &dyn Read),
    account: AccountId,
    principal: Principal,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let has_lost = match principal {
        Principal::User(user) => {
            let last = last_lasting(after, account, user)?;
            last.is_some_and(|last| last.cause == Cause::Promoted)
                && last != last_lasting(before, account, user)?
        }
        Principal::Service(id) => {
            let both = service::find(before, account, id)?.zip(service::find(after, account, id)?);
            both.is_some_and(|(old, new)| {
                old.value.is_active == new.value.is_active && old.value.epoch != new.value.epoch
            })
        }
        Principal::Subject(_) => false,
    };
    Ok(has_lost || awaits_revocation(after, account, principal, now)?)
}

/// Empty for a user. The first service account of a command fills `clients`.
fn list_machines(
    context: &Context<'_>,
    principal: Principal,
    clients: &mut Option<LinkedClients>,
) -> Result<Vec<Machine>, Rejection> {
    let Principal::Service(service) = principal else { return Ok(Vec::new()) };
    let known = clients.take().map_or_else(|| LinkedClients::read(context.rows, context.account), Ok)?;
    Ok(clients.insert(known).machines_of(service))
}

fn enforce(context: &mut Context<'_>, verdict: Verdict) -> Result<(), Rejection> {
    match verdict {
        Verdict::RevokeUser { user, authors, entitled } => users::revoke(context, user, authors, entitled),
        Verdict::RevokeOperator { user, authors } => {
            users::revoke(context, user, authors, None)?;
            non_operators::forget(context, user)
        }
        Verdict::RevokeMachine { machine, credentials } => {
            machine.revoke(context, &credentials)?;

            let (event, target) = match &machine {
                Machine::Service(service) | Machine::Client(_, Some(service)) => {
                    ("service-account.revoke-credentials", Principal::Service(*service).to_string())
                }
                Machine::Client(id, None) => ("client.revoke-credentials", format!("client/{id}")),
            };
            audit::append_beside(context, event, target, &describe(&machine, &credentials))
        }
        Verdict::RevokeRedirects { client, targets } => redirects::revoke(context, &client, &targets),
        Verdict::WarnClient(id) => {
            audit::append_beside(context, "client.warn-credentials", format!("client/{id}"), "")
        }
        Verdict::Warn(principal) => {
            audit::append_beside(context, "credentials.warn", principal.to_string(), "")
        }
    }
}

/// Such as `client/deploy public_keys sessions`. It counts in the digest.
fn describe(machine: &Machine, credentials: &[MachineCredential]) -> String {
    let mut words = Vec::from_iter(machine.client().map(|id| format!("client/{id}")));
    for credential in credentials {
        let kind = credential.kind();
        words.push(credential.id().map_or_else(|| kind.to_owned(), |id| format!("{kind}/{id}")));
    }
    words.extend(machine.service().map(|_| "sessions".to_owned()));
    words.join(" ")
}
