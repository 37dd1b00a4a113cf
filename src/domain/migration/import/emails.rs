//! An email address can reset the password. So an imported one is removed when the source no longer has it, even if the update
//! cannot assign a new one.

use serde::{Deserialize, Serialize};

use super::baseline::fingerprint;
use super::marks::{self, Key};
use super::report::Reason;
use super::step::Step;
use super::{ImportedUser, Lost, Plan, recognition};
use crate::user::{self, User};
use crate::{AccountId, Email, Read, Rejection, UserId, directory, mail, openid};

/// What the file of an update says about a user's address. New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum CarriedEmail {
    #[default]
    Unstated,
    /// A keyed digest of the field, which may be empty or invalid. Only the node can compare it.
    Stated(u32),
    /// The node has found that the address with this fingerprint was imported, and is not the stated one.
    Outdated(u64),
}

impl CarriedEmail {
    /// `digest` is the function behind [`super::Digests`].
    pub fn of_field(text: &str, digest: impl Fn(&str) -> u32) -> Self {
        let folded = Email::parse(text).map_or_else(|_| text.to_lowercase(), |email| email.folded());
        Self::Stated(digest(&folded))
    }

    /// Turns into [`Self::Outdated`] if that applies. Not for `apply`.
    pub fn compare(
        self,
        rows: &dyn Read,
        account: AccountId,
        plan: &Plan,
        new: &ImportedUser,
        digest: impl Fn(&str) -> u32,
    ) -> Result<Self, Rejection> {
        if self == Self::Unstated {
            return Ok(self);
        }

        let found = recognition::find_mark(rows, account, plan, new)?;
        let Some((_, mark)) = found.filter(|(_, mark)| mark.digests.email != new.digests.email) else {
            return Ok(self);
        };
        let Some(here) = user::find(rows, account, mark.user)?.and_then(|row| row.value.email) else {
            return Ok(self);
        };

        let is_imported = [digest(here.as_str()), digest(&here.folded())].contains(&mark.digests.email);
        let is_outdated = is_imported && self != Self::of_field(here.as_str(), digest);
        Ok(if is_outdated { Self::Outdated(fingerprint(&here)?) } else { self })
    }
}

impl Step<'_> {
    /// Call this after the record is applied, which may replace the address. Returns whether it is removed.
    pub(super) fn follow_email(
        &mut self,
        new: &ImportedUser,
        carried: CarriedEmail,
    ) -> Result<bool, Rejection> {
        let CarriedEmail::Outdated(outdated) = carried else { return Ok(false) };
        let found = self.find_own_mark(new)?.filter(|(_, mark)| self.plan.mode.updates && !mark.is_matched);
        let Some((key, mut mark)) = found else { return Ok(false) };
        let Some(user) = self.find_user(mark.user)? else { return Ok(false) };
        let Some(email) = &user.email else { return Ok(false) };

        // A directory assigns the addresses of its users.
        let account = self.context.account;
        if fingerprint(email)? != outdated
            || directory::of_user(self.context.rows, account, user.id)?.is_some()
        {
            return Ok(false);
        }
        if user.is_root || !self.may_change_credentials(user.id)? {
            self.report(new.login(), Reason::Unfollowed(Lost::Email));
            return Ok(false);
        }

        if !mark.is_verified && self.has_proven_owner(&user)? {
            let owner = self.owner_key(user.id);
            marks::set(&mut self.context, &owner)?;
        }
        mail::invitation::end_all(&mut self.context, Some(email))?;
        user::revoke_address(&mut self.context, user.id)?;
        mark.digests.email = 0;
        marks::save_user(&mut self.context, &key, &mark)?;

        let lost = if user.name.is_some() { Lost::Email } else { Lost::OnlyLogin(user.id) };
        self.report(email.as_str(), Reason::Followed(lost));
        self.record("user.update", user.id, if user.name.is_some() { "email" } else { "email, name" })?;
        Ok(true)
    }

    /// Whether the address is proven, or was when an update removed it. Otherwise a second update could assign a stranger's.
    pub(super) fn has_proven_owner(&self, user: &User) -> Result<bool, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let was_proven = user.email.is_none() && marks::has(rows, account, &self.owner_key(user.id));
        Ok(was_proven || openid::email::is_proven(rows, account, user)?)
    }

    fn owner_key(&self, user: UserId) -> Key {
        marks::key(&self.plan.source, "owner", user.uuid().as_bytes())
    }
}
