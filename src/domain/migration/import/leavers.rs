//! An update ends access, whatever else in the record is wrong. A leaver whom an import does not disable is named in the report.

use super::marks::{self, Key, UserMark};
use super::recognition::{self, Doubt};
use super::report::Reason;
use super::step::Step;
use super::{ImportedUser, Unstated};
use crate::user::{self, User, UserStatus};
use crate::{Email, Rejection, UserId, UserName};

impl Step<'_> {
    /// For a record that the node has skipped.
    pub(super) fn restrict_user(&mut self, new: &ImportedUser, unstated: Unstated) -> Result<(), Rejection> {
        self.need_to_write_users()?;

        if let Some((key, mark)) = self.find_own_mark(new)? {
            self.apply_restrictions(&key, &mark, new, unstated)?;
        }
        self.review_leaver(new, unstated)
    }

    /// Call this last. Looks for an active user whom the record disables.
    pub(super) fn review_leaver(&mut self, new: &ImportedUser, unstated: Unstated) -> Result<(), Rejection> {
        if !self.has_details() || !new.is_disabled || unstated.status {
            return Ok(());
        }
        let Some(user) = self.find_namesake(new)?.filter(User::is_active) else { return Ok(()) };

        // A list of leavers often lacks the IDs or usernames under which its users were imported.
        let own_mark = self.find_own_mark(new)?.filter(|(_, mark)| !mark.is_matched);
        if own_mark.is_none()
            && is_only_known_by_login(new, &user)
            && let Some((key, mark)) = self.find_mark_of(&user)?
        {
            self.apply_restrictions(&key, &mark, new, Unstated { groups: true, roles: true, ..unstated })?;
        }

        if self.find_user(user.id)?.is_some_and(|user| user.is_active()) {
            self.report(new.login(), Reason::ActiveHere);
        }
        Ok(())
    }

    /// Disables the user and removes memberships, as far as the record says so.
    pub(super) fn end_access(
        &mut self,
        user: &User,
        mark: &mut UserMark,
        new: &ImportedUser,
        unstated: Unstated,
    ) -> Result<(), Rejection> {
        if new.is_disabled && !unstated.status {
            let is_untouched = user.epoch == mark.epoch;
            self.update_status(user, mark, new.login(), true, is_untouched)?;
        }
        self.remove_memberships(mark, new, unstated)
    }

    /// Ends access for a record of which nothing else is imported.
    fn apply_restrictions(
        &mut self,
        key: &Key,
        mark: &UserMark,
        new: &ImportedUser,
        unstated: Unstated,
    ) -> Result<(), Rejection> {
        let Some(user) = self.find_user(mark.user)? else { return Ok(()) };
        if !self.plan.mode.updates || mark.is_matched || self.is_exempt(user.id)? {
            return Ok(());
        }

        let mut after = mark.clone();
        self.end_access(&user, &mut after, new, unstated)?;
        if after == *mark {
            return Ok(());
        }

        if user.is_active() && after.is_disabled && !mark.is_disabled {
            self.report(new.login(), Reason::OnlyDisabled);
        }
        self.outcome.tally.updated += 1;
        marks::save_user(&mut self.context, key, &after)
    }

    pub(super) fn find_own_mark(&self, new: &ImportedUser) -> Result<Option<(Key, UserMark)>, Rejection> {
        let found = recognition::find_mark(self.context.rows, self.context.account, self.plan, new)?;
        let Some((key, mark)) = found else { return Ok(None) };
        Ok((self.doubt_identity(&mark, new)? != Some(Doubt::AnotherPerson)).then_some((key, mark)))
    }

    /// The user whom an import has brought for this record, or else who has one of its logins.
    pub(super) fn find_namesake(&self, new: &ImportedUser) -> Result<Option<User>, Rejection> {
        let imported = self.find_own_mark(new)?.map(|(_, mark)| mark.user);
        let by_name = self.find_holder(new.name.as_ref().map(UserName::as_str))?;
        let by_email = self.find_holder(new.email.as_ref().map(Email::as_str))?;
        imported.or(by_name).or(by_email).map_or(Ok(None), |id| self.find_user(id))
    }

    pub(super) fn find_user(&self, id: UserId) -> Result<Option<User>, Rejection> {
        let user = user::find(self.context.rows, self.context.account, id)?.map(|row| row.value);
        Ok(user.filter(|user| user.status != UserStatus::Deleted))
    }
}

/// Whether the record has no ID, and no login that differs from the user's. `ada-admin` may have the address of `ada`.
fn is_only_known_by_login(new: &ImportedUser, user: &User) -> bool {
    let names = new.name.as_ref().zip(user.name.as_ref());
    let emails = new.email.as_ref().zip(user.email.as_ref());
    new.source_id.is_none()
        && names.is_none_or(|(one, other)| one.folded() == other.folded())
        && emails.is_none_or(|(one, other)| one.folded() == other.folded())
}
