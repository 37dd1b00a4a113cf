//! Users whom the source has from an LDAP directory. [`crate::directory::imported`] links them.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::marks;
use super::report::{Part, Reason};
use super::step::{Step, recoverable};
use crate::authority::permission;
use crate::directory::{ExternalName, imported, ldap};
use crate::federation::provider;
use crate::user::{User, UserStatus};
use crate::{Action, Rejection, factor, level};

/// How the source protects the user of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryProtection {
    /// See [`super::ImportedUser::source_id`].
    pub user: String,
    /// The ID of the entry, or its login if the source knows only that.
    pub subject: ExternalName,
    pub has_mfa: bool,
    pub is_disabled: bool,
}

impl Step<'_> {
    pub(super) fn await_entry(&mut self, source_id: &str, entry: Option<Uuid>) -> Result<(), Rejection> {
        let Some(user) = self.find_created_user(source_id)? else { return Ok(()) };
        if imported::is_one(self.context.rows, self.context.account, user.id) {
            return Ok(());
        }

        let mut result = recoverable(self.me()?.need(permission::EVERYTHING))?;
        if result.is_ok() {
            result = recoverable(imported::record(&mut self.context, user.id, entry))?;
        }
        if self.or_report(&user.login(), (Part::Identity, "LDAP_ID"), result).is_some() {
            self.record("user.update", user.id, "directory_entry")?;
        }
        Ok(())
    }

    /// If a sync has given the entry another user, that one must not be easier to sign in as.
    pub(super) fn protect_synced_user(&mut self, stated: &EntryProtection) -> Result<(), Rejection> {
        self.need_to_write_users()?;
        let account = self.context.account;
        let own = self.find_created_user(&stated.user)?.map(|user| user.id);

        for row in provider::list(self.context.rows, account)? {
            let mut found = ldap::find_user(self.context.rows, account, row.value.uid, &stated.subject)?;
            if found.is_none() && self.context.level >= level::AWAITED_LOGINS {
                found = ldap::find_user_by_login(self.context.rows, account, row.value.uid, &stated.subject)?;
            }
            let Some(id) = found.filter(|id| Some(*id) != own) else { continue };
            let Some(user) = self.find_user(id)? else { continue };

            let needs_mfa =
                stated.has_mfa && !factor::is_on(self.context.rows, account, id, self.context.at)?;
            let must_disable = stated.is_disabled && user.is_active();
            self.report(&user.login(), Reason::SyncedFirst { is_weaker: needs_mfa || must_disable });
            if needs_mfa || must_disable {
                self.restrict_synced_user(&user, needs_mfa, must_disable)?;
            }
        }
        Ok(())
    }

    fn restrict_synced_user(
        &mut self,
        user: &User,
        needs_mfa: bool,
        must_disable: bool,
    ) -> Result<(), Rejection> {
        if !self.may_change_credentials(user.id)? {
            self.report(&user.login(), Reason::NotUpdated);
            return Ok(());
        }

        if needs_mfa && !factor::demand::applies_to(self.context.rows, self.context.account, user.id) {
            factor::demand::from_user(&mut self.context, user.id)?;
            self.record("user.update", user.id, "mfa_required")?;
        }
        if must_disable {
            let result =
                self.perform(&Action::SetUserStatus { user: user.id, status: UserStatus::Disabled })?;
            self.outcome.disabled += u64::from(result.is_ok());
            self.or_report(&user.login(), (Part::Update, ""), result);
        }
        Ok(())
    }

    fn find_created_user(&self, source_id: &str) -> Result<Option<User>, Rejection> {
        let key = marks::id_key(&self.plan.source, source_id);
        let mark = marks::find_user(self.context.rows, self.context.account, &key)?;
        mark.filter(|mark| !mark.is_matched).map_or(Ok(None), |mark| self.find_user(mark.user))
    }
}
