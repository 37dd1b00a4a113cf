//! Calls for links in mails: forgotten passwords, confirmed addresses, invitations.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, Client, Pages, User, Users, Write};
use crate::call::success;
use crate::path::Target;
use crate::proof::Proof;
use crate::secret::Secret;
use crate::wire;

/// The invitations of an account.
#[derive(Clone, Debug)]
pub struct Invitations(pub(super) Account);

/// An invitation as the API shows it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Invitation {
    /// The id, for [`Invitations::withdraw`].
    pub id: String,
    /// The address that the link was sent to.
    pub email: String,
    /// The roles of the future user.
    pub roles: Vec<String>,
    /// The user who sent the invitation, as in the audit log; `None` if the person registered without one.
    pub by: Option<String>,
    /// When it was made.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// The expiry of its link.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// The people to invite, and their roles.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NewInvitations {
    /// At most 100 addresses. One text may contain several, so that users can paste a list.
    pub emails: Vec<String>,
    /// The roles of the invited users.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<String>,
    /// The language of the mails, such as `de`; by default that of the account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
}

/// The result of sending invitations.
#[derive(Clone, Debug, Deserialize)]
pub struct SentInvitations {
    /// One invitation for each address.
    pub items: Vec<SentInvitation>,
}

/// The result of sending invitations, with the addresses that got none.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct InvitationReport {
    /// The invitations that were sent.
    pub items: Vec<SentInvitation>,
    /// The addresses that got no invitation.
    #[serde(default)]
    pub skipped: Vec<SkippedAddress>,
}

/// An address that got no invitation.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SkippedAddress {
    /// The email address.
    pub email: String,
    /// Why it was skipped, such as `too_many_emails`.
    pub reason: String,
}

/// An invitation, with its link if no mail is sent.
#[derive(Clone, Debug, Deserialize)]
pub struct SentInvitation {
    /// The invitation.
    #[serde(flatten)]
    pub invitation: Invitation,
    /// The link to pass on, in a cluster without a mail server.
    pub link: Option<Secret<String>>,
}

/// A link by which a user chooses a new password.
#[derive(Clone, Debug, Deserialize)]
pub struct PasswordLink {
    /// The link. Give it only to the user.
    pub link: Secret<String>,
    /// The expiry of the link.
    #[serde(deserialize_with = "wire::time")]
    pub expires_at: SystemTime,
}

/// The data of a user who accepts an invitation.
#[derive(Clone, Debug, Serialize)]
pub struct NewPerson {
    /// The name to sign in with, beside the address of the invitation.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The first name, for display only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_name: Option<String>,
    /// The last name, for display only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_name: Option<String>,
    /// The password.
    #[serde(serialize_with = "wire::exposed")]
    pub password: Secret<String>,
}

impl NewPerson {
    /// A user who signs in only with the address.
    pub fn new(password: impl Into<String>) -> Self {
        Self { name: None, first_name: None, last_name: None, password: Secret::new(password.into()) }
    }
}

#[derive(Serialize)]
struct Acceptance<'p> {
    #[serde(serialize_with = "wire::exposed")]
    token: Secret<String>,
    #[serde(flatten)]
    person: &'p NewPerson,
}

#[derive(Serialize)]
struct PasswordReset {
    #[serde(serialize_with = "wire::exposed")]
    token: Secret<String>,
    #[serde(serialize_with = "wire::exposed")]
    password: Secret<String>,
}

#[derive(Serialize)]
struct Token {
    #[serde(serialize_with = "wire::exposed")]
    token: Secret<String>,
}

#[derive(Serialize)]
struct Code {
    #[serde(serialize_with = "wire::exposed")]
    code: Secret<String>,
}

impl Client {
    /// Mails a link for a new password to the root user with this e-mail address. The answer is the same if there is no
    /// such user.
    pub fn request_root_password_reset(&self, email: &str) -> Call<(), Write> {
        let (body, target) = (serde_json::json!({"email": email}), Target::new("/v1/password-reset"));
        let read = |raw| success(raw).map(drop);
        Call::writing(self, &Proof::Nobody, Method::POST, target, read).json(&body)
    }
}

impl Account {
    /// Mails a link for a new password to the user with this name or e-mail address. The answer is the same if there is
    /// no such user.
    pub fn request_password_reset(&self, login: &str) -> Call<(), Write> {
        let (body, target) = (serde_json::json!({"login": login}), self.below("password-reset"));
        let read = |raw| success(raw).map(drop);
        Call::writing(&self.client, &Proof::Nobody, Method::POST, target, read).json(&body)
    }

    /// Sets a new password. `token` is the parameter `t` of the link. Ends all sessions of the user, and does not open a new one.
    pub fn reset_password(
        &self,
        token: impl Into<Secret<String>>,
        new: impl Into<String>,
    ) -> Call<Answer<()>, Write> {
        let body = PasswordReset { token: token.into(), password: Secret::new(new.into()) };
        self.stranger().command(Method::POST, self.below("password-reset").word("complete")).json(&body)
    }

    /// Confirms an e-mail address, which the user has from now on. `token` is the parameter `t` of the link.
    pub fn confirm_email(&self, token: impl Into<Secret<String>>) -> Call<Answer<()>, Write> {
        let body = Token { token: token.into() };
        self.stranger().command(Method::POST, self.below("email").word("confirm")).json(&body)
    }

    /// Restores a user's earlier e-mail address. Ends all sessions of the user and invalidates the password: a link for
    /// a new one is mailed. `token` is the parameter `t` of the link.
    pub fn undo_email(&self, token: impl Into<Secret<String>>) -> Call<Answer<()>, Write> {
        let body = Token { token: token.into() };
        self.stranger().command(Method::POST, self.below("email").word("undo")).json(&body)
    }

    /// Creates the invited user. `token` is the parameter `t` of the link.
    pub fn accept_invitation(
        &self,
        token: impl Into<Secret<String>>,
        person: &NewPerson,
    ) -> Call<Answer<User>, Write> {
        let body = Acceptance { token: token.into(), person };
        self.stranger().write(Method::POST, self.below("invitations").word("accept")).json(&body)
    }
}

impl Users {
    /// Creates a link for a user with an e-mail address to choose a new password. No mail is sent.
    pub fn create_password_link(&self, user: impl Display) -> Call<Answer<PasswordLink>, Write> {
        self.0.write(Method::POST, self.0.below("users").name(user).word("password-link"))
    }

    /// Marks the user's current address as verified, without an email. It is rejected if the user has another address.
    pub fn verify_email(&self, user: impl Display, email: &str) -> Call<Answer<()>, Write> {
        let target = self.0.below("users").name(user).word("email").word("verify");
        self.0.command(Method::POST, target).json(&serde_json::json!({"email": email}))
    }

    /// Mails a link to an address, which replaces the user's address when the link is used. If it is the present
    /// address, the link confirms it.
    pub fn request_email(&self, user: impl Display, email: &str) -> Call<Answer<()>, Write> {
        let body = serde_json::json!({"email": email});
        self.0.command(Method::PUT, self.0.below("users").name(user).word("email")).json(&body)
    }

    /// Confirms the address of the caller, with the code in the mail.
    pub fn confirm_email(&self, code: impl Into<String>) -> Call<Answer<()>, Write> {
        let body = Code { code: Secret::new(code.into()) };
        self.0.command(Method::POST, self.0.below("email").word("confirm")).json(&body)
    }
}

impl Invitations {
    /// Invites people by mail.
    pub fn send(&self, new: &NewInvitations) -> Call<Answer<SentInvitations>, Write> {
        self.0.write(Method::POST, self.0.below("invitations")).json(new)
    }

    /// Like [`Invitations::send`], but also returns the addresses that were skipped.
    pub fn send_with_report(&self, new: &NewInvitations) -> Call<Answer<InvitationReport>, Write> {
        self.0.write(Method::POST, self.0.below("invitations")).json(new)
    }

    /// Lists the invitations that expired in the last 30 days, and those whose inviter can no longer assign their roles.
    pub fn expired(&self) -> Pages<Invitation> {
        Pages::new(&self.0, self.0.below("invitations").query("status", Some("expired")))
    }

    /// Lists the invitations that were not accepted yet.
    pub fn list(&self) -> Pages<Invitation> {
        Pages::new(&self.0, self.0.below("invitations"))
    }

    /// Withdraws an invitation: its link becomes invalid.
    pub fn withdraw(&self, id: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.0.below("invitations").name(id))
    }
}
