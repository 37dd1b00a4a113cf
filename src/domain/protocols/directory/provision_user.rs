//! A directory creates, changes and deletes users. It sends no emails.
//!
//! The records `user.create`, `user.update`, `user.disable` and the like come from [`user::events`].

use serde::{Deserialize, Serialize};

use super::activity;
use super::users::{self, ManagedUser};
use super::{Directory, ExternalName, handover, leavers, posix, succession};
use crate::address::is_same;
use crate::credential::origin;
use crate::level;
use crate::offboarding::end_access_first;
use crate::user::attributes::{self, Attributes};
use crate::user::{self, PasswordlessUser, User};
use crate::{
    Audited, Context, Email, Label, Noun, PasswordHash, Principal, Rejection, Reply, UserId, UserName, audit,
    factor, mail, operator,
};

/// A user as the directory wants it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserState {
    pub user_name: ExternalName,
    pub external_id: Option<ExternalName>,
    pub email: Option<Email>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub attributes: Attributes,
    /// `None` unless the request names it: the status that the directory reads may be an administrator's decision.
    pub active: Option<bool>,
    /// A new password, and how many earlier ones to keep. Ignored unless the directory sets passwords.
    pub password: Option<(PasswordHash, u8)>,
}

impl UserState {
    fn row(&self, directory: &Directory) -> ManagedUser {
        let (user_name, external_id) = (self.user_name.clone(), self.external_id.clone());
        ManagedUser { directory: directory.id, user_name, external_id }
    }

    /// Whether the address is the directory's own. A SCIM `PATCH` has the stored one unless it changes it, so only the login by
    /// which the directory has found the user counts.
    fn names_address(&self, directory: &Directory) -> bool {
        let Some(email) = &self.email else { return false };
        directory.ldap_provider().is_some() || email.folded() == self.user_name.folded()
    }

    fn login_keys(&self) -> Vec<String> {
        std::iter::once(self.user_name.folded()).chain(self.email.as_ref().map(Email::folded)).collect()
    }

    fn password_from(&self, directory: &Directory) -> Option<&(PasswordHash, u8)> {
        self.password.as_ref().filter(|_| directory.passwords)
    }

    /// The login name: `userName` if it is a valid one. Otherwise the address is the login, or a name is generated.
    fn login_name(&self, id: UserId) -> Result<Option<UserName>, Rejection> {
        match UserName::parse(self.user_name.as_str()) {
            Ok(name) if name.check_new().is_ok() => Ok(Some(name)),
            Ok(_) | Err(_) if self.email.is_some() => Ok(None),
            Ok(_) | Err(_) => UserName::parse(&format!("user-{id}")).map(Some),
        }
    }

    /// The user with these names. Applications know a user by the login name, so it stays as long as `userName` does.
    /// What the directory sends back as it has read it must be no edit, or disabling a user would take the user over.
    fn applied_to(&self, before: &User, old_user_name: &str) -> Result<User, Rejection> {
        let is_respelled = old_user_name != self.user_name.as_str()
            && before
                .name
                .as_ref()
                .is_some_and(|name| name.is_ascii() && name.folded() == self.user_name.folded());
        let is_kept = old_user_name.to_lowercase() == self.user_name.folded()
            && !is_respelled
            && (before.name.is_some() || before.email == self.email);
        Ok(User {
            name: if is_kept { before.name.clone() } else { self.login_name(before.id)? },
            email: self.email.clone(),
            first_name: replaced(before.first_name.as_ref(), self.first_name.as_ref()),
            last_name: replaced(before.last_name.as_ref(), self.last_name.as_ref()),
            ..before.clone()
        })
    }
}

/// Like [`create`], for SCIM. The directory's leavers give up the logins that the user needs.
pub(super) fn create_successor(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
    state: &UserState,
) -> Result<Reply, Rejection> {
    if state.active != Some(false) && context.level >= level::GUARDS {
        succession::vacate_names(context, directory, id, &state.login_keys())?;
    }
    create(context, directory, id, state)
}

pub(super) fn create(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
    state: &UserState,
) -> Result<Reply, Rejection> {
    let new = PasswordlessUser {
        id,
        name: state.login_name(id)?,
        email: state.email.clone(),
        first_name: filled(state.first_name.as_ref()),
        last_name: filled(state.last_name.as_ref()),
        roles: Vec::new(),
    };
    // First, because the new user's own login could hide another user with this `userName`.
    users::set_managed(context, id, Some(&state.row(directory)))?;
    user::insert(context, &new, state.password_from(directory).map(|(hash, _)| hash.clone()), false)?;
    let allowed = posix::restrict(context, directory, id, (&Attributes::default(), &state.attributes))?;
    attributes::replace(context, id, &allowed)?;
    let user = user::existing(context.rows, context.account, id)?;
    confirm_if_trusted(context, directory, &user)?;
    if state.active == Some(false) {
        leavers::set_active(context, directory.id, &user, false)?;
    }
    Ok(Reply::Done)
}

/// Like [`update`], for SCIM. A leaver is disabled even if the rest of the request is rejected; administrators see why.
pub(super) fn update_or_disable(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
    state: &UserState,
) -> Result<Reply, Rejection> {
    if context.level < level::GUARDS {
        return update(context, directory, id, state);
    }
    if state.active != Some(false) {
        if state.active == Some(true) || users::visible(context.rows, context.account, id)?.is_active() {
            succession::vacate_names(context, directory, id, &state.login_keys())?;
        }
        return update(context, directory, id, state);
    }

    let stored = end_access_first(
        context,
        |context| disable(context, directory, id),
        |context| update(context, directory, id, state),
    )?;
    if let Err(rejection) = &stored.rest {
        let error = format!("User {id} was disabled, but not changed otherwise: {rejection}");
        activity::report(context, directory.id, Some(&error))?;
    }
    Ok(Reply::Changed(stored.ended || stored.rest == Ok(Reply::Changed(true))))
}

/// Disables any user but those of other directories, and takes nobody over. Returns whether anything changed.
pub(super) fn disable(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
) -> Result<bool, Rejection> {
    let user = users::visible(context.rows, context.account, id)?;
    if users::manager_of(context.rows, context.account, id)?.is_some() {
        handover::may_have_user(context, directory, id)?;
    }
    leavers::set_active(context, directory.id, &user, false)
}

pub(super) fn update(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
    state: &UserState,
) -> Result<Reply, Rejection> {
    let found = users::find(context.rows, context.account, directory.id, id)?;
    let view = found.ok_or(Rejection::NotFound(Noun::User))?;
    let (before, password) = (&view.user, state.password_from(directory));
    let wanted = state.applied_to(before, &view.user_name)?;
    let has_new_ids = view.user_name != state.user_name.as_str() || view.external_id != state.external_id;
    let has_new_attributes = view.attributes != state.attributes;
    let is_edited = wanted != *before || has_new_ids || has_new_attributes || password.is_some();

    let allowed = handover::may_have_user(context, directory, id);
    // A leaver must lose access, whatever else the request says.
    let only_disables = view.managed_by.is_none()
        && state.active == Some(false)
        && (!is_edited || matches!(allowed, Err(Rejection::Forbidden(_))));
    if only_disables {
        return leavers::set_active(context, directory.id, before, false).map(Reply::Changed);
    }
    allowed?;
    if view.managed_by.is_none() {
        handover::take_over(context, directory, before, &state.row(directory), wanted.email.as_ref())?;
    } else {
        users::set_managed(context, id, Some(&state.row(directory)))?;
    }

    let has_new_email = !is_same(context.level, before.email.as_ref(), wanted.email.as_ref());
    if has_new_email {
        factor::trust_address(context, id, wanted.email.as_ref())?;
        mail::address_assigned(context, id)?;
        mail::invitation::end_all(context, before.email.as_ref())?;
    } else if state.names_address(directory) {
        origin::confirm_first_address(context, id)?;
    }
    if is_edited {
        user::set_names(context, &wanted)?;
    }
    let mut is_changed = is_edited || view.managed_by.is_none();
    is_changed |= confirm_if_trusted(context, directory, &wanted)?;
    if has_new_attributes {
        let allowed = posix::restrict(context, directory, id, (&view.attributes, &state.attributes))?;
        replace_attributes(context, directory, id, &allowed)?;
    }
    let target = Principal::User(id).to_string();
    if has_new_ids && wanted == *before {
        audit::append_beside(context, "user.update", target, "userName, externalId")?;
    } else if view.external_id != state.external_id && context.level >= level::AUDIT_CHANGES {
        // The record of the other fields does not know this one.
        audit::append_beside(context, "user.update", target, "externalId")?;
    }
    if let Some((hash, history)) = password {
        user::set_password(context, id, hash, *history)?;
    }
    if let Some(is_active) = state.active {
        is_changed |= leavers::set_active(context, directory.id, before, is_active)?;
    }

    let is_enabled = !before.is_active() && user::existing(context.rows, context.account, id)?.is_active();
    // The rule of `operator::taken_over`. Only here is it known what the request changes.
    if (has_new_email || password.is_some() || is_enabled)
        && operator::yields_to(context.rows, context.account, id, None)?
    {
        operator::revoke_rights(context, id)?;
    }
    Ok(Reply::Changed(is_changed))
}

fn replace_attributes(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
    new: &Attributes,
) -> Result<(), Rejection> {
    let before = audit::facts_of(context, Audited::Attributes(id))?;
    attributes::replace(context, id, new)?;
    let after = audit::facts_of(context, Audited::Attributes(id))?;

    let target = Principal::User(id).to_string();
    audit::append_caused(context, "user.set-attributes", &target, directory.cause(), &before, &after)
}

pub(super) fn delete(
    context: &mut Context<'_>,
    directory: &Directory,
    id: UserId,
) -> Result<Reply, Rejection> {
    users::visible(context.rows, context.account, id)?;
    handover::may_have_user(context, directory, id)?;
    // This makes an unmanaged user a leaver too, who gets no email and whom no restore brings back.
    leavers::set(context, id, Some(&leavers::Leaver { directory: directory.id, is_suspended: false }))?;
    user::delete(context, id)
}

/// Returns whether the address was not confirmed before.
pub(super) fn confirm_if_trusted(
    context: &mut Context<'_>,
    directory: &Directory,
    user: &User,
) -> Result<bool, Rejection> {
    match &user.email {
        Some(email)
            if directory.trusts(email) && !mail::is_confirmed(context.rows, context.account, user)? =>
        {
            mail::confirm_assigned(context, user.id, email).map(|()| true)
        }
        Some(_) | None => Ok(false),
    }
}

fn filled(label: Option<&Label>) -> Option<Label> {
    label.filter(|text| !text.as_str().is_empty()).cloned()
}

/// A stored name may be empty, which a directory reads as none.
fn replaced(old: Option<&Label>, new: Option<&Label>) -> Option<Label> {
    if filled(old) == filled(new) { old.cloned() } else { filled(new) }
}
