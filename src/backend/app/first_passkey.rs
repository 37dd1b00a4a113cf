//! A new user chooses a passkey in place of a password, with an invitation or the link for a first password.
//!
//! # Why the passkey comes before the user
//! Whoever cancels the browser's dialog must not be left with a used link and no way to sign in. So one command uses the link and
//! stores the passkey.

use conclave_cluster::state::View;
use serde_json::Value;

use super::links::OpenLink;
use super::passkeys::PasskeyRequest;
use super::sign_in::Opening;
use super::terms::Terms;
use super::tokens::Tokens;
use super::{App, Done, Failure, Request};
use crate::auth::mail_link::LinkName;
use crate::auth::passkey::PasskeyUserHandle;
use crate::domain::factor::FirstPasskey;
use crate::domain::mail::link::{LinkCommand, Purpose};
use crate::domain::session::{Proof, UsedPasskey};
use crate::domain::sign_in::{Kind, allows};
use crate::domain::user::PasswordlessUser;
use crate::domain::{AccountId, Label, Principal, Rejection, UserId, UserName, level};

/// What the browser sends. Only an invitation uses the names.
pub struct NewPasskeyUser {
    pub name: Option<UserName>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub label: Label,
    pub flow: String,
    pub credential: Value,
}

/// A user who has just created her first passkey, and can sign in with that.
pub struct Joined {
    pub user: UserId,
    pub done: Done,
    used: UsedPasskey,
}

/// The step of the request that opens the session.
const SIGN_IN: u32 = 1;

impl App {
    pub fn offers_first_passkey(&self, view: &View, account: AccountId) -> Result<bool, Failure> {
        Ok(level::of(view)? >= level::FIRST_PASSKEYS
            && self.has_passkeys(view)
            && allows(view, account, Kind::Passkey)?)
    }

    /// The request to the browser of whoever has the link.
    ///
    /// # Errors
    /// [`Rejection::LinkExpired`], also for the link of a user who has had a way to sign in.
    pub async fn request_passkey_for_link(
        &self,
        account: AccountId,
        token: &str,
        request: &Request,
    ) -> Result<PasskeyRequest, Failure> {
        let name = LinkName::read(self.sealing_key()?, account, token).ok_or(Rejection::LinkExpired)?;
        let (user, login) = match self.open_link(account, token, request.deadline).await? {
            Some(OpenLink::NewPassword { login, is_first: true }) => (name.user, login),
            Some(OpenLink::Invitation { email, .. }) => {
                // With the same ID, a second attempt replaces the passkey of the first on the device.
                let keyed = request.clone().keyed(account.as_str(), "", token, "first passkey", b"");
                (UserId::new(self.draw_id(&keyed)?), email.to_string())
            }
            Some(_) | None => return Err(Rejection::LinkExpired.into()),
        };

        let owner = PasskeyUserHandle { account, user };
        self.registration_options(&self.cluster.view(), (owner, &scope_of(account, name)), &login, false)
    }

    /// Uses the link.
    ///
    /// # Errors
    /// [`Rejection::LinkExpired`]; [`Rejection::Invalid`] for a fault in the browser's response.
    pub async fn join_with_passkey(
        &self,
        account: AccountId,
        token: &str,
        new: NewPasskeyUser,
        request: &Request,
    ) -> Result<Joined, Failure> {
        let link_name = LinkName::read(self.sealing_key()?, account, token).ok_or(Rejection::LinkExpired)?;
        let NewPasskeyUser { name, first_name, last_name, label, flow, credential } = new;
        let view = self.rows_for(request).await?;
        let (user, factor, passkey) =
            self.verify_new_passkey(&view, &scope_of(account, link_name), &flow, &credential)?;

        // The request for a passkey requires the device to verify its user.
        let used = UsedPasskey {
            factor,
            counter: passkey.counter,
            is_backed_up: passkey.is_backed_up,
            is_verified: true,
        };
        let passkey = Box::new(FirstPasskey { factor, label, passkey });
        let command = if link_name.purpose == Purpose::Invitation {
            let user =
                PasswordlessUser { id: user, name, email: None, first_name, last_name, roles: Vec::new() };
            LinkCommand::AcceptWithPasskey { invitation: link_name.link, user, passkey }
        } else {
            LinkCommand::SetFirstPasskey { user, link: link_name.link, passkey }
        };
        Ok(Joined { user, done: self.execute_anonymously(account, command, request).await?, used })
    }

    /// `request` is that of [`App::join_with_passkey`], so that a form that is sent twice opens one session.
    pub async fn sign_in_joined(
        &self,
        account: AccountId,
        joined: &Joined,
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let proof = Proof::Passkey { user: joined.user, used: joined.used };
        let opening = Opening { principal: Principal::User(joined.user), proof, terms, session: None };
        self.open_named(&joined.done.view, account, opening, &request.step(SIGN_IN)).await
    }
}

/// The request names the user, so it must work with no other link.
fn scope_of(account: AccountId, name: LinkName) -> String {
    format!("{account}/{}", name.link)
}
