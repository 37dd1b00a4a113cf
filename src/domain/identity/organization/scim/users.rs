//! The users that an organization's SCIM clients see: its members, and those whom they have deactivated.
//!
//! A client reads back what it has written. That is stored beside the user, and reaches the user's profile only while she belongs
//! to this organization alone. So a client neither retries for ever, nor learns what a former member does elsewhere.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::super::{access, domains, groups, key_in, key_of_user, last_id, leaving, members};
use super::{Directory, check_revision, record};
use crate::directory::users::UserView;
use crate::directory::{ExternalName, UserState};
use crate::end_date::{self, Expiring};
use crate::rows::tables;
use crate::user::attributes::Attributes;
use crate::user::{self, PasswordlessUser, User, UserStatus};
use crate::{
    AccountId, Context, Email, GroupId, Label, Noun, Principal, Read, Rejection, Reply, Timestamp, UserId,
    factor, group, mail, openid, purge, session,
};

/// What SCIM has written about a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ScimUser {
    pub(crate) user_name: ExternalName,
    pub(crate) external_id: Option<ExternalName>,
    pub(crate) email: Option<Email>,
    pub(crate) first_name: Option<Label>,
    pub(crate) last_name: Option<Label>,
    /// The rest of the SCIM resource. They never become the user's attributes, which applications trust.
    pub(crate) attributes: Attributes,
    pub(crate) created_at: Timestamp,
    pub(crate) updated_at: Timestamp,
}

/// The bytes in a key of the index that tell its two kinds apart.
const BY_USER_NAME: u8 = b'n';
const BY_EXTERNAL_ID: u8 = b'x';

/// The user as the organization's SCIM clients see her. She is active while she is a member.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    id: UserId,
) -> Result<Option<UserView>, Rejection> {
    let key = key_of_user(id, organization);
    let membership =
        tables::GROUP_MEMBER.get(rows, account, &group::member_key(organization, &Principal::User(id)))?;
    let written = tables::SCIM_USER.get(rows, account, &key)?;

    let (revision, shown) = match (written, &membership) {
        (Some(row), _) => (row.revision, row.value),
        (None, Some(membership)) => {
            (0, describe(user::existing(rows, account, id)?, membership.value.since)?)
        }
        (None, None) => return Ok(None),
    };
    let status_revision = match &membership {
        Some(row) => Some(row.revision),
        None => tables::ORGANIZATION_LEAVER.revision(rows, account, &key),
    };

    let ScimUser { user_name, external_id, email, first_name, last_name, attributes, created_at, updated_at } =
        shown;
    let status = if membership.is_some() { UserStatus::Active } else { UserStatus::Disabled };
    let user = User {
        id,
        is_root: false,
        name: None,
        email,
        first_name,
        last_name,
        status,
        epoch: 0,
        created_at,
        updated_at,
    };
    Ok(Some(UserView {
        user,
        revision: revision.max(status_revision.unwrap_or_default()),
        user_name: user_name.to_string(),
        external_id,
        attributes,
        managed_by: None,
    }))
}

/// All of them, ordered by ID.
pub fn list_ids(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
) -> Result<Vec<UserId>, Rejection> {
    let mut ids = BTreeSet::from_iter(members::list_ids(rows, account, organization, None, usize::MAX)?);
    ids.extend(search(rows, account, &key_in(organization, &[BY_USER_NAME]), usize::MAX)?);
    Ok(ids.into_iter().collect())
}

/// The user with this `userName`, without regard to case.
pub fn find_by_user_name(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    name: &str,
) -> Result<Option<UserId>, Rejection> {
    let prefix = index_prefix(organization, BY_USER_NAME, &name.to_lowercase());
    if let Some(id) = search(rows, account, &prefix, 1)?.pop() {
        return Ok(Some(id));
    }

    // A member about whom SCIM has written nothing is known by her login.
    let Some(id) = user::find_as_written(rows, account, name)? else { return Ok(None) };
    let view = find(rows, account, organization, id)?;
    Ok(view.is_some_and(|view| view.user_name.to_lowercase() == name.to_lowercase()).then_some(id))
}

/// Ordered by ID.
pub fn with_external_id(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    external_id: &str,
) -> Result<Vec<UserId>, Rejection> {
    search(rows, account, &index_prefix(organization, BY_EXTERNAL_ID, external_id), usize::MAX)
}

/// Creates a user, or makes the owner of the address a member.
pub(super) fn create(
    context: &mut Context<'_>,
    directory: &Directory,
    new_id: UserId,
    state: &UserState,
) -> Result<Reply, Rejection> {
    let (rows, account, organization) = (&*context.rows, context.account, directory.organization);
    let email = check_address(context, organization, state)?;
    if find_by_user_name(rows, account, organization, state.user_name.as_str())?.is_some() {
        return Err(Rejection::NameTaken);
    }

    let id = match user::find_as_written(rows, account, email.as_str())? {
        Some(id) => check_adoptable(context, organization, id, &email).map(|()| id)?,
        None => create_user(context, organization, new_id, &email, state).map(|()| new_id)?,
    };
    store(context, organization, id, Some(&written_by(state, context.at)))?;

    if state.active == Some(false) {
        deactivate(context, directory, id)?;
    } else if leaving::is_removed(context, organization, id)? {
        return Err(Rejection::invalid(
            "userName",
            "was removed from the organization, and needs a new invitation",
        ));
    } else if !members::is_member(context.rows, account, organization, id) {
        groups::remove_from_all(context, organization, id)?;
        activate(context, directory, id)?;
    }
    Ok(Reply::Done)
}

/// A leaver loses her membership, whatever else the request says.
pub(super) fn update(
    context: &mut Context<'_>,
    directory: &Directory,
    (id, expected): (UserId, Option<u64>),
    state: &UserState,
) -> Result<Reply, Rejection> {
    let organization = directory.organization;
    let before = existing(context, organization, id, expected)?;
    let is_leaving = state.active == Some(false);

    let written = match check_changes(context, organization, &before, state) {
        Ok(written) => written,
        Err(Rejection::Invalid { .. } | Rejection::NameTaken | Rejection::EmailTaken) if is_leaving => {
            as_written(&before)?
        }
        Err(other) => return Err(other),
    };
    let is_edited = written != as_written(&before)?;
    if is_edited || is_leaving {
        store(context, organization, id, Some(&ScimUser { updated_at: context.at, ..written.clone() }))?;
    }
    if is_edited {
        update_profile(context, organization, id, &written)?;
        record(context, directory, "organization.update-user", &Principal::User(id).to_string())?;
    }

    // Directories send `active` with every change of a profile, which must not undo an administrator's removal.
    let may_return = !leaving::is_removed(context, organization, id)?;
    if is_leaving {
        deactivate(context, directory, id)?;
    } else if state.active == Some(true) && !before.user.is_active() && may_return {
        activate(context, directory, id)?;
    }
    Ok(Reply::Done)
}

/// Ends the membership. The user stays.
pub(super) fn delete(
    context: &mut Context<'_>,
    directory: &Directory,
    (id, expected): (UserId, Option<u64>),
) -> Result<Reply, Rejection> {
    existing(context, directory.organization, id, expected)?;

    deactivate(context, directory, id)?;
    forget_user(context, directory.organization, id)?;
    Ok(Reply::Done)
}

pub(in super::super) fn forget_user(
    context: &mut Context<'_>,
    organization: GroupId,
    id: UserId,
) -> Result<(), Rejection> {
    groups::remove_from_all(context, organization, id)?;
    store(context, organization, id, None)
}

/// Deletes a page of what SCIM has written for a deleted organization. Returns whether there may be more.
pub(in super::super) fn purge_page(
    context: &mut Context<'_>,
    organization: GroupId,
) -> Result<bool, Rejection> {
    let limit = purge::page_size();
    let page = search(context.rows, context.account, &key_in(organization, &[BY_USER_NAME]), limit)?;
    page.iter().try_for_each(|id| store(context, organization, *id, None))?;
    Ok(page.len() == limit)
}

/// Adds a user who is no member. The end date of her last membership holds again.
fn activate(context: &mut Context<'_>, directory: &Directory, id: UserId) -> Result<(), Rejection> {
    let membership = Expiring::Member(directory.organization, Principal::User(id));
    let end = end_date::last_of(context.rows, context.account, membership)?;

    members::rejoin(context, directory.organization, id)?;
    end_date::set(context, membership, end)?;
    record(context, directory, "organization.add-member", &Principal::User(id).to_string())
}

fn deactivate(context: &mut Context<'_>, directory: &Directory, id: UserId) -> Result<(), Rejection> {
    let was_member = members::is_member(context.rows, context.account, directory.organization, id);
    if was_member {
        record(context, directory, "organization.remove-member", &Principal::User(id).to_string())?;
    }
    leaving::deactivate(context, directory.organization, id)
}

fn existing(
    context: &Context<'_>,
    organization: GroupId,
    id: UserId,
    expected: Option<u64>,
) -> Result<UserView, Rejection> {
    let view =
        find(context.rows, context.account, organization, id)?.ok_or(Rejection::NotFound(Noun::User))?;
    check_revision(Principal::User(id).to_string(), expected, view.revision)?;
    Ok(view)
}

/// The address of the request, which must be at a verified domain.
fn check_address(
    context: &Context<'_>,
    organization: GroupId,
    state: &UserState,
) -> Result<Email, Rejection> {
    match state.email.clone().or_else(|| Email::stored(state.user_name.as_str()).ok()) {
        Some(email) if domains::has_address(context.rows, context.account, organization, &email)? => {
            Ok(email)
        }
        Some(_) | None => {
            Err(Rejection::invalid("emails", "must have an address at a verified domain of the organization"))
        }
    }
}

/// SCIM means the owner of the mailbox. A stranger may have registered an address that nobody has confirmed.
fn check_adoptable(
    context: &Context<'_>,
    organization: GroupId,
    id: UserId,
    email: &Email,
) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let user = user::existing(rows, account, id)?;

    let is_owner = user.email.as_ref().is_some_and(|own| own.folded() == email.folded())
        && !openid::email::is_claimed(rows, account, &user)?;
    let is_known = tables::SCIM_USER.has(rows, account, &key_of_user(id, organization));
    if is_owner && !is_known && !user.is_root { Ok(()) } else { Err(Rejection::EmailTaken) }
}

fn create_user(
    context: &mut Context<'_>,
    organization: GroupId,
    id: UserId,
    email: &Email,
    state: &UserState,
) -> Result<(), Rejection> {
    let ScimUser { first_name, last_name, .. } = written_by(state, context.at);
    let new = PasswordlessUser {
        id,
        name: None,
        email: Some(email.clone()),
        first_name,
        last_name,
        roles: Vec::new(),
    };

    members::record_created(context, organization, id)?;
    user::insert(context, &new, None, false)?;
    confirm_address(context, id, email)
}

/// What the request wants to store, if that is allowed.
fn check_changes(
    context: &Context<'_>,
    organization: GroupId,
    before: &UserView,
    state: &UserState,
) -> Result<ScimUser, Rejection> {
    let (rows, account, id) = (&*context.rows, context.account, before.user.id);
    let mut written = written_by(state, before.user.created_at);
    written.updated_at = before.user.updated_at;

    let holder = find_by_user_name(rows, account, organization, state.user_name.as_str())?;
    if holder.is_some_and(|holder| holder != id) {
        return Err(Rejection::NameTaken);
    }

    let old_address = address_in(context, organization, &as_written(before)?)?.map(|old| old.folded());
    if address_in(context, organization, &written)?.is_some_and(|new| Some(new.folded()) != old_address) {
        let email = check_address(context, organization, state)?;
        if user::find_as_written(rows, account, email.as_str())?.is_some_and(|holder| holder != id) {
            return Err(Rejection::EmailTaken);
        }
    }
    Ok(written)
}

/// Its `emails`, or else a `userName` that is an address at a verified domain.
fn address_in(
    context: &Context<'_>,
    organization: GroupId,
    written: &ScimUser,
) -> Result<Option<Email>, Rejection> {
    match (&written.email, Email::stored(written.user_name.as_str())) {
        (None, Ok(name)) if domains::has_address(context.rows, context.account, organization, &name)? => {
            Ok(Some(name))
        }
        (email, _) => Ok(email.clone()),
    }
}

fn update_profile(
    context: &mut Context<'_>,
    organization: GroupId,
    id: UserId,
    written: &ScimUser,
) -> Result<(), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let before = user::existing(rows, account, id)?;
    let email = address_in(context, organization, written)?.or_else(|| before.email.clone());

    // With an address elsewhere, she has left the organization's mailboxes, and a new one there would take her over.
    let is_at_domain = |email: Option<&Email>| {
        email.map_or(Ok(false), |own| domains::has_address(rows, account, organization, own))
    };
    let is_own = members::was_created_by(rows, account, organization, id)
        && members::is_member(rows, account, organization, id)
        && is_at_domain(before.email.as_ref())?
        && is_at_domain(email.as_ref())?
        && !members::has_anything_outside(rows, account, organization, id)?;
    if !is_own {
        return Ok(());
    }

    let ScimUser { first_name, last_name, .. } = written.clone();
    let email = if has_own_way_in(rows, account, organization, id)? { before.email.clone() } else { email };
    let new_address =
        email.clone().filter(|new| before.email.as_ref().map(Email::folded) != Some(new.folded()));
    if new_address.is_some() {
        factor::trust_address(context, id, new_address.as_ref())?;
        mail::address_assigned(context, id)?;
    }
    user::set_names(context, &User { email, first_name, last_name, ..before })?;
    new_address.map_or(Ok(()), |email| confirm_address(context, id, &email))
}

/// Whether the user has signed in apart from the organization's provider, or can. A new address would then be confirmed for whoever
/// has set that up, who may have had the old one.
fn has_own_way_in(
    rows: &dyn Read,
    account: AccountId,
    organization: GroupId,
    id: UserId,
) -> Result<bool, Rejection> {
    for one in session::stored(rows, account, &Principal::User(id))? {
        if access::confinement(rows, account, one.id)? != Some(organization) {
            return Ok(true);
        }
    }
    Ok(user::find_password(rows, account, id)?.is_some() || factor::has_any(rows, account, id)?)
}

/// The owner of a domain decides who has its addresses.
fn confirm_address(context: &mut Context<'_>, id: UserId, email: &Email) -> Result<(), Rejection> {
    openid::email::assigned(context, id);
    mail::confirm_assigned(context, id, email)
}

fn written_by(state: &UserState, at: Timestamp) -> ScimUser {
    let filled = |name: &Option<Label>| name.clone().filter(|name| !name.as_str().is_empty());
    ScimUser {
        user_name: state.user_name.clone(),
        external_id: state.external_id.clone(),
        email: state.email.clone(),
        first_name: filled(&state.first_name),
        last_name: filled(&state.last_name),
        attributes: state.attributes.clone(),
        created_at: at,
        updated_at: at,
    }
}

fn as_written(view: &UserView) -> Result<ScimUser, Rejection> {
    let User { email, first_name, last_name, created_at, updated_at, .. } = view.user.clone();
    let user_name = ExternalName::parse("userName", &view.user_name)?;
    let external_id = view.external_id.clone();
    let attributes = view.attributes.clone();
    Ok(ScimUser { user_name, external_id, email, first_name, last_name, attributes, created_at, updated_at })
}

/// A member about whom SCIM has written nothing. The times of her user are not the organization's business.
fn describe(user: User, since: Timestamp) -> Result<ScimUser, Rejection> {
    let login = user.email.as_ref().map_or_else(|| user.login(), ToString::to_string);
    let User { email, first_name, last_name, .. } = user;
    let user_name = ExternalName::parse("userName", &login)?;
    Ok(ScimUser {
        user_name,
        external_id: None,
        email,
        first_name,
        last_name,
        attributes: Attributes::default(),
        created_at: since,
        updated_at: since,
    })
}

/// Replaces the row of a user and its index entries.
fn store(
    context: &mut Context<'_>,
    organization: GroupId,
    id: UserId,
    new: Option<&ScimUser>,
) -> Result<(), Rejection> {
    let (account, key) = (context.account, key_of_user(id, organization));
    let index_keys = |row: &ScimUser| {
        let by_name = index_prefix(organization, BY_USER_NAME, &row.user_name.as_str().to_lowercase());
        let by_id =
            row.external_id.as_ref().map(|one| index_prefix(organization, BY_EXTERNAL_ID, one.as_str()));
        let with_id = |prefix: Vec<u8>| [prefix.as_slice(), id.uuid().as_bytes()].concat();
        std::iter::once(by_name).chain(by_id).map(with_id).collect::<Vec<_>>()
    };

    let before = tables::SCIM_USER.get(context.rows, account, &key)?;
    for entry in before.iter().flat_map(|row| index_keys(&row.value)) {
        tables::SCIM_USER_INDEX.delete(context.rows, account, &entry);
    }
    for entry in new.into_iter().flat_map(index_keys) {
        tables::SCIM_USER_INDEX.put(context.rows, account, &entry, &())?;
    }
    tables::SCIM_USER.set(context.rows, account, &key, new)
}

fn index_prefix(organization: GroupId, kind: u8, value: &str) -> Vec<u8> {
    key_in(organization, &[&[kind], value.as_bytes(), &[0]].concat())
}

fn search(
    rows: &dyn Read,
    account: AccountId,
    prefix: &[u8],
    limit: usize,
) -> Result<Vec<UserId>, Rejection> {
    let page = tables::SCIM_USER_INDEX.scan(rows, account, prefix, None, limit)?;
    page.iter().map(|(key, _)| last_id(key).map(UserId::new)).collect()
}
