//! Sessions: list them and end them.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::Deserialize;
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Principal, Read, Write};
use crate::wire;

/// The sessions of an account.
#[derive(Clone, Debug)]
pub struct Sessions(pub(super) Account);

/// A session as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct SessionView {
    /// Its id, the `sid` of its access tokens.
    pub id: Uuid,
    /// The method of the sign-in.
    pub method: SignInMethod,
    /// The kind of its refresh tokens.
    pub refresh: SessionRefresh,
    /// When it was opened.
    #[serde(deserialize_with = "wire::time")]
    pub opened_at: SystemTime,
    /// When it was last refreshed.
    #[serde(deserialize_with = "wire::time")]
    pub used_at: SystemTime,
    /// When it expires.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
    /// Whether it is the session of the caller.
    pub is_current: bool,
}

/// The methods to sign in.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SignInMethod {
    /// A password.
    Password,
    /// A passkey.
    Passkey,
    /// A code in a mail.
    MailCode,
    /// An API key.
    ApiKey,
    /// A method of a later version.
    #[serde(other)]
    Unknown,
}

/// The kinds of refresh tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SessionRefresh {
    /// No refresh token: the session ends with its access token.
    None,
    /// One refresh token, valid until the session ends.
    Fixed,
    /// Each refresh token is valid once and returns the next one.
    Rotating,
    /// A kind of a later version.
    #[serde(other)]
    Unknown,
}

impl Sessions {
    /// Lists the live sessions of a principal.
    pub fn list(&self, principal: &Principal) -> Call<Answer<Page<SessionView>>, Read> {
        self.0.get(principal.below(&self.0).word("sessions"))
    }

    /// Ends all sessions of a principal. From the answer's revision on, no node accepts any of their tokens.
    pub fn end_all(&self, principal: &Principal) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, principal.below(&self.0).word("sessions"))
    }

    /// Ends a session.
    pub fn end(&self, session: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.0.below("sessions").name(session))
    }

    /// Ends the caller's own session. If the call is repeated, it is refused with 401, because the session has ended;
    /// [`crate::Session::sign_out`] treats this as success.
    pub fn end_own(&self) -> Call<Answer<()>, Write> {
        self.end("me")
    }
}
