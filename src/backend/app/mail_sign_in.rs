//! Sign-in with a code from a mail, without a password.
//!
//! # Why a wrong code and an unknown login give the same result
//! The user is not looked up before a mail is written, as with [links](super::links). The sealed sign-in contains the login
//! that was typed, and each wrong code is an entry in the log, even without a mail or a user. So neither the responses nor
//! their time show which users exist.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::links::{as_stored, label};
use super::sign_in::Opening;
use super::terms::Terms;
use super::tokens::Tokens;
use super::{App, Failure, Request};
use crate::auth::mail_link::LinkName;
use crate::auth::sealed_value;
use crate::domain::lockout::{RefusedSignIn, Why};
use crate::domain::mail::link::{CODE_LIFETIME, LinkCommand, Purpose};
use crate::domain::mail::{ItemId, outbox, sign_in};
use crate::domain::session::Proof;
use crate::domain::{AccountId, Principal, Rejection, Timestamp, UserId, user};
use crate::leader::Gate;

/// A sign-in that waits for its code.
#[derive(Serialize, Deserialize)]
struct Begun {
    login: String,
    /// The mail, if one was sent. Its code is valid only together with this value.
    mail: ItemId,
    asked_at: Timestamp,
}

impl App {
    /// Mails a code to the user with that login, if the user exists and has an address. Returns the sealed sign-in, which the
    /// client sends back with the code. The result does not show whether the user exists.
    ///
    /// # Errors
    /// [`Rejection::Misplaced`] if the account has not switched this on; [`Rejection::NoMail`]; [`Failure::Limited`] after too
    /// many requests from one source.
    pub async fn ask_mail_code(
        &self,
        account: AccountId,
        login: &str,
        language: Option<&str>,
        gate: Gate,
        request: &Request,
    ) -> Result<String, Failure> {
        self.ask_mail_code_again(account, (login, None), language, gate, request).await
    }

    /// The same with the `earlier` sign-in of the client. If the user has received too many emails for another one, the code
    /// of that sign-in stays valid: it is the newest that the user has.
    pub async fn ask_mail_code_again(
        &self,
        account: AccountId,
        (login, earlier): (&str, Option<&str>),
        language: Option<&str>,
        gate: Gate,
        request: &Request,
    ) -> Result<String, Failure> {
        self.admit(gate, None, request).await?;
        sign_in::must_be_offered(&self.rows_for(request).await?, account)?;

        let padding = self.start_padding();
        let login = as_stored(login);
        let others = user::other_spellings(&login);
        let command = LinkCommand::AskSignIn { login: login.clone(), others, language: label(language)? };
        let done = self.execute_anonymously(account, command, request).await?;
        // A mail is identified by the command that has written it.
        let mail = ItemId { revision: done.revision, number: 0 };
        let (key, purpose) = (self.sealing_key()?, sealed_value::Purpose::MailCode);
        let earlier =
            earlier.and_then(|flow| sealed_value::open::<Begun>(key, purpose, account.as_str(), flow).ok());
        let is_sent = outbox::find(&done.view, account, mail)?.is_some();
        let mail =
            earlier.filter(|earlier| !is_sent && earlier.login == login).map_or(mail, |earlier| earlier.mail);
        let begun = Begun { login, mail, asked_at: done.at };
        padding.await;

        Ok(sealed_value::seal(key, purpose, account.as_str(), &begun)?)
    }

    /// Signs in with the code from the mail.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] for a wrong code, and for every code after too many wrong ones;
    /// [`Rejection::Unauthenticated`] if the mail was requested too long ago; [`Failure::FactorNeeded`] only for a correct
    /// code.
    pub async fn sign_in_with_mail_code(
        &self,
        account: AccountId,
        flow: &str,
        code: &str,
        terms: &Terms,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let (key, purpose) = (self.sealing_key()?, sealed_value::Purpose::MailCode);
        let begun = sealed_value::open(key, purpose, account.as_str(), flow);
        let begun: Begun = begun.map_err(|_| Rejection::Unauthenticated)?;
        self.admit(terms.gate(), None, request).await?;
        let view = self.rows_for(request).await?;
        if begun.asked_at.plus(CODE_LIFETIME) <= self.now(&view) {
            return Err(Rejection::Unauthenticated.into());
        }
        let tokens = self.try_mail_code(&view, account, &begun, (code, terms), request).await;
        self.counts.tried(&tokens);
        tokens
    }

    async fn try_mail_code(
        &self,
        view: &View,
        account: AccountId,
        begun: &Begun,
        (code, terms): (&str, &Terms),
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let padding = self.start_padding();
        let (found, link) = (user::find_by_login(view, account, &begun.login)?, begun.mail);
        let user = found.unwrap_or(UserId::new(Uuid::nil()));
        let name = LinkName { purpose: Purpose::SignIn, user, link };
        // A wrong code is counted before the client learns that it is wrong.
        if !name.has_code(self.sealing_key()?, account, code) || found.is_none() {
            let why = if found.is_some() { Why::WrongMailCode(link) } else { Why::Unknown };
            let refused = RefusedSignIn::new(found, &begun.login, why);
            let failure = self.refuse(view, Some(account), refused, request).await;
            padding.await;
            return Err(failure);
        }
        // The log decides whether there is such a mail, and whether its code is still valid.
        let proof = Proof::MailCode { user, link, wants_more: terms.wants_more };
        let principal = Principal::User(user);
        let opening = Opening { principal, proof, terms, session: None };
        let opened = self.open_session(view, account, opening, request).await?;
        opened.ok_or_else(|| Rejection::BadCredentials.into())
    }
}
