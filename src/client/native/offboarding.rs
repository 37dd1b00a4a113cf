//! Offboarding: for each application, whether a leaver's access has ended, and by what.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::Deserialize;
use uuid::Uuid;

use super::{Answer, Call, Export, Pages, PrincipalView, Read, UserStatus, Users, Write};
use crate::{Error, wire};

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
    /// The applications that allowed the user, but where no sign-in or account is known.
    #[serde(default)]
    pub unopened: Vec<OffboardingItem>,
    /// Whether `complete` also waits for `unopened`.
    #[serde(default)]
    pub strict: bool,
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
    /// Why it is pending: `queued`, `paused`, `client_disabled`, `application_unavailable`, `unlinked`, `no_channel`, `held`,
    /// `no_match`, `active_not_shown`, `own_account` or `never_opened`.
    pub reason: Option<String>,
    /// What went wrong. It may quote the application.
    pub error: Option<String>,
    /// Who has ended it by hand.
    pub confirmed_by: Option<PrincipalView>,
    /// Their login at that time, if it is kept and the caller may read it.
    pub confirmed_by_login: Option<String>,
    /// For an ended item: `verified`, `told` (the application has only accepted the request) or `confirmed`.
    pub evidence: Option<String>,
    /// When it was verified.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub verified_at: Option<SystemTime>,
    /// Only if the application has several items: what this one is about, for people.
    pub covers: Option<String>,
    /// Whether no use is known: the application admitted the user before uses were recorded.
    #[serde(default)]
    pub assumed: bool,
}

impl Users {
    /// Shows whether a user's access has ended in each application. It works by ID for 90 days after a deletion.
    pub fn offboarding(&self, user: impl Display) -> Call<Answer<Offboarding>, Read> {
        self.0.get(self.0.below("users").name(user).word("offboarding"))
    }

    /// The same, but `complete` also waits for unopened applications. Check `strict`: nodes of 0.5.0 ignore this.
    pub fn strict_offboarding(&self, user: impl Display) -> Call<Answer<Offboarding>, Read> {
        self.0.get(self.0.below("users").name(user).word("offboarding").query("strict", Some("true")))
    }

    /// Starts to download an offboarding as CSV, with one row for each item.
    ///
    /// # Errors
    /// If no node responds, or the export is rejected.
    pub async fn export_offboarding(&self, user: &str) -> Result<Export, Error> {
        let target = self.0.below("users").name(user).word("offboarding");
        self.0.start_export(target.query("format", Some("csv"))).await
    }

    /// Lists the incomplete offboardings.
    pub fn incomplete_offboardings(&self) -> Pages<Offboarding> {
        Pages::new(&self.0, self.0.below("offboardings"))
    }

    /// Lists all who were disabled or deleted in a period, also if their offboarding is complete.
    pub fn offboardings_between(&self, since: SystemTime, until: SystemTime) -> Pages<Offboarding> {
        let target = self.0.below("offboardings").query("since", Some(wire::moment(since)));
        Pages::new(&self.0, target.query("until", Some(wire::moment(until))))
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
