//! The applications that admitted a leaver. Even without a sign-in through Conclave, the user may have an account there.
//!
//! # Why lost groups and roles count
//! Directories and administrators often remove them first, and disable the user afterwards.
//!
//! # Which losses do not count
//! Only a direct group or role that was removed in the last 7 days counts. Access that was lost earlier through a
//! changed rule or nesting, a deleted group, or a large group that was emptied at once does not.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{assumed, notes, uses};
use crate::group::{self, nested};
use crate::guard::{Change, Diff};
use crate::openid::access::{self, Access, Applicant};
use crate::openid::client::{self, ClientId};
use crate::openid::options;
use crate::rows::tables;
use crate::{
    AccountId, Context, GroupId, Lifetime, Principal, Read, Rejection, RoleName, Timestamp, UserId,
    effective, membership, provisioning, user,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostGrant {
    pub grant: DirectGrant,
    pub at: Timestamp,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DirectGrant {
    Group(GroupId),
    Role(RoleName),
}

/// The applications, each with the time of its creation and its rule. They are read once, when the first user needs them.
#[derive(Default)]
pub(super) struct Rules(Option<Vec<(ClientId, Timestamp, Access)>>);

/// How long a lost group or role counts.
pub const LOSSES_KEPT: Lifetime = Lifetime::from_secs(7 * 86_400);
const MAX_LOSSES: usize = 200;

/// The most applications that are judged and stored for each of a command's leavers.
pub(crate) const MAX_APPLICATIONS: usize = 1_000;
/// One entry stands for all further ones. It admits everyone, so a strict offboarding stays open until it is confirmed.
pub(crate) const FURTHER_ID: &str = "conclave-further-applications";
pub(super) const FURTHER_NAME: &str = "Further applications (too many to list)";

impl LostGrant {
    fn counts_at(&self, at: Timestamp) -> bool {
        at < self.at.plus(LOSSES_KEPT)
    }
}

impl Rules {
    /// The applications that existed at that time, and admit the user now or did shortly before it.
    pub(super) fn select_for(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        at: Timestamp,
    ) -> Result<BTreeSet<ClientId>, Rejection> {
        if self.0.is_none() {
            self.0 = Some(list_rules(rows, account)?);
        }

        let (groups, roles) = expand_losses(rows, account, user, at)?;
        let mut applicant = Applicant::new(rows, account, Principal::User(user));
        let mut selected = BTreeSet::new();
        for (client, created_at, rule) in self.0.iter().flatten() {
            let was_admitted = rule.groups.iter().any(|group| groups.contains(*group))
                || rule.roles.iter().any(|role| roles.contains(role));
            if *created_at <= at && (was_admitted || applicant.find_match(rule)?.is_some()) {
                selected.insert(client.clone());
            }
        }
        Ok(selected)
    }
}

/// The groups and roles that a command has removed from users.
pub(super) fn find_losses(diff: &Diff<'_>) -> Result<BTreeMap<UserId, Vec<DirectGrant>>, Rejection> {
    let mut losses = BTreeMap::<UserId, Vec<DirectGrant>>::new();
    for change in diff.of(&tables::GROUP_MEMBER)?.into_iter().filter(Change::is_removed) {
        if let (group, Principal::User(user)) = group::parse_member_key(&change.key)? {
            losses.entry(user).or_default().push(DirectGrant::Group(group));
        }
    }
    for change in diff.of(&tables::MEMBERSHIP)?.into_iter().filter(Change::is_removed) {
        if let (Principal::User(user), role) = membership::parse_key(&change.key)? {
            losses.entry(user).or_default().push(DirectGrant::Role(role));
        }
    }

    if !losses.is_empty() && tables::CLIENT_ACCESS.count(diff.after, diff.account, &[], 1) == 0 {
        losses.clear();
    }
    Ok(losses)
}

pub(super) fn note_losses(
    context: &mut Context<'_>,
    id: UserId,
    grants: Vec<DirectGrant>,
) -> Result<(), Rejection> {
    if user::find(context.rows, context.account, id)?.is_none_or(|row| !row.value.is_active()) {
        return Ok(());
    }

    let at = context.at;
    notes::edit(context, id, |notes| {
        notes.lost.retain(|lost| lost.counts_at(at) && !grants.contains(&lost.grant));
        notes.lost.extend(grants.into_iter().map(|grant| LostGrant { grant, at }));

        let excess = notes.lost.len().saturating_sub(MAX_LOSSES);
        notes.lost.drain(..excess);
    })
}

/// All groups and roles that the recent losses gave.
fn expand_losses(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    at: Timestamp,
) -> Result<(nested::Reached, BTreeSet<RoleName>), Rejection> {
    let mut groups = Vec::new();
    let mut roles = BTreeSet::new();
    for lost in notes::of(rows, account, user)?.lost.into_iter().filter(|lost| lost.counts_at(at)) {
        match lost.grant {
            DirectGrant::Group(group) => groups.push(group),
            DirectGrant::Role(role) => {
                roles.insert(role);
            }
        }
    }

    let groups = nested::above_any(rows, account, groups)?;
    roles.extend(effective::roles_of_groups(rows, account, &groups)?);
    Ok((groups, roles))
}

/// Disabled clients count: that ends no account in the application.
fn list_rules(rows: &dyn Read, account: AccountId) -> Result<Vec<(ClientId, Timestamp, Access)>, Rejection> {
    let mut rules = Vec::new();
    for client in client::list(rows, account, None, usize::MAX)?.into_iter().map(|row| row.value) {
        let has_users = (!assumed::ways_into(rows, account, &client)?.is_empty()
            && !options::keeps_no_accounts(rows, account, &client.id))
            || provisioning::is_provisioned(rows, account, &client.id);
        if !has_users || !uses::is_application(&client.id) {
            continue;
        }
        if rules.len() == MAX_APPLICATIONS {
            rules.push((ClientId::parse(FURTHER_ID)?, Timestamp(0), Access::open()));
            break;
        }

        let rule = access::of(rows, account, &client.id)?.unwrap_or_else(Access::open);
        rules.push((client.id, client.created_at, rule));
    }
    Ok(rules)
}
