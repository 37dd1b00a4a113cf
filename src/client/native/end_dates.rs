//! End dates of users and of group memberships.
//!
//! A cluster that does not know end dates rejects each of these writes, so none of them grants access for ever.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::onboarding::UserBody;
use super::{
    Answer, Call, Changed, Group, Groups, NewUser, Page, Pages, PasswordlessUser, Principal, PrincipalView,
    Read, User, UserExtras, Users, Write,
};
use crate::wire;

/// A user, a group's member or a member's group, with its end date.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Expiring<T> {
    /// The user, member or group.
    #[serde(flatten)]
    pub item: T,
    /// When the user is disabled, or the direct membership ends.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
}

#[derive(Serialize)]
struct ExpiringUserBody<'b, U> {
    #[serde(flatten)]
    user: UserBody<'b, U>,
    #[serde(serialize_with = "wire::write_time")]
    expires_at: SystemTime,
}

impl Users {
    /// Creates a user with a password, who is disabled at a time.
    pub fn create_until(
        &self,
        user: &NewUser,
        extras: &UserExtras,
        expires_at: SystemTime,
    ) -> Call<Answer<Expiring<User>>, Write> {
        let user = UserBody { user, extras, passwordless: false };
        self.0.write(Method::POST, self.0.below("users")).json(&ExpiringUserBody { user, expires_at })
    }

    /// Creates a user without a password, who is disabled at a time.
    pub fn create_passwordless_until(
        &self,
        user: &PasswordlessUser,
        extras: &UserExtras,
        expires_at: SystemTime,
    ) -> Call<Answer<Expiring<User>>, Write> {
        let user = UserBody { user, extras, passwordless: true };
        self.0.write(Method::POST, self.0.below("users")).json(&ExpiringUserBody { user, expires_at })
    }

    /// Shows a user with their end date. A date that has passed stays until the user is enabled.
    pub fn get_with_end_date(&self, user: impl Display) -> Call<Answer<Expiring<User>>, Read> {
        self.0.get(self.0.below("users").name(user))
    }

    /// Lists the users with their end dates.
    pub fn list_with_end_dates(&self) -> Pages<Expiring<User>> {
        Pages::new(&self.0, self.0.below("users"))
    }

    /// Sets the time at which a user is disabled, or removes it.
    pub fn set_end_date(
        &self,
        user: impl Display,
        expires_at: Option<SystemTime>,
    ) -> Call<Answer<Expiring<User>>, Write> {
        let body = json!({"expires_at": expires_at.map(wire::moment)});
        self.0.write(Method::PATCH, self.0.below("users").name(user)).json(&body)
    }
}

impl Groups {
    /// Adds a principal to a group until a time, or changes the end date of a member. `None` removes the date, whereas
    /// [`Groups::add`] keeps it.
    pub fn add_until(
        &self,
        group: impl Display,
        member: &Principal,
        expires_at: Option<SystemTime>,
    ) -> Call<Answer<Changed>, Write> {
        let body = json!({"member": member, "expires_at": expires_at.map(wire::moment)});
        self.0.write(Method::POST, self.one(group).word("members")).json(&body)
    }

    /// Lists the members of a group with their end dates.
    pub fn members_with_end_dates(&self, group: impl Display) -> Pages<Expiring<PrincipalView>> {
        Pages::new(&self.0, self.one(group).word("members"))
    }

    /// Lists the groups of which a principal is a direct member, with the end date of each membership.
    pub fn of_with_end_dates(&self, principal: &Principal) -> Call<Answer<Page<Expiring<Group>>>, Read> {
        self.0.get(principal.below(&self.0).word("groups"))
    }
}
