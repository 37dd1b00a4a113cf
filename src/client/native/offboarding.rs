//! Offboarding: for each application, whether a leaver's access has ended, and by what.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::Deserialize;
use uuid::Uuid;

use super::{Answer, Call, Pages, PrincipalView, Read, UserStatus, Users, Write};
use crate::wire;

/// The access of a user to each application.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Offboarding {
    /// The user's ID.
    pub user: Uuid,
    /// The username, or else the email address. A deleted user has one only with `keep_deleted_logins`.
    pub login: Option<String>,
    /// The user's status.
    pub status: UserStatus,
    /// When the user was disabled or deleted. `None` for an active user, and for one who never had access.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub ended_at: Option<SystemTime>,
    /// Whether the user is disabled or deleted, and all items have ended.
    pub complete: bool,
    /// Until when an API that verifies access tokens offline may still accept one of the user's.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub offline_tokens_until: Option<SystemTime>,
    /// Ordered by client ID.
    pub items: Vec<OffboardingItem>,
}

/// One application, and one channel through which access ends there.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OffboardingItem {
    /// The client ID.
    pub client: String,
    /// The name of the application.
    pub name: String,
    /// `scim`, `backchannel_logout`, `conclave` (forward auth and LDAP), or `manual` if nothing reaches the application.
    pub by: String,
    /// `active` for an active user. Otherwise `pending`, `failed` or `ended`.
    pub state: String,
    /// When it ended or failed.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub at: Option<SystemTime>,
    /// Why it is pending: `queued`, `paused`, `client_disabled`, `application_unavailable`, `unlinked` or `no_channel`.
    pub reason: Option<String>,
    /// What went wrong. It may quote the application.
    pub error: Option<String>,
    /// Who has ended it by hand.
    pub confirmed_by: Option<PrincipalView>,
    /// Whether no use is known: the application admitted the user before uses were recorded.
    #[serde(default)]
    pub assumed: bool,
}

impl Users {
    /// Shows whether a user's access has ended in each application. It works by ID for 90 days after a deletion.
    pub fn offboarding(&self, user: impl Display) -> Call<Answer<Offboarding>, Read> {
        self.0.get(self.0.below("users").name(user).word("offboarding"))
    }

    /// Lists the incomplete offboardings.
    pub fn incomplete_offboardings(&self) -> Pages<Offboarding> {
        Pages::new(&self.0, self.0.below("offboardings"))
    }

    /// Records that the access of a disabled or deleted user to an application was ended by hand.
    pub fn confirm_offboarding(
        &self,
        user: impl Display,
        client: impl Display,
    ) -> Call<Answer<Offboarding>, Write> {
        let offboarding = self.0.below("users").name(user).word("offboarding");
        self.0.write(Method::POST, offboarding.name(client).word("confirm"))
    }
}
