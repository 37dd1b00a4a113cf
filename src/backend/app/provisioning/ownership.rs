//! Decides whether an account in the application is a user's.
//!
//! # Why it does not matter which search has found the account
//! The account is compared with the user's present values, in the rows that also say who has set them. So neither an old name, nor one
//! that has changed during the request, gains the trust of another.

use conclave_cluster::state::View;
use conclave_scim::outbound::{Field, RemoteUser, User};

use super::resource::dialect_of;
use super::target::Target;
use crate::app::Failure;
use crate::domain::openid::mapping::Source;
use crate::domain::user::{self, UserStatus};
use crate::domain::{UserId, provisioning};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ownership {
    /// Conclave has created it for the user.
    Created,
    Trusted,
    /// It needs a confirmation.
    Doubtful,
    /// At most its username is the user's, which anybody may have chosen.
    Unproven,
}

impl Target {
    pub(super) fn judge_account(
        &self,
        rows: &View,
        user: UserId,
        found: &RemoteUser,
    ) -> Result<Ownership, Failure> {
        let id = user.to_string();
        if found.external_id().is_some_and(|shown| shown.eq_ignore_ascii_case(&id)) {
            let is_own_id = provisioning::is_match_trusted(rows, self.account, user, &Source::Id)?;
            return Ok(if is_own_id { Ownership::Created } else { Ownership::Doubtful });
        }
        let Some(present) = self.find_present_values(rows, user)? else { return Ok(Ownership::Doubtful) };

        let has_email = present.value(&Field::EMAIL).is_some_and(|email| found.has_email(email));
        let (key, has_key) = if dialect_of(self.settings.profile).matches_by_email() {
            (Field::EMAIL, has_email)
        } else {
            (Field::USER_NAME, found.has_user_name(present.user_name()))
        };
        if !self.template.may_link(rows, user, &present, found)? {
            return Ok(Ownership::Unproven);
        }

        // People can add further addresses to their own accounts there.
        let is_only_identifier = has_email && found.emails().len() == 1 && !found.has_other_external_id(&id);
        let is_trusted = (has_key && self.template.trusts_field(rows, user, &key)?)
            || (is_only_identifier && self.template.trusts_field(rows, user, &Field::EMAIL)?);
        Ok(if is_trusted { Ownership::Trusted } else { Ownership::Doubtful })
    }

    /// `None` for a user who no longer exists.
    pub(super) fn find_present_values(&self, rows: &View, user: UserId) -> Result<Option<User>, Failure> {
        let found = user::find(rows, self.account, user)?;
        let exists = found.is_some_and(|row| row.value.status != UserStatus::Deleted);
        exists.then(|| self.template.partial_user(rows, user)).transpose()
    }
}
