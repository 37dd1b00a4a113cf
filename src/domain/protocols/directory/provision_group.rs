//! A directory creates, changes and deletes groups. Members come as additions and removals, so the size of a group does not matter.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::groups::{self, ManagedGroup};
use super::{Directory, ExternalName, activity, handover, provision_user, users};
use crate::group::{self, NewGroup};
use crate::import::attempt;
use crate::offboarding::end_access_first;
use crate::openid::email;
use crate::{
    AccountId, Audited, Context, GroupId, Label, NamedObject, Principal, Read, Rejection, Reply, Resource,
    UserId, account, audit, level,
};

/// The changes to a group. `None` keeps a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupChanges {
    /// Required for a new group.
    pub name: Option<Label>,
    pub external_id: Option<Option<ExternalName>>,
    /// Removes all users who are not in `add`.
    pub clear: bool,
    pub add: Vec<UserId>,
    /// A user who is in `add` too stays.
    pub remove: Vec<UserId>,
}

/// The most additions and removals that one command lists.
pub const MAX_MEMBER_CHANGES: usize = 10_000;

/// The most skipped IDs that fit the last error of a directory.
const MAX_REPORTED_IDS: usize = 3;

impl GroupChanges {
    /// Only the removals of these changes. After `clear`, `add` also names the members who stay.
    fn removals(&self, rows: &dyn Read, account: AccountId, id: GroupId) -> Self {
        let stays = |user: &UserId| group::is_member(rows, account, id, &Principal::User(*user));
        let add = self.add.iter().copied().filter(stays).collect();
        Self { clear: self.clear, add, remove: self.remove.clone(), ..Self::default() }
    }

    /// The members who leave the group. The root user stays, because directories do not see it.
    pub fn leaving(
        &self,
        rows: &dyn Read,
        account: AccountId,
        id: GroupId,
    ) -> Result<BTreeSet<Principal>, Rejection> {
        let mut leaving: BTreeSet<Principal> = if self.clear {
            let members = group::members_of(rows, account, id, None, usize::MAX)?;
            members.into_iter().filter(|member| matches!(member, Principal::User(_))).collect()
        } else {
            let named = self.remove.iter().copied().map(Principal::User);
            named.filter(|member| group::is_member(rows, account, id, member)).collect()
        };
        let root = account::find(rows, account)?.and_then(|row| row.value.root());
        for user in self.add.iter().copied().chain(root) {
            leaving.remove(&Principal::User(user));
        }
        Ok(leaving)
    }

    /// The members who may stay, if `clear` removes too many to list them.
    fn staying_in_large(
        &self,
        rows: &dyn Read,
        account: AccountId,
        id: GroupId,
    ) -> Result<Option<Vec<Principal>>, Rejection> {
        if !self.clear {
            return Ok(None);
        }

        let root = account::find(rows, account)?.and_then(|row| row.value.root());
        let mut staying = group::services_in(rows, account, id)?;
        staying.extend(self.add.iter().copied().chain(root).map(Principal::User));
        Ok(group::would_lose_many(rows, account, id, staying.len())?.then_some(staying))
    }

    /// Whether any member leaves.
    fn removes_any(&self, rows: &dyn Read, account: AccountId, id: GroupId) -> Result<bool, Rejection> {
        Ok(self.staying_in_large(rows, account, id)?.is_some()
            || !self.leaving(rows, account, id)?.is_empty())
    }

    /// The users who are not members yet.
    pub(crate) fn joining(&self, rows: &dyn Read, account: AccountId, id: GroupId) -> BTreeSet<UserId> {
        let is_new = |user: &UserId| !group::is_member(rows, account, id, &Principal::User(*user));
        self.add.iter().copied().filter(is_new).collect()
    }
}

/// Like [`create`], for SCIM. Members that are no users are skipped.
pub(super) fn create_with_known(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
    changes: &GroupChanges,
) -> Result<Reply, Rejection> {
    if context.level < level::GUARDS {
        return create(context, directory, id, changes);
    }

    let (changes, skipped) = skip_unknown(context, changes)?;
    report(context, directory, id, skipped.as_slice())?;
    create(context, directory, id, &changes)
}

/// Like [`update`], for SCIM. Members that are no users are skipped, and members leave even if the rest is rejected.
pub(super) fn update_or_remove(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
    changes: &GroupChanges,
) -> Result<Reply, Rejection> {
    if context.level < level::GUARDS {
        return update(context, directory, id, changes);
    }

    let (changes, skipped) = skip_unknown(context, changes)?;
    if !changes.removes_any(context.rows, context.account, id)? {
        report(context, directory, id, skipped.as_slice())?;
        return update(context, directory, id, &changes);
    }

    let removals = changes.removals(context.rows, context.account, id);
    let stored = end_access_first(
        context,
        |context| update(context, directory, id, &removals),
        |context| update(context, directory, id, &changes),
    )?;

    let mut left_out = Vec::from_iter(skipped);
    if let Err(rejection) = stored.rest {
        // The response is a success, so the directory will not send the new members again.
        let without_name = GroupChanges { name: None, ..changes };
        left_out.push(match attempt(context, |context| update(context, directory, id, &without_name))? {
            Ok(_) => format!("not renamed: {rejection}"),
            Err(rejection) => format!("members were removed, but nothing else was changed: {rejection}"),
        });
    }
    report(context, directory, id, &left_out)?;
    Ok(stored.ended)
}

/// The changes without the new members that are no users, and a note that names those. Directories cannot avoid them: they send
/// nested groups, and users whom an administrator has deleted.
fn skip_unknown(
    context: &Context<'_>,
    changes: &GroupChanges,
) -> Result<(GroupChanges, Option<String>), Rejection> {
    let mut add = Vec::new();
    let mut unknown = Vec::new();
    for id in &changes.add {
        match users::visible(context.rows, context.account, *id) {
            Err(Rejection::NotFound(_)) => unknown.push(id.to_string()),
            found => add.push(found?.id),
        }
    }

    let count = unknown.len();
    if count > MAX_REPORTED_IDS {
        unknown.truncate(MAX_REPORTED_IDS);
        unknown.push(format!("and {} more", count - MAX_REPORTED_IDS));
    }
    let note = (count > 0).then(|| format!("skipped members that are no users: {}", unknown.join(", ")));
    Ok((GroupChanges { add, ..changes.clone() }, note))
}

/// Shows administrators what a successful request has left out.
fn report(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
    left_out: &[String],
) -> Result<(), Rejection> {
    if left_out.is_empty() {
        return Ok(());
    }
    activity::report(context, directory.id, Some(&format!("Group {id}: {}", left_out.join("; ")))).map(drop)
}

pub(super) fn create(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
    changes: &GroupChanges,
) -> Result<Reply, Rejection> {
    let name = changes.name.clone().ok_or_else(|| Rejection::invalid("displayName", "is required"))?;
    group::create(context, &NewGroup { id, name, description: None })?;
    let row = ManagedGroup { directory: directory.id, external_id: changes.external_id.clone().flatten() };
    groups::set_managed(context, id, Some(&row))?;
    let target = Resource::Group(id).to_string();
    audit::append_created(context, "group.create", &target, directory.cause(), NamedObject::Group(id))?;
    change_members(context, directory, id, changes)?;
    Ok(Reply::Done)
}

pub(super) fn update(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
    changes: &GroupChanges,
) -> Result<Reply, Rejection> {
    group::existing(context, id)?;
    handover::may_have_group(context, directory, id)?;
    let old_facts = audit::facts_of(context, Audited::Group(id))?;
    let before = groups::managed(context.rows, context.account, id)?;
    let is_taken_over = before.is_none();
    if is_taken_over {
        handover::record(context, Resource::Group(id), directory, directory.cause())?;
    }
    let old_id = before.and_then(|row| row.external_id);
    let external_id = changes.external_id.clone().unwrap_or_else(|| old_id.clone());
    let mut is_updated = external_id != old_id;
    groups::set_managed(context, id, Some(&ManagedGroup { directory: directory.id, external_id }))?;
    let renaming = group::GroupChanges { name: changes.name.clone(), description: None };
    is_updated |= group::update(context, id, &renaming)? != Reply::Changed(false);
    if is_updated {
        let new_facts = audit::facts_of(context, Audited::Group(id))?;
        let target = Resource::Group(id).to_string();
        audit::append_caused(context, "group.update", &target, directory.cause(), &old_facts, &new_facts)?;
    }
    let is_changed = change_members(context, directory, id, changes)? || is_updated || is_taken_over;
    if is_changed {
        group::touch(context, id)?;
    }
    Ok(Reply::Changed(is_changed))
}

pub(super) fn delete(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
) -> Result<Reply, Rejection> {
    group::existing(context, id)?;
    handover::may_have_group(context, directory, id)?;

    let name = Audited::Name(NamedObject::Group(id));
    let before = audit::facts_of(context, name)?;
    group::delete(context, id)?;
    let after = audit::facts_of(context, name)?;

    let target = Resource::Group(id).to_string();
    audit::append_caused(context, "group.delete", &target, directory.cause(), &before, &after)?;
    Ok(Reply::Done)
}

/// Returns whether any member joined or left.
fn change_members(
    context: &mut Context<'_>,
    directory: &Directory,
    id: GroupId,
    changes: &GroupChanges,
) -> Result<bool, Rejection> {
    if changes.add.len() + changes.remove.len() > MAX_MEMBER_CHANGES {
        let what = "members at once".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_MEMBER_CHANGES as u64 });
    }
    let (group, joining) = (Resource::Group(id), changes.joining(context.rows, context.account, id));
    let staying = changes.staying_in_large(context.rows, context.account, id)?;
    let is_emptied = staying.is_some();
    if let Some(staying) = staying {
        group::remove_all_but(context, id, staying)?;
    }

    let leaving = changes.leaving(context.rows, context.account, id)?;
    // Only a large group that is emptied loses so many. One record stands for them.
    let names_each = !is_emptied && leaving.len() <= MAX_MEMBER_CHANGES;
    if !names_each {
        audit::append_beside(context, "group.set-members", group.to_string(), directory.cause())?;
    }
    for member in &leaving {
        group::remove(context, id, member)?;
        if names_each {
            audit::append_beside(
                context,
                "group.remove-member",
                format!("{group} {member}"),
                directory.cause(),
            )?;
        }
    }
    for user in &joining {
        admit(context, directory, *user)?;
        let member = Principal::User(*user);
        group::add_member(context, id, &member)?;
        audit::append_beside(context, "group.add-member", format!("{group} {member}"), directory.cause())?;
    }
    Ok(is_emptied || !leaving.is_empty() || !joining.is_empty())
}

/// The directory means the owner of the address. If a stranger may have entered it, the user is taken over before it joins.
fn admit(context: &mut Context<'_>, directory: &Directory, id: UserId) -> Result<(), Rejection> {
    let user = match users::visible(context.rows, context.account, id) {
        Err(Rejection::NotFound(_)) => {
            return Err(Rejection::invalid("members", &format!("there is no user {id}")));
        }
        found => found?,
    };
    if !email::is_claimed(context.rows, context.account, &user)? {
        return Ok(());
    }
    handover::may_have_user(context, directory, id)?;
    handover::take_over(
        context,
        directory,
        &user,
        &handover::first_row(directory.id, &user)?,
        user.email.as_ref(),
    )?;
    provision_user::confirm_if_trusted(context, directory, &user).map(drop)
}
