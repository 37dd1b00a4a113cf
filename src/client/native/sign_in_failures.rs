//! Why the sign-ins of a user have failed.

use std::fmt::Display;
use std::time::SystemTime;

use bytes::Bytes;
use reqwest::Method;
use serde::Deserialize;

use super::{Answer, Call, Read, Users};
use crate::call::success;
use crate::wire;

/// The recent failed sign-ins and denials of a user.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SignInFailures {
    /// What keeps the user from signing in now.
    #[serde(default)]
    pub obstacle: Option<SignInObstacle>,
    /// Older failures are not listed.
    #[serde(deserialize_with = "wire::time")]
    pub since: SystemTime,
    /// The newest first.
    pub failures: Vec<SignInFailure>,
}

/// What keeps a user from signing in.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SignInObstacle {
    /// A stable code, such as `disabled` or `locked`.
    pub cause: String,
    /// The cause as a sentence.
    pub message: String,
    /// When a lockout ends.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub until: Option<SystemTime>,
}

/// Attempts that have failed in the same way, from the same IP address.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SignInFailure {
    /// The time of the last attempt.
    #[serde(deserialize_with = "wire::time")]
    pub at: SystemTime,
    /// The time of the first attempt.
    #[serde(deserialize_with = "wire::time")]
    pub first_at: SystemTime,
    /// The number of attempts.
    pub count: u32,
    /// The name of the application; `None` if the sign-in itself has failed.
    #[serde(default)]
    pub application: Option<String>,
    /// Its client ID, for a caller with `iam:clients:read`.
    #[serde(default)]
    pub client_id: Option<String>,
    /// The IP address of the request.
    #[serde(default)]
    pub ip_address: Option<String>,
    /// A stable code, such as `not_allowed` or `wrong_password`.
    pub cause: String,
    /// The cause as a sentence.
    pub message: String,
    /// The event of its records in the audit log.
    pub event: String,
}

impl Users {
    /// Shows why the recent sign-ins of a user have failed, and what keeps the user out now.
    pub fn sign_in_failures(&self, user: impl Display) -> Call<Answer<SignInFailures>, Read> {
        self.0.get(self.0.below("users").name(user).word("sign-in-failures"))
    }

    /// The same failures as a CSV file.
    pub fn sign_in_failures_csv(&self, user: impl Display) -> Call<Bytes, Read> {
        let target = self.0.below("users").name(user).word("sign-in-failures").query("format", Some("csv"));
        Call::reading(&self.0.client, &self.0.proof, Method::GET, target, |raw| Ok(success(raw)?.body))
    }
}
