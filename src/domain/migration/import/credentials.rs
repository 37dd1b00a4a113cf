//! An update follows revocations: a credential that the source has replaced or removed stops working, unless it was changed here.
//!
//! That also holds for a skipped record, and for a user whom a directory manages by now.

use serde::{Deserialize, Serialize};

use super::baseline::{self, ImportedApps, fingerprint};
use super::marks::{self, UserMark};
use super::report::{Part, Reason};
use super::step::{Step, attempt, recoverable};
use super::{CarriedEmail, DetailedRecord, ImportedEndDates, ImportedUser, Lost, Plan, recognition};
use crate::credential::{self, Cause};
use crate::factor::{self, Factor, FactorKind};
use crate::federation::{FederationCommand, identity};
use crate::rows::tables;
use crate::user::{self, User};
use crate::{
    AccountId, Action, PasswordHash, Principal, Read, Rejection, UserId, directory, level, operator,
};

/// What the file of an update says about the credentials that a record lacks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Carried {
    pub password: NoPassword,
    /// Whether the record has all authenticator apps of the source.
    pub apps: bool,
    /// The same for identities.
    pub identities: bool,
    pub email: CarriedEmail,
}

/// Why a record has no password, or what its digest cannot show. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum NoPassword {
    #[default]
    Unstated,
    Absent,
    Unreadable,
    /// It is locked or temporary.
    Revoked,
    /// The record has one without a salt, and the node has found that it is not the stored one.
    Replaced,
    /// The same, but a sign-in has replaced the hash with which the node could compare it.
    Incomparable,
}

/// The stored hash, if it is that of the source and the digests show no change. Without a salt they never do.
pub fn find_hash_to_compare(
    rows: &dyn Read,
    account: AccountId,
    plan: &Plan,
    new: &ImportedUser,
) -> Result<Option<PasswordHash>, Rejection> {
    let Some((_, mark)) = recognition::find_mark(rows, account, plan, new)? else { return Ok(None) };
    if mark.is_matched
        || mark.digests.password != new.digests.password
        || !baseline::has_source_password(rows, account, &mark)?
    {
        return Ok(None);
    }
    Ok(user::find_password(rows, account, mark.user)?.map(|row| row.value.hash))
}

impl Step<'_> {
    pub(super) fn import_updated_user(
        &mut self,
        new: &ImportedUser,
        dates: Option<&ImportedEndDates>,
        carried: Carried,
        detailed: &DetailedRecord,
    ) -> Result<(), Rejection> {
        self.need_to_write_users()?;
        let updated_before = self.outcome.tally.updated;
        let unchanged_before = self.outcome.tally.unchanged;

        let is_changed = self.follow_credentials(new, carried, detailed.is_skipped)?;
        match dates {
            Some(dates) => self.import_dated_user(new, dates, detailed)?,
            None if detailed.is_skipped => self.restrict_user(new, detailed.unstated)?,
            None => self.import_user(new, detailed.unstated)?,
        }
        let loses_email = self.follow_email(new, carried.email)?;

        if is_changed || loses_email {
            self.outcome.tally.updated = updated_before + 1;
            self.outcome.tally.unchanged = unchanged_before;
        }
        Ok(())
    }

    /// Replaces the password of a user whom the update may change.
    pub(super) fn update_password(
        &mut self,
        mark: &mut UserMark,
        new: &ImportedUser,
        is_untouched: bool,
    ) -> Result<(), Rejection> {
        let Some(hash) = new.password.as_ref().filter(|_| new.digests.password != mark.digests.password)
        else {
            return Ok(());
        };

        let (rows, account) = (&*self.context.rows, self.context.account);
        let set_at = user::find_password(rows, account, mark.user)?.map(|row| row.value.set_at);
        let is_of_source = self.context.level >= level::IMPORT_REVOCATIONS
            && baseline::has_source_password(rows, account, mark)?;
        if !is_of_source && (set_at != mark.password_set_at || (set_at.is_none() && !is_untouched)) {
            self.report(new.login(), Reason::PasswordChangedHere);
            return Ok(());
        }

        user::replace_password(&mut self.context, mark.user, hash, 0)?;
        mark.password_set_at = Some(self.context.at);
        mark.digests.password = new.digests.password;
        self.follow_epoch(mark, is_untouched)?;
        self.record("user.set-password", mark.user, "import")
    }

    /// Returns whether the user has changed, as the functions below do.
    fn follow_credentials(
        &mut self,
        new: &ImportedUser,
        carried: Carried,
        is_skipped: bool,
    ) -> Result<bool, Rejection> {
        let found = self.find_own_mark(new)?.filter(|(_, mark)| self.plan.mode.updates && !mark.is_matched);
        let Some((key, mut mark)) = found else { return Ok(false) };
        let Some(user) = self.find_user(mark.user)? else { return Ok(false) };
        let is_untouched = user.epoch == mark.epoch;

        // Whoever could not reset the password must not learn whether a guess is right.
        if matches!(carried.password, NoPassword::Replaced) && self.may_change_credentials(user.id)? {
            mark.digests.password = 0;
            marks::save_user(&mut self.context, &key, &mark)?;
        }

        let mut is_changed = matches!(carried.password, NoPassword::Incomparable)
            && self.retake_password(&mut mark, new, is_untouched)?;
        is_changed |= self.follow_password(&user, &mut mark, new, carried.password, is_skipped)?;
        // Without the epoch, the next update would take the password for one that was cleared here.
        let owns_epoch = is_untouched || (is_changed && user.is_active());
        if carried.apps {
            is_changed |= self.follow_apps(&user, new, is_untouched)?;
        }
        if carried.identities {
            is_changed |= self.follow_identities(&user, new)?;
        }
        if (new.loses_factor || !new.apps.is_empty()) && self.may_change_credentials(user.id)? {
            is_changed |= self.require_mfa(user.id, new)?;
        }

        if is_changed {
            self.follow_epoch(&mut mark, owns_epoch)?;
            marks::save_user(&mut self.context, &key, &mark)?;
        }
        Ok(is_changed)
    }

    /// Takes a hash that may or may not be new, even from a skipped record: revoking would lock out an unchanged password.
    fn retake_password(
        &mut self,
        mark: &mut UserMark,
        new: &ImportedUser,
        is_untouched: bool,
    ) -> Result<bool, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        if !baseline::has_source_password(rows, account, mark)?
            || recoverable(directory::ldap::check_local_password(rows, account, mark.user))?.is_err()
        {
            return Ok(false);
        }
        if !self.may_change_credentials(mark.user)? {
            self.report(new.login(), Reason::Unfollowed(Lost::UnsaltedPassword));
            return Ok(false);
        }

        mark.digests.password = 0;
        self.update_password(mark, new, is_untouched)?;
        Ok(true)
    }

    /// Revokes an outdated password that [`Self::update_password`] will not replace.
    fn follow_password(
        &mut self,
        user: &User,
        mark: &mut UserMark,
        new: &ImportedUser,
        why_none: NoPassword,
        is_skipped: bool,
    ) -> Result<bool, Rejection> {
        let has_new = new.digests.password != 0;
        let is_outdated = match why_none {
            _ if has_new => new.digests.password != mark.digests.password,
            NoPassword::Unstated | NoPassword::Replaced | NoPassword::Incomparable => false,
            // The file has looked the same for a password that lazy migration has brought.
            NoPassword::Absent | NoPassword::Unreadable => mark.digests.password != 0,
            NoPassword::Revoked => true,
        };
        if !is_outdated || !baseline::has_source_password(self.context.rows, self.context.account, mark)? {
            return Ok(false);
        }
        if !self.may_change_credentials(user.id)? {
            self.report(new.login(), Reason::Unfollowed(Lost::Password));
            return Ok(false);
        }

        let is_updated = !is_skipped && !self.is_exempt(user.id)?;
        if has_new && is_updated {
            return Ok(false);
        }

        credential::revoke(&mut self.context, user.id, Cause::SourcePasswordRevoked)?;
        mark.password_set_at = None;
        mark.digests.password = 0;
        if is_updated && !new.is_disabled {
            self.offer_password(user, new)?;
        }
        self.report(new.login(), Reason::Followed(Lost::Password));
        self.record("user.update", user.id, "password")?;
        Ok(true)
    }

    fn follow_apps(
        &mut self,
        user: &User,
        new: &ImportedUser,
        is_untouched: bool,
    ) -> Result<bool, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let key = user.id.uuid().as_bytes();
        let factors = factor::list(rows, account, user.id)?;
        let known = baseline::list_apps(rows, account, user)?;
        let stated = new.apps.iter().map(|(_, secret)| fingerprint(secret)).collect::<Result<Vec<_>, _>>()?;

        let is_here = |id| factors.iter().any(|factor| factor.id == id);
        let (revoked, mut kept): (ImportedApps, ImportedApps) =
            known.iter().copied().partition(|(id, print)| is_here(*id) && !stated.contains(print));
        let has_new = stated.iter().any(|print| kept.iter().all(|(_, other)| other != print));
        if revoked.is_empty() && !has_new {
            return Ok(false);
        }

        // An app that was removed here must not come back.
        let may_add = if known.is_empty() {
            is_untouched && factors.is_empty() && !tables::TRUSTED_EMAIL.has(rows, account, key)
        } else {
            known.iter().all(|(id, _)| is_here(*id))
                && (tables::IMPORTED_APPS.has(rows, account, key) || !revoked.is_empty())
        };
        if !self.may_change_credentials(user.id)? {
            self.report(new.login(), Reason::Unfollowed(Lost::App));
            return Ok(false);
        }

        for (id, _) in &revoked {
            factor::revoke_imported(&mut self.context, user.id, *id)?;
            self.report(new.login(), Reason::Followed(Lost::App));
        }
        let is_added = self.add_apps(user.id, new, &factors, &mut kept, may_add)?;
        tables::IMPORTED_APPS.put(self.context.rows, account, key, &kept)?;

        let is_changed = is_added || !revoked.is_empty();
        if is_changed {
            self.record("user.update", user.id, "factors")?;
        }
        Ok(is_changed)
    }

    /// Enters the new apps of the record in `known`. `factors` are those before the update.
    fn add_apps(
        &mut self,
        user: UserId,
        new: &ImportedUser,
        factors: &[Factor],
        known: &mut ImportedApps,
        may_add: bool,
    ) -> Result<bool, Rejection> {
        let mut is_added = false;
        for (id, secret) in new.apps.iter().take(factor::MAX_TOTP) {
            let print = fingerprint(secret)?;
            if known.iter().any(|(_, other)| *other == print) {
                continue;
            }

            // A restore keeps the factors, but takes the baseline from the backup.
            let same = factors
                .iter()
                .find(|one| matches!(&one.kind, FactorKind::Totp(totp) if totp.secret == *secret));
            if let Some(same) = same {
                known.push((same.id, print));
            } else if may_add {
                let result =
                    attempt(&mut self.context, |context| factor::import_app(context, user, *id, secret))?;
                if self.or_report(new.login(), (Part::Factor, ""), result).is_some() {
                    known.push((*id, print));
                    is_added = true;
                }
            } else {
                self.leave_out(new, Part::Factor, "the user's factors may have been changed here");
                // One app that does not exist here keeps later updates from adding any.
                if known.len() <= factor::MAX_TOTP {
                    known.push((*id, print));
                }
            }
        }

        if is_added && factors.is_empty() {
            credential::revoke(&mut self.context, user, Cause::MfaTurnedOn)?;
        }
        Ok(is_added)
    }

    fn follow_identities(&mut self, user: &User, new: &ImportedUser) -> Result<bool, Rejection> {
        let account = self.context.account;
        let mut known = baseline::list_identities(self.context.rows, account, user)?;
        let count_before = known.len();

        for (identity, provider) in identity::of_user(self.context.rows, account, user.id)? {
            let is_imported = known.iter().any(|(_, id)| *id == identity.id);
            // By subject alone: a provider that was added since may have taken over the name in the file.
            if !is_imported || new.identities.iter().any(|(_, subject)| *subject == identity.subject) {
                continue;
            }

            let lost = Lost::Identity(provider.id.as_str().to_owned());
            let remove = FederationCommand::RemoveIdentity {
                user: user.id,
                provider: provider.id,
                identity: identity.id,
            };
            let is_applied = self.may_change_credentials(user.id)?;
            if self.follow(new.login(), lost, is_applied, &Action::Federation(remove))? {
                known.retain(|(_, id)| *id != identity.id);
            }
        }

        let is_changed = known.len() < count_before;
        if is_changed {
            tables::IMPORTED_IDENTITIES.put(self.context.rows, account, user.id.uuid().as_bytes(), &known)?;
        }
        Ok(is_changed)
    }

    /// Removing a factor can let somebody in, so it requires the same rights as setting a password.
    pub(super) fn may_change_credentials(&self, id: UserId) -> Result<bool, Rejection> {
        let principal = Principal::User(id);
        Ok(principal != self.author.principal
            && operator::rights(self.context.rows, self.context.account, &principal)?.is_none()
            && recoverable(self.me()?.take_over_user(id))?.is_ok())
    }
}
