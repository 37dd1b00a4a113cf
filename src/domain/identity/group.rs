//! Groups: named sets of users, service accounts and other groups. A group gives its members the roles that are bound to it, and
//! access to the applications that name it.

pub mod ldap_name;
pub mod nested;

use std::collections::BTreeSet;
use std::slice;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission};
use crate::binding::{self, Grantee};
use crate::configuration::{self, Object};
use crate::end_date::{self, Expiring};
use crate::membership::Membership;
use crate::openid::options;
use crate::role::AdministrativeRoles;
use crate::rows::tables;
use crate::rows::void::{self, Range};
use crate::rule::{Audited, Callers, Effect, NamedObject, Rule, Spec};
use crate::{
    AccountId, Context, GroupId, Label, Noun, Principal, Read, Rejection, Reply, Resource, Rows, Stored,
    Timestamp, access_policy, account, address, delegation, directory, level, organization, purge,
};

/// A group. Its name is unique in the account, without regard to case.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    pub id: GroupId,
    pub name: Label,
    pub description: Option<Label>,
    pub created_at: Timestamp,
    pub updated_at: Timestamp,
}

/// Commands about groups. New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GroupCommand {
    Create(NewGroup),
    Update {
        group: GroupId,
        changes: GroupChanges,
    },
    Delete {
        group: GroupId,
    },
    AddMember {
        group: GroupId,
        member: Principal,
    },
    RemoveMember {
        group: GroupId,
        member: Principal,
    },
    /// Replaces all users and service accounts by these. Groups inside the group stay.
    SetMembers {
        group: GroupId,
        members: Vec<Principal>,
    },
    AddGroup {
        group: GroupId,
        member: GroupId,
    },
    RemoveGroup {
        group: GroupId,
        member: GroupId,
    },
}

/// The data of a new group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewGroup {
    pub id: GroupId,
    pub name: Label,
    pub description: Option<Label>,
}

/// The changes to a group; an empty description clears it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GroupChanges {
    pub name: Option<Label>,
    pub description: Option<Label>,
}

/// The most groups that a user or service account may belong to.
pub const MAX_GROUPS: usize = 1_000;
/// The most members that one command can set.
pub const MAX_MEMBERS_AT_ONCE: usize = 1_000;

/// The most members that an audit record names when they are set at once.
const NAMED_MEMBERS: usize = 20;

impl Rule for GroupCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::Create(_)
            | Self::Update { .. }
            | Self::Delete { .. }
            | Self::AddMember { .. }
            | Self::RemoveMember { .. }
            | Self::SetMembers { .. } => Spec::new(level::GROUPS, Callers::SignedIn),
            Self::AddGroup { .. } | Self::RemoveGroup { .. } => Spec::new(level::BINDINGS, Callers::SignedIn),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Create(_) => me.need(permission::WRITE_GROUPS),
            Self::Update { group, changes } => may_update(me, *group, changes),
            Self::Delete { group } => {
                me.write_group(*group)?;
                me.remove_from_group(*group)
            }
            Self::AddMember { group, .. } => me.add_to_group(*group),
            Self::AddGroup { group, member } => me.nest(*group, *member),
            Self::RemoveMember { group, member } => may_remove(me, *group, slice::from_ref(member)),
            Self::RemoveGroup { group, .. } => me.remove_from_group(*group),
            Self::SetMembers { group, members } => may_set_members(me, *group, members),
        }
    }

    /// A new member or a new name, if the group gives rights.
    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        let (rows, account) = (&*context.rows, context.account);
        let (group, is_changed) = match self {
            Self::Update { group, changes } => (group, is_renamed(rows, account, *group, changes)?),
            Self::AddMember { group, member } => (group, !is_member(rows, account, *group, member)),
            Self::SetMembers { group, members } => (group, adds_any(rows, account, *group, members)),
            Self::AddGroup { group, member } => (group, !nested::is_child(rows, account, *group, *member)),
            Self::Create(_) | Self::Delete { .. } | Self::RemoveMember { .. } | Self::RemoveGroup { .. } => {
                return Ok(false);
            }
        };
        Ok(is_changed && gives_rights(rows, account, *group)?)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Create(new) => vec![Effect::creates_or_deletes(NamedObject::Group(new.id))],
            Self::Delete { group } => vec![Effect::creates_or_deletes(NamedObject::Group(*group))],
            Self::Update { group, .. } => vec![Effect::Changes(Audited::Group(*group))],
            Self::RemoveMember { group, member } => {
                vec![Effect::Changes(Audited::MemberEndDate(*group, member))]
            }
            Self::AddMember { .. }
            | Self::SetMembers { .. }
            | Self::AddGroup { .. }
            | Self::RemoveGroup { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        if let Some(group) = self.changed_for_directory(context.rows, context.account)? {
            directory::guard::group(context, group)?;
        }
        match self {
            Self::Create(new) => create(context, new),
            Self::Update { group, changes } => {
                configuration::note_rename(context, *group, changes.name.as_ref())?;
                update(context, *group, changes)
            }
            Self::Delete { group } => delete(context, *group),
            Self::AddMember { group, member } => add_member(context, *group, member),
            Self::RemoveMember { group, member } => remove_member(context, *group, member),
            Self::SetMembers { group, members } => set_members(context, *group, members),
            Self::AddGroup { group, member } => nested::add(context, *group, *member),
            Self::RemoveGroup { group, member } => nested::remove(context, *group, *member),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        let target = |group: &GroupId| Resource::Group(*group).to_string();
        match self {
            Self::Create(new) => ("group.create", target(&new.id)),
            Self::Update { group, .. } => ("group.update", target(group)),
            Self::Delete { group } => ("group.delete", target(group)),
            Self::AddMember { group, member } => ("group.add-member", format!("{} {member}", target(group))),
            Self::RemoveMember { group, member } => {
                ("group.remove-member", format!("{} {member}", target(group)))
            }
            Self::AddGroup { group, member } => {
                ("group.add-member", format!("{} {}", target(group), target(member)))
            }
            Self::RemoveGroup { group, member } => {
                ("group.remove-member", format!("{} {}", target(group), target(member)))
            }
            Self::SetMembers { group, members } => {
                let named: Vec<_> = members.iter().take(NAMED_MEMBERS).map(ToString::to_string).collect();
                let more = if members.len() > NAMED_MEMBERS { ",..." } else { "" };
                let target = format!("{} {}{more}", target(group), named.join(","));
                ("group.set-members", target.trim_end().to_owned())
            }
        }
    }
}

impl GroupCommand {
    /// The group, if the command changes what a directory would manage of it. A directory sees only users, so
    /// administrators can still remove other members.
    fn changed_for_directory(
        &self,
        rows: &dyn Read,
        account: AccountId,
    ) -> Result<Option<GroupId>, Rejection> {
        let is_user = |member: &Principal| matches!(member, Principal::User(_));
        let (group, is_changed) = match self {
            Self::Update { group, changes } => (group, is_renamed(rows, account, *group, changes)?),
            Self::AddMember { group, member } => (group, !is_member(rows, account, *group, member)),
            Self::RemoveMember { group, member } => {
                (group, is_user(member) && is_member(rows, account, *group, member))
            }
            Self::SetMembers { group, members } => {
                let before = members_of(rows, account, *group, None, members.len() + 1)?;
                let kept: BTreeSet<_> = members.iter().collect();
                let is_removed = before.iter().any(|had| !kept.contains(had));
                (group, is_removed || adds_any(rows, account, *group, members))
            }
            Self::AddGroup { group, member } => (group, !nested::is_child(rows, account, *group, *member)),
            Self::Create(_) | Self::Delete { .. } | Self::RemoveGroup { .. } => return Ok(None),
        };
        Ok(is_changed.then_some(*group))
    }
}

/// Parses the name of a new or renamed group. It is composed (NFC), so that names that look alike are equal.
///
/// # Errors
/// [`Rejection::Invalid`] if it is not a valid group name.
pub fn parse_name(text: &str) -> Result<Label, Rejection> {
    let name = address::composed(text);
    let is_plain = !name.is_empty() && name.trim() == name && !address::hides_characters(&name);
    Label::parse(&name).ok().filter(|_| is_plain).ok_or_else(bad_name)
}

fn bad_name() -> Rejection {
    Rejection::invalid(
        "name",
        "the name of a group has 1 to 200 characters, none of them invisible, and no blank at either end",
    )
}

/// The group with this id.
pub fn find(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<Option<Stored<Group>>, Rejection> {
    tables::GROUP.get(rows, account, group.uuid().as_bytes())
}

/// Like [`find`], but it also finds an organization and its groups.
pub fn find_any(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
) -> Result<Option<Stored<Group>>, Rejection> {
    match find(rows, account, group)? {
        Some(row) => Ok(Some(row)),
        None => organization::groups::find_as_group(rows, account, group),
    }
}

/// Whether [`find_any`] finds the group.
pub(crate) fn exists_any(rows: &dyn Read, account: AccountId, group: GroupId) -> bool {
    tables::GROUP.has(rows, account, group.uuid().as_bytes())
        || organization::groups::find_as_group(rows, account, group).is_ok_and(|found| found.is_some())
}

/// The group with this name, without regard to case.
pub fn find_named(
    rows: &dyn Read,
    account: AccountId,
    name: &str,
) -> Result<Option<Stored<Group>>, Rejection> {
    match tables::GROUP_NAME.get(rows, account, name.to_lowercase().as_bytes())? {
        Some(id) => find(rows, account, id.value),
        None => Ok(None),
    }
}

/// At most `limit` groups that follow `after`, ordered by id.
pub fn list(
    rows: &dyn Read,
    account: AccountId,
    after: Option<GroupId>,
    limit: usize,
) -> Result<Vec<Stored<Group>>, Rejection> {
    let after = after.map(|group| *group.uuid().as_bytes());
    let page = tables::GROUP.scan(rows, account, &[], after.as_ref().map(<[u8; 16]>::as_slice), limit)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// At most `limit` groups whose names follow `after`, ordered by name without regard to case.
pub fn list_by_name(
    rows: &dyn Read,
    account: AccountId,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<Stored<Group>>, Rejection> {
    let after = after.map(str::to_lowercase);
    let page = tables::GROUP_NAME.scan(rows, account, &[], after.as_deref().map(str::as_bytes), limit)?;
    page.into_iter().filter_map(|(_, id)| find(rows, account, id.value).transpose()).collect()
}

/// At most `limit` members that follow `after`.
pub fn members_of(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    after: Option<&Principal>,
    limit: usize,
) -> Result<Vec<Principal>, Rejection> {
    let prefix = group.uuid().as_bytes();
    let after = after.map(|principal| member_key(group, principal));
    let found = tables::GROUP_MEMBER.scan(rows, account, prefix, after.as_deref(), limit)?;
    let members = found.iter().map(|(key, _)| key.get(prefix.len()..).and_then(Principal::from_key));
    members.map(|member| member.ok_or(Rejection::Damaged)).collect()
}

/// The service accounts among the members.
pub(crate) fn services_in(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
) -> Result<Vec<Principal>, Rejection> {
    let prefix = [group.uuid().as_bytes().as_slice(), &[Principal::SERVICE_TAG]].concat();
    let found = tables::GROUP_MEMBER.scan(rows, account, &prefix, None, usize::MAX)?;
    found.iter().map(|(key, _)| Ok(parse_member_key(key)?.1)).collect()
}

/// Whether the principal belongs to the group.
pub fn is_member(rows: &dyn Read, account: AccountId, group: GroupId, principal: &Principal) -> bool {
    tables::GROUP_MEMBER.has(rows, account, &member_key(group, principal))
}

/// The groups of the account that a principal belongs to, ordered by id.
pub fn groups_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Vec<GroupId>, Rejection> {
    organization::groups::filter(rows, account, stored_groups_of(rows, account, principal)?, false)
}

/// The same with the principal's organizations and their groups. These have roles only on resources.
pub fn groups_and_organizations_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Vec<GroupId>, Rejection> {
    organization::groups::filter(rows, account, stored_groups_of(rows, account, principal)?, true)
}

/// The same with those of organizations that were deleted, or that the principal has left.
pub(crate) fn stored_groups_of(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Vec<GroupId>, Rejection> {
    let found = tables::MEMBER_GROUP.scan(rows, account, &principal.key(), None, usize::MAX)?;
    let id = |key: &[u8]| uuid::Uuid::from_slice(key.get(Principal::KEY_BYTES..)?).ok().map(GroupId::new);
    found.iter().map(|(key, _)| id(key).ok_or(Rejection::Damaged)).collect()
}

/// Whether membership gives something: the group, or one that contains it, has a binding, is named by a client, or is exempt from
/// an access policy. So does one that its members may activate.
pub fn gives_rights(rows: &dyn Read, account: AccountId, group: GroupId) -> Result<bool, Rejection> {
    Ok(select_giving_rights(rows, account, [group])?.contains(&group))
}

/// Those of the groups for which [`gives_rights`] holds. Reads the clients at most once, because their number has no limit.
pub(crate) fn select_giving_rights(
    rows: &dyn Read,
    account: AccountId,
    groups: impl IntoIterator<Item = GroupId>,
) -> Result<BTreeSet<GroupId>, Rejection> {
    let groups: BTreeSet<_> = groups.into_iter().collect();
    let has_binding = |one| Ok(binding::has_any(rows, account, &Grantee::Group(one)));
    let mut giving = nested::select_within(rows, account, &groups, has_binding)?;

    let others = &groups - &giving;
    if !others.is_empty() {
        let named = options::named_groups(rows, account)?;
        let exempt = access_policy::index::read_groups(rows, account)?;
        let is_tested = |one| crate::condition::index::Named::Group(one).exists(rows, account);
        let is_named = |one| Ok(named.contains(&one) || exempt.contains(one) || is_tested(one));
        giving.extend(nested::select_within(rows, account, &others, is_named)?);
    }
    Ok(giving)
}

/// Those of the groups in which membership gives an administrative permission, makes a manager, or exempts from an access
/// policy for administration.
pub(crate) fn select_administrative(
    rows: &dyn Read,
    account: AccountId,
    groups: impl IntoIterator<Item = GroupId>,
) -> Result<BTreeSet<GroupId>, Rejection> {
    let groups: BTreeSet<_> = groups.into_iter().collect();
    let mut administrative = AdministrativeRoles::new(rows, account);
    let has_policies = !groups.is_empty() && access_policy::has_any(rows, account);

    nested::select_within(rows, account, &groups, |one| {
        if has_policies
            && access_policy::index::exempts_from_administration(rows, account, std::iter::once(one))?
        {
            return Ok(true);
        }
        for (name, _) in binding::roles_on(rows, account, &Grantee::Group(one), &binding::Target::all())? {
            if administrative.contains(&name)? {
                return Ok(true);
            }
        }
        Ok(false)
    })
}

/// Rejects an unknown group in the field of another resource.
pub(crate) fn must_exist(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    field: &str,
) -> Result<(), Rejection> {
    find(rows, account, group)?
        .map(drop)
        .ok_or_else(|| Rejection::invalid(field, &format!("there is no group {group}")))
}

/// Applications know a group by its name, so a new name can give its members other rights there.
fn may_update(me: &Me<'_>, group: GroupId, changes: &GroupChanges) -> Result<(), Rejection> {
    me.need(permission::WRITE_GROUPS)?;
    if !is_renamed(me.rows(), me.account(), group, changes)? {
        return Ok(());
    }
    me.write_group(group)?;

    // Configuration files do too, and would fill it with the members that they mean for another group.
    if level::of(me.rows())? >= level::RENAMED_ADOPTIONS {
        select_administrative(me.rows(), me.account(), [group])?
            .into_iter()
            .try_for_each(|id| me.give_group(id))?;
    }
    me.manage_all_if_strict()
}

fn is_renamed(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    changes: &GroupChanges,
) -> Result<bool, Rejection> {
    let Some(name) = &changes.name else { return Ok(false) };
    Ok(find(rows, account, group)?.is_some_and(|row| row.value.name != *name))
}

pub(crate) fn may_remove(me: &Me<'_>, group: GroupId, members: &[Principal]) -> Result<(), Rejection> {
    me.remove_from_group(group)?;

    // In this order, only a removal of the root user costs a walk.
    let spared = members.iter().try_for_each(|member| me.spare_root(member));
    if spared.is_err() && gives_rights(me.rows(), me.account(), group)? { spared } else { Ok(()) }
}

/// Only real changes count: a member who stays gains nothing.
fn may_set_members(me: &Me<'_>, group: GroupId, members: &[Principal]) -> Result<(), Rejection> {
    // Nobody else is protected from a removal.
    let root = account::find(me.rows(), me.account())?.and_then(|row| row.value.root()).map(Principal::User);
    let removed =
        root.filter(|root| !members.contains(root) && is_member(me.rows(), me.account(), group, root));
    may_remove(me, group, removed.as_slice())?;

    if adds_any(me.rows(), me.account(), group, members) { me.add_to_group(group) } else { Ok(()) }
}

fn adds_any(rows: &dyn Read, account: AccountId, group: GroupId, members: &[Principal]) -> bool {
    members.iter().any(|member| !is_member(rows, account, group, member))
}

/// Removes a deleted principal from all its groups.
pub(crate) fn remove_from_all(context: &mut Context<'_>, principal: &Principal) -> Result<(), Rejection> {
    for group in stored_groups_of(context.rows, context.account, principal)? {
        remove(context, group, principal)?;
    }
    Ok(())
}

pub(crate) fn create(context: &mut Context<'_>, new: &NewGroup) -> Result<Reply, Rejection> {
    let is_of_organization = organization::groups::owner_of(context.rows, context.account, new.id)?.is_some();
    if is_of_organization || find(context.rows, context.account, new.id)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    let group = Group {
        id: new.id,
        name: new.name.clone(),
        description: new.description.clone().filter(|text| !text.as_str().is_empty()),
        created_at: context.at,
        updated_at: context.at,
    };
    save(context, None, &group)?;
    crate::ldap::posix::assign(context, group.id.uuid())?;
    Ok(Reply::Done)
}

pub(crate) fn update(
    context: &mut Context<'_>,
    id: GroupId,
    changes: &GroupChanges,
) -> Result<Reply, Rejection> {
    let before = existing(context, id)?;
    let mut group = before.clone();
    if let Some(name) = &changes.name {
        group.name = name.clone();
    }
    if let Some(text) = &changes.description {
        group.description = Some(text.clone()).filter(|text| !text.as_str().is_empty());
    }
    if group == before {
        return Ok(Reply::Changed(false));
    }
    group.updated_at = context.at;
    save(context, Some(&before), &group)?;
    Ok(Reply::Changed(true))
}

/// Gives the group a new revision.
pub(crate) fn touch(context: &mut Context<'_>, id: GroupId) -> Result<(), Rejection> {
    let group = Group { updated_at: context.at, ..existing(context, id)? };
    tables::GROUP.put(context.rows, context.account, id.uuid().as_bytes(), &group)
}

pub(crate) fn delete(context: &mut Context<'_>, id: GroupId) -> Result<Reply, Rejection> {
    let group = existing(context, id)?;
    nested::forget(context, id)?;
    binding::forget_grantee(context, Grantee::Group(id))?;
    delegation::forget_group(context, id)?;
    configuration::forget(context, &Object::Group(id))?;
    options::forget_group(context, id)?;
    access_policy::references::forget_group(context, id)?;
    crate::condition::references::forget_group(context, &group)?;
    crate::access_request::settings::forget_group(context, id)?;
    directory::groups::set_managed(context, id, None)?;
    purge::hide_if_large(context, &Range::GroupMembers(id))?;
    for member in members_of(context.rows, context.account, id, None, usize::MAX)? {
        remove(context, id, &member)?;
    }
    tables::GROUP_NAME.delete(context.rows, context.account, group.name.folded().as_bytes());
    tables::GROUP_NAMESAKE.set(context.rows, context.account, id.uuid().as_bytes(), None)?;
    tables::GROUP.delete(context.rows, context.account, id.uuid().as_bytes());
    Ok(Reply::Done)
}

pub(crate) fn add_member(
    context: &mut Context<'_>,
    group: GroupId,
    member: &Principal,
) -> Result<Reply, Rejection> {
    existing(context, group)?;
    member_exists(context, member)?;
    if tables::GROUP_MEMBER.has(context.rows, context.account, &member_key(group, member)) {
        return Ok(Reply::Changed(false));
    }
    directory::guard::grantee(context, member)?;

    insert_member(context, group, member)?;
    Ok(Reply::Changed(true))
}

/// Adds an existing principal who is no member, to a group of the account or of an organization.
pub(crate) fn insert_member(
    context: &mut Context<'_>,
    group: GroupId,
    member: &Principal,
) -> Result<(), Rejection> {
    let groups = tables::MEMBER_GROUP.count(context.rows, context.account, &member.key(), MAX_GROUPS);
    if groups >= MAX_GROUPS {
        return Err(Rejection::LimitReached { what: "groups".to_owned(), limit: MAX_GROUPS as u64 });
    }

    // A hidden membership may still have its origin and its end date.
    forget_origin(context, group, member);
    end_date::clear(context, Expiring::Member(group, *member))?;

    store_member(context, group, member)
}

/// [`add_member`] without its checks: for an existing group, and a new user with fewer than [`MAX_GROUPS`].
pub(crate) fn store_member(
    context: &mut Context<'_>,
    group: GroupId,
    member: &Principal,
) -> Result<(), Rejection> {
    put_member(context.rows, context.account, group, member, context.at)
}

/// Writes only the membership and its index.
pub(crate) fn put_member(
    rows: &mut dyn Rows,
    account: AccountId,
    group: GroupId,
    member: &Principal,
    since: Timestamp,
) -> Result<(), Rejection> {
    tables::GROUP_MEMBER.put(rows, account, &member_key(group, member), &Membership { since })?;
    tables::MEMBER_GROUP.put(rows, account, &group_key(member, group), &())
}

fn remove_member(context: &mut Context<'_>, group: GroupId, member: &Principal) -> Result<Reply, Rejection> {
    existing(context, group)?;
    member_exists(context, member)?;
    let was_member = tables::GROUP_MEMBER.has(context.rows, context.account, &member_key(group, member));
    remove(context, group, member)?;
    Ok(Reply::Changed(was_member))
}

fn set_members(context: &mut Context<'_>, group: GroupId, members: &[Principal]) -> Result<Reply, Rejection> {
    existing(context, group)?;
    if members.len() > MAX_MEMBERS_AT_ONCE {
        let what = "members at once".to_owned();
        return Err(Rejection::LimitReached { what, limit: MAX_MEMBERS_AT_ONCE as u64 });
    }
    let members: BTreeSet<_> = members.iter().collect();
    let mut is_changed = would_lose_many(context.rows, context.account, group, members.len())?;
    if is_changed {
        remove_all_but(context, group, members.iter().map(|member| **member))?;
    }
    for had in members_of(context.rows, context.account, group, None, usize::MAX)? {
        if !members.contains(&had) {
            remove(context, group, &had)?;
            is_changed = true;
        }
    }
    for member in members {
        is_changed |= add_member(context, group, member)? != Reply::Changed(false);
    }
    Ok(Reply::Changed(is_changed))
}

pub(crate) fn remove(context: &mut Context<'_>, group: GroupId, member: &Principal) -> Result<(), Rejection> {
    unlink_member(context, group, member)?;
    organization::leaving::after_removal(context, group, member)
}

/// [`remove`] without what else ends with the membership of an organization.
pub(crate) fn unlink_member(
    context: &mut Context<'_>,
    group: GroupId,
    member: &Principal,
) -> Result<(), Rejection> {
    tables::GROUP_MEMBER.delete(context.rows, context.account, &member_key(group, member));
    tables::MEMBER_GROUP.delete(context.rows, context.account, &group_key(member, group));
    forget_origin(context, group, member);
    end_date::keep_after_deletion(context, Expiring::Member(group, *member))
}

/// Whether more members than any request can name would leave the group, if only `staying` of them stayed.
pub(crate) fn would_lose_many(
    rows: &dyn Read,
    account: AccountId,
    group: GroupId,
    staying: usize,
) -> Result<bool, Rejection> {
    let most = staying + purge::scale(directory::MAX_MEMBER_CHANGES);
    Ok(level::of(rows)? >= level::PURGES
        && tables::GROUP_MEMBER.count(rows, account, group.uuid().as_bytes(), most + 1) > most)
}

/// Removes all members except `staying`, however many they are. None of them gets an audit record of its own.
pub(crate) fn remove_all_but(
    context: &mut Context<'_>,
    group: GroupId,
    staying: impl IntoIterator<Item = Principal>,
) -> Result<(), Rejection> {
    let account = context.account;
    let members: Vec<_> =
        staying.into_iter().filter(|member| is_member(context.rows, account, group, member)).collect();

    purge::hide(context, &Range::GroupMembers(group))?;
    for member in members {
        void::keep(context.rows, account, &tables::GROUP_MEMBER.key(account, &member_key(group, &member)))?;
    }
    Ok(())
}

fn forget_origin(context: &mut Context<'_>, group: GroupId, member: &Principal) {
    if let Principal::User(user) = member {
        crate::federation::groups::forget_origin(context, *user, group);
    }
}

pub(crate) fn existing(context: &Context<'_>, group: GroupId) -> Result<Group, Rejection> {
    let found = find(context.rows, context.account, group)?;
    found.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Group))
}

/// Subjects (plain names, in accounts that are owned by a key) cannot be in groups.
fn member_exists(context: &Context<'_>, member: &Principal) -> Result<(), Rejection> {
    let is_there = match member {
        Principal::User(_) | Principal::Service(_) => member.exists(context.rows, context.account)?,
        Principal::Subject(_) => false,
    };
    if is_there { Ok(()) } else { Err(Rejection::NotFound(member.noun())) }
}

/// Stores the group and updates the index of names.
fn save(context: &mut Context<'_>, before: Option<&Group>, group: &Group) -> Result<(), Rejection> {
    let name = group.name.folded();
    if name.trim() != name || name.is_empty() {
        return Err(bad_name());
    }
    let holder = tables::GROUP_NAME.get(context.rows, context.account, name.as_bytes())?;
    if holder.is_some_and(|holder| holder.value != group.id) {
        return Err(Rejection::NameTaken);
    }
    ldap_name::note_name(context, before, group)?;
    if let Some(before) = before {
        tables::GROUP_NAME.delete(context.rows, context.account, before.name.folded().as_bytes());
    }
    tables::GROUP_NAME.put(context.rows, context.account, name.as_bytes(), &group.id)?;
    tables::GROUP.put(context.rows, context.account, group.id.uuid().as_bytes(), group)
}

pub(crate) fn member_key(group: GroupId, member: &Principal) -> Vec<u8> {
    [group.uuid().as_bytes().as_slice(), &member.key()].concat()
}

/// The group and the member in a key of `GROUP_MEMBER`.
pub(crate) fn parse_member_key(key: &[u8]) -> Result<(GroupId, Principal), Rejection> {
    let (group, member) = key.split_first_chunk().ok_or(Rejection::Damaged)?;
    let member = Principal::from_key(member).ok_or(Rejection::Damaged)?;
    Ok((GroupId::new(uuid::Uuid::from_bytes(*group)), member))
}

fn group_key(member: &Principal, group: GroupId) -> Vec<u8> {
    [member.key().as_slice(), group.uuid().as_bytes()].concat()
}
