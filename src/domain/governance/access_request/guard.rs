//! Ends the activations and pending requests whose basis a command has removed, whichever command it is. It also records when
//! a command takes away what a request has given.

use std::collections::{BTreeMap, BTreeSet};

use super::ineligible::select_ineligible;
use super::store::{self, OpenIndex, RequestRow};
use super::{AccessRequest, RequestRef, RequestState, decision, settings};
use crate::end_date::{self, Expiring};
use crate::guard::{Change, Diff};
use crate::rows::tables;
use crate::user::UserStatus;
use crate::{Context, GroupId, Principal, Rejection, UserId, audit, group, level, purge};

/// What a command has changed, as far as requests depend on it.
#[derive(Default)]
pub(crate) struct Lapses {
    /// Any user may have lost a group.
    is_wide: bool,
    /// The users with a changed membership or status.
    users: BTreeSet<UserId>,
    /// Those who are no longer active, each with whether they are deleted.
    leavers: BTreeMap<UserId, bool>,
    /// The groups for which nobody approves any more.
    closed_groups: BTreeSet<GroupId>,
    /// The memberships whose end date has changed or is gone.
    memberships: Vec<(UserId, GroupId)>,
}

impl Lapses {
    pub(crate) fn of(diff: &Diff<'_>) -> Result<Self, Rejection> {
        let mut lapses = Self::default();
        if tables::ACCESS_REQUEST.count(diff.after, diff.account, &[], 1) == 0 {
            return Ok(lapses);
        }

        for change in diff.of(&tables::USER)? {
            let Some(before) = change.before else { continue };
            let status = change.after.map_or(UserStatus::Deleted, |after| after.status);
            if status != before.status && status != UserStatus::Active {
                lapses.users.insert(before.id);
                lapses.leavers.insert(before.id, status == UserStatus::Deleted);
            }
        }
        for change in diff.of(&tables::GROUP_REQUESTS)? {
            if !change.is_added() && change.after.is_none_or(|after| !after.needs_approval) {
                lapses.closed_groups.insert(settings::parse_group(change.key.first_chunk())?);
            }
        }
        for change in diff.of(&tables::END_DATE)?.iter().filter(|one| !one.is_added()) {
            if let Expiring::Member(group, Principal::User(user)) = Expiring::from_key(&change.key)? {
                lapses.memberships.push((user, group));
            }
        }

        if OpenIndex::Activations.count(diff.after, diff.account, 1) > 0 {
            lapses.note_memberships(diff)?;
        }
        Ok(lapses)
    }

    pub(crate) fn enforce(&self, context: &mut Context<'_>) -> Result<(), Rejection> {
        let account = context.account;
        let mut activations = Vec::new();
        let whose = if self.is_wide { vec![None] } else { self.users.iter().copied().map(Some).collect() };
        for user in whose {
            activations.extend(OpenIndex::Activations.list(context.rows, account, user)?);
        }
        let activations = close_ended(context, activations)?;
        for lapsed in select_ineligible(context, activations)? {
            cancel(context, lapsed, "no longer eligible")?;
        }

        if !self.closed_groups.is_empty() {
            for request in OpenIndex::Pending.list(context.rows, account, None)? {
                if self.closed_groups.contains(&request.reference.group) {
                    cancel(context, request, "the group takes no requests")?;
                }
            }
        }

        for (user, group) in &self.memberships {
            record_removal(context, *user, *group)?;
        }

        // Readers hide the other texts, until the leader erases them.
        let mut room = purge::page_size();
        for (user, is_deleted) in &self.leavers {
            for request in OpenIndex::Pending.list(context.rows, account, Some(*user))? {
                cancel(context, request, "the user is not active")?;
            }
            if *is_deleted && room > 0 && !super::keeps_texts(context.rows, account, *user)? {
                let page = store::list_newest(context.rows, account, Some(*user), None, room)?;
                room -= page.len();
                page.into_iter().try_for_each(|request| store::update(context, request.without_texts()))?;
            }
        }
        Ok(())
    }

    fn note_memberships(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        self.is_wide = diff.touches(&tables::VOID)
            || diff.of(&tables::GROUP_CHILD)?.iter().any(Change::is_removed)
            || diff.of(&tables::ELIGIBLE_GROUP)?.iter().any(Change::is_removed);

        for change in diff.of(&tables::GROUP_MEMBER)?.iter().filter(|one| !one.is_added()) {
            if let (_, Principal::User(user)) = group::parse_member_key(&change.key)? {
                self.users.insert(user);
            }
        }
        for change in diff.of(&tables::END_DATE)?.iter().filter(|one| !one.is_added()) {
            if let Principal::User(user) = Expiring::from_key(&change.key)?.principal() {
                self.users.insert(user);
            }
        }
        Ok(())
    }
}

/// The requests by whose approval the command has given or extended a membership.
pub(crate) fn find_approved(diff: &Diff<'_>) -> Result<Vec<RequestRef>, Rejection> {
    let mut approved = Vec::new();
    for change in diff.of(&tables::ACCESS_REQUEST)? {
        if let Some((RequestRow::Request(before), RequestRow::Request(after))) =
            change.before.zip(change.after)
            && before.state == RequestState::Pending
            && after.grant.is_some()
        {
            approved.push(after.reference);
        }
    }
    Ok(approved)
}

/// Cancels all that is open: the restored users and groups are not those for which it was requested.
pub(crate) fn conclude_restore(context: &mut Context<'_>) -> Result<(), Rejection> {
    if context.level < level::ACCESS_REQUESTS {
        return Ok(());
    }

    settings::conclude_restore(context)?;
    for index in [OpenIndex::Pending, OpenIndex::Activations] {
        for request in index.list(context.rows, context.account, None)? {
            cancel(context, request, "restore")?;
        }
    }
    Ok(())
}

/// Returns the others. An activation is over when its membership is, or when somebody else has granted that for longer.
fn close_ended(
    context: &mut Context<'_>,
    activations: Vec<AccessRequest>,
) -> Result<Vec<AccessRequest>, Rejection> {
    let account = context.account;
    let mut open = Vec::new();
    for activation in activations {
        let of = activation.reference;
        if activation.is_active(context.rows, account)? {
            open.push(activation);
            continue;
        }

        super::activation::close(context, &of)?;
        // A restore would bring it back as a membership that outlasts its eligibility.
        let membership = Expiring::Member(of.group, of.member());
        if !membership.exists(context.rows, account)? && !membership.has_expired(context.rows, account) {
            end_date::keep_out(context, of.group, of.member())?;
        }
    }
    Ok(open)
}

fn record_removal(context: &mut Context<'_>, user: UserId, group: GroupId) -> Result<(), Rejection> {
    for mut request in store::list_for_membership(context.rows, context.account, user, group)? {
        if request.state == RequestState::Approved
            && request.is_removed(context.rows, context.account, context.at)?
            && let Some(grant) = request.grant.as_mut().filter(|grant| grant.removed_at.is_none())
        {
            grant.removed_at = Some(context.at);
            store::update(context, request)?;
        }
    }
    Ok(())
}

fn cancel(context: &mut Context<'_>, request: AccessRequest, cause: &str) -> Result<(), Rejection> {
    if request.is_overdue(context.at) {
        return super::upkeep::expire(context, request);
    }

    let target = request.reference.to_string();
    decision::cancel_open(context, request)?;
    audit::append_beside(context, "access-request.cancel", target, cause)
}
