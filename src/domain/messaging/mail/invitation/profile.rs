//! The username and the attributes that an invitation gives to its user.
//!
//! # Why an invitation does not reserve its username
//! A directory or an administrator must be able to create a user without knowing the invitations. If the name is taken by the time
//! the invitation is accepted, the user is created without it.

use serde::{Deserialize, Serialize};

use crate::authority::Me;
use crate::mail::ItemId;
use crate::rows::tables;
use crate::user::attributes::{self, Attributes};
use crate::user::{self, PasswordlessUser, UserChanges};
use crate::{AccountId, Context, Email, PasswordHash, Read, Rejection, UserId, UserName};

/// What the inviting principal has chosen for the new user, besides roles and groups.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Profile {
    pub name: Option<UserName>,
    pub attributes: Attributes,
}

impl Profile {
    pub fn is_empty(&self) -> bool {
        self.name.is_none() && self.attributes.is_empty()
    }

    /// The username, unless a user has it by now.
    pub fn free_name(&self, rows: &dyn Read, account: AccountId) -> Result<Option<&UserName>, Rejection> {
        let Some(name) = &self.name else { return Ok(None) };
        Ok(user::find_as_written(rows, account, name.as_str())?.is_none().then_some(name))
    }

    /// Whoever may invite may choose a username.
    pub(in crate::messaging::mail) fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        if self.attributes.is_empty() { Ok(()) } else { attributes::may_set_initial(me) }
    }

    /// Rejects a username that a user with one of these addresses could not get now.
    pub(super) fn check(&self, context: &Context<'_>, emails: &[Email]) -> Result<(), Rejection> {
        let Some(name) = &self.name else { return Ok(()) };
        if emails.len() > 1 {
            return Err(Rejection::invalid("name", "a username requires exactly one email address"));
        }

        user::check_new_name(context, Some(name))?;
        self.free_name(context.rows, context.account)?.map(drop).ok_or(Rejection::NameTaken)
    }

    /// Creates the user. The username of the invitation takes precedence over one that the person has chosen.
    pub(super) fn create_user(
        &self,
        context: &mut Context<'_>,
        mut new: PasswordlessUser,
        password: Option<PasswordHash>,
    ) -> Result<(), Rejection> {
        let name = self.free_name(context.rows, context.account)?.cloned();
        new.name.take_if(|_| name.is_some());
        user::insert(context, &new, password, false)?;

        // This is a separate step, because the limits of self-service apply to the name in `new`, but not to this one.
        self.write(context, new.id, name)
    }

    /// Gives the profile to a user who has just been created without a username.
    pub(super) fn give_to(&self, context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
        let name = self.free_name(context.rows, context.account)?.cloned();
        self.write(context, id, name)
    }

    fn write(&self, context: &mut Context<'_>, id: UserId, name: Option<UserName>) -> Result<(), Rejection> {
        if name.is_some() {
            let created = user::existing(context.rows, context.account, id)?;
            user::change(context, &created, &UserChanges { name, ..UserChanges::default() })?;
        }
        attributes::replace(context, id, &self.attributes)
    }

    pub(super) fn store(&self, context: &mut Context<'_>, id: ItemId) -> Result<(), Rejection> {
        if self.is_empty() {
            return Ok(());
        }
        tables::INVITATION_PROFILE.put(context.rows, context.account, &id.to_bytes(), self)
    }
}

/// The profile of an invitation. It is empty once the invitation is accepted, revoked or replaced.
pub fn of(rows: &dyn Read, account: AccountId, id: ItemId) -> Result<Profile, Rejection> {
    let stored = tables::INVITATION_PROFILE.get(rows, account, &id.to_bytes())?;
    Ok(stored.map_or_default(|row| row.value))
}

pub(super) fn forget(context: &mut Context<'_>, id: ItemId) {
    if tables::INVITATION_PROFILE.has(context.rows, context.account, &id.to_bytes()) {
        tables::INVITATION_PROFILE.delete(context.rows, context.account, &id.to_bytes());
    }
}
