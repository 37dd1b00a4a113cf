//! Groups of an LDAP provider. Nodes flatten them, so they contain only users.
//!
//! A membership counts as part of its user's state. A group is never deleted, and never taken over by its name: its roles would go with it.

use serde::{Deserialize, Serialize};

use super::change::{Counts, Outcome, Skip, Source};
use super::{CAUSE, MAX_MEMBERS, directory_id, subject_of};
use crate::directory::{ExternalName, GroupChanges, groups, index, provision_group, users};
use crate::group::{self, GroupCommand};
use crate::import::attempt;
use crate::openid::revocation::ListedReview;
use crate::{
    AccountId, Action, Context, GroupId, Label, Principal, ProviderUid, Read, Rejection, Reply, Resource,
    UserId, audit,
};

/// What a node has read about a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupEntry {
    pub subject: ExternalName,
    pub name: Label,
}

/// The group that the provider manages for the entry with this ID.
pub fn find_group(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
    subject: &ExternalName,
) -> Result<Option<GroupId>, Rejection> {
    Ok(groups::with_external_id(rows, account, directory_id(provider), subject.as_str())?.first().copied())
}

/// The linked groups of the provider, each with the ID of its entry.
pub fn linked_groups(
    rows: &dyn Read,
    account: AccountId,
    provider: ProviderUid,
) -> Result<Vec<(String, GroupId)>, Rejection> {
    let all = index::linked(rows, account, directory_id(provider), index::GROUP)?;
    Ok(all.into_iter().map(|(subject, id)| (subject, GroupId::new(id))).collect())
}

pub(super) fn store(
    context: &mut Context<'_>,
    source: &Source<'_>,
    new_id: GroupId,
    entry: &GroupEntry,
) -> Result<Outcome, Rejection> {
    let external_id = Some(Some(entry.subject.clone()));
    let changes = GroupChanges { name: Some(entry.name.clone()), external_id, ..GroupChanges::default() };
    let known = match find_group(context.rows, context.account, source.provider.uid, &entry.subject)? {
        Some(id) => Some(id),
        None => handed_over(context, source, &entry.name)?,
    };
    if let Some(id) = known
        && !source.is_trusted(context, &entry.subject)?
    {
        let is_same =
            group::find(context.rows, context.account, id)?.is_some_and(|row| row.value.name == entry.name);
        return Ok(if is_same { Outcome::default() } else { Skip::MayBeOutdated.into() });
    }

    let stored = attempt(context, |context| match known {
        Some(id) => {
            let reply = provision_group::update(context, &source.directory, id, &changes)?;
            Ok(Counts { groups_updated: u64::from(reply != Reply::Changed(false)), ..Counts::default() })
        }
        None => provision_group::create(context, &source.directory, new_id, &changes)
            .map(|_| Counts { groups_created: 1, ..Counts::default() }),
    })?;
    if stored.as_ref().is_ok_and(|counts| !counts.is_empty()) {
        source.record_change(context, &entry.subject, None)?;
    }
    Ok(match stored {
        Ok(counts) => counts.into(),
        Err(Rejection::NameTaken) => Skip::GroupNameTaken.into(),
        Err(rejection) => Skip::Rejected(rejection).into(),
    })
}

pub(super) fn retire(
    context: &mut Context<'_>,
    source: &Source<'_>,
    id: GroupId,
) -> Result<Outcome, Rejection> {
    if !is_managed(context, source, id)? {
        return Ok(Outcome::default());
    }
    let subject = groups::managed(context.rows, context.account, id)?.and_then(|row| row.external_id);
    if !subject.as_ref().map_or(Ok(true), |subject| source.may_remove(context, subject))? {
        return Ok(Skip::MayBeOutdated.into());
    }

    let changes =
        GroupChanges { name: Some(Label::parse(&format!("former-{id}"))?), ..GroupChanges::default() };
    let reply =
        attempt(context, |context| provision_group::update(context, &source.directory, id, &changes))?;
    let is_renamed = reply == Ok(Reply::Changed(true));
    if let Some(subject) = subject.filter(|_| is_renamed) {
        source.record_change(context, &subject, None)?;
    }
    Ok(Counts { groups_updated: is_renamed.into(), ..Counts::default() }.into())
}

pub(super) fn add_members(
    context: &mut Context<'_>,
    source: &Source<'_>,
    group: GroupId,
    joining: &[UserId],
) -> Result<Outcome, Rejection> {
    let mut outcome = Outcome::default();
    let Some(review) =
        begin(context, source, group, joining, |member| GroupCommand::AddMember { group, member })?
    else {
        return Ok(outcome);
    };
    for user in joining {
        if users::manager_of(context.rows, context.account, *user)? != Some(source.directory.id) {
            continue;
        }
        let subject = subject_of(context.rows, context.account, source.provider.uid, *user)?;
        if !subject.map_or(Ok(true), |subject| source.is_trusted(context, &subject))? {
            let is_member = group::is_member(context.rows, context.account, group, &Principal::User(*user));
            outcome.skip =
                outcome.skip.or((!is_member && !is_leaver(context, *user)?).then_some(Skip::MayBeOutdated));
            continue;
        }
        match group::add_member(context, group, &Principal::User(*user)) {
            Ok(Reply::Changed(false)) => {}
            Ok(_) => {
                record(context, source, "group.add-member", group, *user)?;
                outcome.counts.members_added += 1;
            }
            Err(limit @ Rejection::LimitReached { .. }) => outcome.skip = Some(Skip::Rejected(limit)),
            Err(other) => return Err(other),
        }
    }
    finish(context, review, group, outcome)
}

pub(super) fn remove_members(
    context: &mut Context<'_>,
    source: &Source<'_>,
    group: GroupId,
    leaving: &[UserId],
) -> Result<Outcome, Rejection> {
    let mut outcome = Outcome::default();
    let Some(review) =
        begin(context, source, group, leaving, |member| GroupCommand::RemoveMember { group, member })?
    else {
        return Ok(outcome);
    };
    for user in leaving {
        if !group::is_member(context.rows, context.account, group, &Principal::User(*user)) {
            continue;
        }
        let subject = subject_of(context.rows, context.account, source.provider.uid, *user)?;
        if subject.map_or(Ok(true), |subject| source.may_remove(context, &subject))?
            || is_leaver(context, *user)?
        {
            group::remove(context, group, &Principal::User(*user))?;
            record(context, source, "group.remove-member", group, *user)?;
            outcome.counts.members_removed += 1;
        } else {
            outcome.skip = Some(Skip::MayBeOutdated);
        }
    }
    finish(context, review, group, outcome)
}

/// The group with this name, if an administrator has handed it to the directory and it has no entry yet.
fn handed_over(
    context: &Context<'_>,
    source: &Source<'_>,
    name: &Label,
) -> Result<Option<GroupId>, Rejection> {
    let Some(named) = group::find_named(context.rows, context.account, name.as_str())? else {
        return Ok(None);
    };
    let row = groups::managed(context.rows, context.account, named.value.id)?;
    let is_waiting = row.is_some_and(|row| row.directory == source.directory.id && row.external_id.is_none());
    Ok(is_waiting.then_some(named.value.id))
}

fn is_managed(context: &Context<'_>, source: &Source<'_>, id: GroupId) -> Result<bool, Rejection> {
    Ok(groups::manager_of(context.rows, context.account, id)? == Some(source.directory.id))
}

/// Begins the review of the users' access. `None` if the group is no longer the directory's.
fn begin(
    context: &mut Context<'_>,
    source: &Source<'_>,
    group: GroupId,
    users: &[UserId],
    command: impl Fn(Principal) -> GroupCommand,
) -> Result<Option<ListedReview>, Rejection> {
    if users.len() > MAX_MEMBERS {
        return Err(Rejection::LimitReached {
            what: "members at once".to_owned(),
            limit: MAX_MEMBERS as u64,
        });
    }
    if !is_managed(context, source, group)? {
        return Ok(None);
    }
    let actions = users.iter().map(|user| Action::Group(command(Principal::User(*user))));
    ListedReview::begin(context, &Action::Transaction(actions.collect())).map(Some)
}

fn finish(
    context: &mut Context<'_>,
    review: ListedReview,
    group: GroupId,
    outcome: Outcome,
) -> Result<Outcome, Rejection> {
    if !outcome.counts.is_empty() {
        group::touch(context, group)?;
        review.finish(context, &Reply::Done)?;
    }
    Ok(outcome)
}

/// A leaver's groups give no access, so they never hold a sync.
fn is_leaver(context: &Context<'_>, user: UserId) -> Result<bool, Rejection> {
    Ok(users::disabled_by(context.rows, context.account, user)?.is_some())
}

fn record(
    context: &mut Context<'_>,
    source: &Source<'_>,
    name: &str,
    group: GroupId,
    user: UserId,
) -> Result<(), Rejection> {
    if let Some(subject) = subject_of(context.rows, context.account, source.provider.uid, user)?
        && (source.is_trusted(context, &subject)? || !is_leaver(context, user)?)
    {
        source.record_change(context, &subject, None)?;
    }
    audit::append_beside(
        context,
        name,
        format!("{} {}", Resource::Group(group), Principal::User(user)),
        CAUSE,
    )
}
