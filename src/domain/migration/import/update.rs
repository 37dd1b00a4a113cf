//! Users of an import who exist already: from an earlier import, or with the same email address.
//!
//! An update writes only what differs from the last import, so changes that were made here stay.

use super::marks::{self, Key, UserMark};
use super::recognition::Doubt;
use super::report::{Part, Reason};
use super::step::{Step, attempt, recoverable};
use super::{Digests, EmailState, ImportedUser, Unstated};
use crate::access_request::eligibility::GuardWalk;
use crate::user::{self, User, UserChanges, UserCommand, UserStatus};
use crate::{
    Action, Label, Principal, Rejection, Reply, Timestamp, UserId, address, audit, directory, effective,
    factor, mail, openid, operator, password_source, role,
};

impl Step<'_> {
    /// A user whom an earlier import has brought.
    pub(super) fn revisit(
        &mut self,
        key: &Key,
        mark: &UserMark,
        new: &ImportedUser,
        unstated: Unstated,
    ) -> Result<(), Rejection> {
        match self.doubt_identity(mark, new)? {
            Some(Doubt::AnotherPerson) => {
                self.report(new.login(), Reason::IdReused);
                return Ok(());
            }
            Some(Doubt::OtherLogins) => self.report(new.login(), Reason::LoginDiffers),
            None => {}
        }

        let mut after = mark.clone();
        let gets_mfa = match recoverable(user::existing(self.context.rows, self.context.account, mark.user))?
        {
            Err(_) => {
                self.report(new.login(), Reason::DeletedHere);
                false
            }
            Ok(user) if self.plan.mode.updates && !mark.is_matched => {
                self.update(&user, &mut after, &with_last_values(new, mark, unstated), unstated)?
            }
            Ok(_) => false,
        };
        if after == *mark && !gets_mfa {
            self.outcome.tally.unchanged += 1;
            return Ok(());
        }
        self.outcome.tally.updated += 1;
        marks::save_user(&mut self.context, key, &after)
    }

    /// A new user whose email address `holder` has.
    pub(super) fn match_user(
        &mut self,
        key: &Key,
        holder: UserId,
        new: &ImportedUser,
    ) -> Result<(), Rejection> {
        let user = user::existing(self.context.rows, self.context.account, holder)?;
        if !self.plan.mode.matches_email {
            self.report(new.login(), Reason::EmailTaken);
            return Ok(());
        }
        if !self.may_match(&user, new)? {
            self.report(new.login(), Reason::NotMatched);
            return Ok(());
        }
        let mut mark = UserMark {
            user: holder,
            is_matched: true,
            epoch: user.epoch,
            password_set_at: None,
            is_disabled: false,
            is_verified: false,
            digests: new.digests,
            groups: Vec::new(),
            roles: Vec::new(),
        };
        let is_changed = self.add_memberships(&mut mark, new)?;
        *if is_changed { &mut self.outcome.tally.updated } else { &mut self.outcome.tally.unchanged } += 1;
        marks::save_user(&mut self.context, key, &mark)
    }

    /// A stranger may have registered a claimed address, or may have it as a name.
    fn may_match(&self, user: &User, new: &ImportedUser) -> Result<bool, Rejection> {
        let (rows, account, principal) =
            (&*self.context.rows, self.context.account, Principal::User(user.id));
        for name in effective::roles_of(rows, account, &principal)? {
            if role::is_administrative(rows, account, &name)? {
                return Ok(false);
            }
        }
        Ok(!user.is_root
            && !GuardWalk::new(rows, account).reaches_administration(&principal)?
            && address::is_same(self.context.level, user.email.as_ref(), new.email.as_ref())
            && !openid::email::is_claimed(rows, account, user)?
            && operator::rights(rows, account, &principal)?.is_none())
    }

    /// Returns whether MFA is newly required of the user. The mark shows all other changes.
    fn update(
        &mut self,
        user: &User,
        mark: &mut UserMark,
        new: &ImportedUser,
        unstated: Unstated,
    ) -> Result<bool, Rejection> {
        if self.is_exempt(user.id)? {
            // The directory does not learn the source's NameIDs, whom it has disabled, or which roles it has removed.
            if self.context.level >= crate::level::DIRECTORY_IMPORTS
                && self.may_change_credentials(user.id)?
            {
                self.keep_name_ids(user.id, new)?;
                if directory::imported::is_one(self.context.rows, self.context.account, user.id) {
                    self.end_access(user, mark, new, unstated)?;
                }
            }
            self.report(new.login(), Reason::NotUpdated);
            return Ok(false);
        }
        let allowed = recoverable(self.me()?.take_over_user(user.id))?;
        if self.or_report(new.login(), (Part::Update, ""), allowed).is_none() {
            // Ending access requires fewer rights.
            if self.has_details() {
                self.end_access(user, mark, new, unstated)?;
            }
            return Ok(false);
        }

        // Each part is attempted by itself, so that a rejected one does not keep a leaver active.
        let is_untouched = user.epoch == mark.epoch;
        self.update_profile(user, mark, new)?;
        self.update_password(mark, new, is_untouched)?;
        self.update_status(user, mark, new.login(), new.is_disabled, is_untouched)?;
        if new.digests.attributes != mark.digests.attributes {
            let attributes = new.attributes.clone().unwrap_or_default();
            let result =
                self.perform(&Action::User(UserCommand::SetAttributes { user: user.id, attributes }))?;
            if self.or_report(new.login(), (Part::Attributes, ""), result).is_some() {
                mark.digests.attributes = new.digests.attributes;
            }
        }
        // Also if nothing has changed: an earlier release has kept none.
        self.keep_name_ids(user.id, new)?;
        self.update_memberships(mark, new, unstated)?;
        self.require_mfa(user.id, new)
    }

    /// Whether updates leave this user alone.
    pub(super) fn is_exempt(&self, id: UserId) -> Result<bool, Rejection> {
        let (rows, account, principal) = (&*self.context.rows, self.context.account, Principal::User(id));
        Ok(principal == self.author.principal
            || operator::rights(rows, account, &principal)?.is_some()
            || directory::of_user(rows, account, id)?.is_some())
    }

    /// A user who has turned MFA on at the source must not be left without it here. Returns whether the requirement is new.
    pub(super) fn require_mfa(&mut self, id: UserId, new: &ImportedUser) -> Result<bool, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        if (!new.loses_factor && new.apps.is_empty())
            || factor::demand::applies_to(rows, account, id)
            || factor::is_on(rows, account, id, self.context.at)?
        {
            return Ok(false);
        }
        if !new.apps.is_empty() && self.context.level < crate::level::IMPORT_REVOCATIONS {
            self.leave_out(
                new,
                Part::Factor,
                "an update adds none, so the user must add one at the next sign-in",
            );
        }
        factor::demand::from_user(&mut self.context, id)?;
        self.record("user.update", id, "mfa_required")?;
        Ok(true)
    }

    /// Whether the file moves an address that was never verified at the source, but is here. A stranger may have registered it
    /// there, and would take the user from the owner of the mailbox.
    fn takes_from_owner(&self, user: &User, mark: &UserMark, new: &ImportedUser) -> Result<bool, Rejection> {
        let is_moved = new.email.is_some()
            && new.digests.email != mark.digests.email
            && !address::is_same(self.context.level, user.email.as_ref(), new.email.as_ref());
        let is_chosen_by_user = new.email_state != EmailState::Entered && !self.plan.mode.trusts_emails;
        Ok(is_moved && is_chosen_by_user && !mark.is_verified && self.has_proven_owner(user)?)
    }

    pub(super) fn leave_out(&mut self, new: &ImportedUser, part: Part, why: &str) {
        let rejection = Rejection::Misplaced(why.to_owned());
        self.report(new.login(), Reason::Rejected { part, name: String::new(), rejection });
    }

    /// Removes no login: see [`Self::follow_email`].
    fn update_profile(
        &mut self,
        before: &User,
        mark: &mut UserMark,
        new: &ImportedUser,
    ) -> Result<(), Rejection> {
        let (was, is, none) = (mark.digests, new.digests, Label::parse("")?);
        if self.takes_from_owner(before, mark, new)? {
            let why = "the old email address was verified here but never at the source, so the new one may be another person's";
            self.leave_out(new, Part::Update, why);
            return Ok(());
        }
        // The old login may be another person's at the source by now.
        if (is.name, is.email) != (was.name, was.email)
            && password_source::is_waiting(self.context.rows, self.context.account, before.id)
        {
            self.await_password(before.id, new)?;
        }
        // An earlier release has left such a name out, so applications know the user by the address.
        let stays_unnamed = was.name == 0 && new.name.as_ref().is_some_and(|name| !name.is_ascii());
        if stays_unnamed {
            self.leave_out(new, Part::Update, "adding the username would change `preferred_username`");
        }
        let label = |value: &Option<Label>| value.clone().unwrap_or_else(|| none.clone());
        let changes = UserChanges {
            name: new.name.clone().filter(|_| is.name != was.name && !stays_unnamed),
            email: new.email.clone().filter(|_| is.email != was.email),
            first_name: (is.first_name != was.first_name).then(|| label(&new.first_name)),
            last_name: (is.last_name != was.last_name).then(|| label(&new.last_name)),
        };
        let result = attempt(&mut self.context, |context| user::change(context, before, &changes))?;
        if self.or_report(new.login(), (Part::Update, ""), result).is_none() {
            return Ok(());
        }
        mark.digests = Digests { password: was.password, attributes: was.attributes, ..is };
        // A later file must still find that the address was imported.
        if is.email == 0 && before.email.is_some() && self.context.level >= crate::level::IMPORT_REVOCATIONS {
            mark.digests.email = was.email;
        }
        let user = user::existing(self.context.rows, self.context.account, before.id)?;
        let is_same =
            |other: &Option<_>| address::is_same(self.context.level, user.email.as_ref(), other.as_ref());
        let (is_moved, is_of_source) = (!is_same(&before.email), is_same(&new.email));
        let is_verified = new.email_state == EmailState::Verified;
        let gets_verified = is_of_source && is_verified && !mark.is_verified;
        if is_moved {
            mail::address_assigned(&mut self.context, user.id)?;
        }
        if is_moved || gets_verified {
            self.set_email_state(&user, new.email_state)?;
            mark.is_verified = is_verified;
        }
        let fields = [
            ("email", user.email != before.email),
            ("email_verified", gets_verified),
            ("first_name", user.first_name != before.first_name),
            ("last_name", user.last_name != before.last_name),
            ("name", user.name != before.name),
        ];
        let fields: Vec<&str> =
            fields.into_iter().filter_map(|(name, differs)| differs.then_some(name)).collect();
        if fields.is_empty() { Ok(()) } else { self.record("user.update", user.id, &fields.join(", ")) }
    }

    pub(super) fn update_status(
        &mut self,
        user: &User,
        mark: &mut UserMark,
        login: &str,
        is_disabled: bool,
        is_untouched: bool,
    ) -> Result<(), Rejection> {
        if is_disabled == mark.is_disabled {
            return Ok(());
        }
        let is_leaving = user::deletion::find(self.context.rows, self.context.account, user.id)?.is_some();
        let is_disabled_here = !user.is_active() && (!is_untouched || is_leaving);
        let has_expired =
            crate::end_date::has_passed(self.context.rows, self.context.account, user.id, self.context.at)?;
        if !is_disabled && (is_disabled_here || has_expired) {
            self.report(login, Reason::DisabledHere);
            return Ok(());
        }
        if marks::arrived_at(self.context.rows, self.context.account, user.id)?.is_none() {
            marks::set_arrival(&mut self.context, user.id, user.created_at)?;
        }
        let status = if is_disabled { UserStatus::Disabled } else { UserStatus::Active };
        let result = self.perform(&Action::SetUserStatus { user: user.id, status })?;
        let Some(reply) = self.or_report(login, (Part::Update, ""), result) else { return Ok(()) };
        mark.is_disabled = is_disabled;
        self.outcome.disabled += u64::from(is_disabled && user.is_active());
        if !is_untouched {
            // The next epoch no longer shows that a password may have been cleared here. No password has this time.
            mark.password_set_at = mark.password_set_at.or(Some(Timestamp(0)));
        }
        // Only who disables a user may enable it again.
        self.follow_epoch(mark, is_untouched || reply != Reply::Changed(false))
    }

    /// Takes the present epoch as the import's own.
    pub(super) fn follow_epoch(&self, mark: &mut UserMark, is_own: bool) -> Result<(), Rejection> {
        if is_own {
            mark.epoch = user::existing(self.context.rows, self.context.account, mark.user)?.epoch;
        }
        Ok(())
    }

    pub(super) fn record(&mut self, name: &str, user: UserId, detail: &str) -> Result<(), Rejection> {
        audit::append_beside(&mut self.context, name, Principal::User(user).to_string(), detail)
    }
}

/// The user with the values of the last import for what the file does not state, so that an update sees no change there.
fn with_last_values(new: &ImportedUser, mark: &UserMark, unstated: Unstated) -> ImportedUser {
    let mut new = new.clone();
    if unstated.first_name {
        new.digests.first_name = mark.digests.first_name;
    }
    if unstated.last_name {
        new.digests.last_name = mark.digests.last_name;
    }
    if unstated.attributes {
        new.digests.attributes = mark.digests.attributes;
    }
    if unstated.status {
        new.is_disabled = mark.is_disabled;
    }
    new
}
