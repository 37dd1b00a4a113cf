//! The links in mails: for a new password, for the proof of an address, and for an invitation.
//!
//! # Why the user is not looked up before a mail is written
//! The client must not learn which users exist, not even from the response time. So the command carries the login that was
//! typed, and `apply` looks for the user: each request costs one entry in the log, whether the user exists or not.
//! `apply` still takes measurably longer if it writes an email, so the response time is also padded.

use std::iter;
use std::time::Duration;

use conclave_cluster::state::View;
use tokio::time::{Instant, Sleep, sleep};
use uuid::Uuid;

use super::accounts::Person;
use super::openid::IssuerUrls;
use super::passwords::{WantedPassword, names_of, password_policy};
use super::registration::closed_if_missing;
use super::{App, Caller, Done, Failure, Request};
use crate::auth::hasher::Checked;
use crate::auth::mail_link::LinkName;
use crate::auth::password::Password;
use crate::auth::policy::Breach;
use crate::domain::mail::link::{self, IssuedLink, LinkCommand, Purpose};
use crate::domain::mail::outbox::{self, Mail, MailState};
use crate::domain::mail::{self, ItemId, first_password, invitation};
use crate::domain::{
    AccountId, Action, Actor, Command, Email, Label, Noun, Principal, Rejection, Timestamp, UserId, UserName,
    account, hosted, is_invisible, user,
};
use crate::leader::Gate;
use crate::replica::Consistency;
use crate::secret::Secret;

/// What a link offers, for the page that it opens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OpenLink {
    /// To set a new password for the user with this login.
    NewPassword {
        login: String,
        /// The user has never had a way to sign in.
        is_first: bool,
    },
    /// To prove that this address belongs to the user.
    Address { email: Email },
    /// To give this address back to the user.
    Undo { email: Email },
    /// To create a user with this address.
    Invitation {
        email: Email,
        /// The person registers without an invitation.
        is_own: bool,
    },
    /// Nothing: the link is an invitation, but its address belongs to a user by now.
    AddressTaken,
}

/// What the holder of an expired link can request instead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExpiredLink {
    /// Another link for a new password, for the user with this login.
    NewPassword { login: String },
    /// Another link to the address of the user, after a sign-in.
    Address,
    /// A new registration, because the link is too old.
    Registration,
    /// Another invitation, from an administrator.
    Invitation,
}

/// A link that is not sent by mail: the user who requested it passes it on.
#[derive(Debug)]
pub struct ShownLink {
    pub address: Secret<String>,
    pub expires_at: Timestamp,
}

/// The data of a person who accepts an invitation. The address is that of the invitation.
#[derive(Clone, Debug)]
pub struct NewPerson {
    pub name: Option<UserName>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub password: WantedPassword,
}

/// The step of a request that records a wrong code.
const WRONG_CODE: u32 = 103;

/// Far longer than a write usually takes in one site, and too short for a person to notice.
const PADDED_RESPONSE_TIME: Duration = Duration::from_millis(50);

impl App {
    /// Starts a timer before work that depends on whether a user exists. Awaiting it afterwards hides how long that work took.
    pub(super) fn start_padding(&self) -> Sleep {
        // No padding could hide a wait for the holders of read leases, so these commands write only exempt tables.
        sleep(PADDED_RESPONSE_TIME + self.cluster.network_delay())
    }

    /// What a link offers now; `None` if the link was used, is too old, or was never sent.
    pub async fn open_link(
        &self,
        account: AccountId,
        token: &str,
        deadline: Instant,
    ) -> Result<Option<OpenLink>, Failure> {
        let Some(name) = LinkName::read(self.sealing_key()?, account, token) else { return Ok(None) };
        let LinkName { purpose, user, link } = name;
        let view = self.view(Consistency::Linearizable, deadline).await?;
        let now = self.now(&view);
        let issued = || link::find_valid(&view, account, user, purpose, link, now);
        Ok(match purpose {
            Purpose::NewPassword if issued()?.is_none() => None,
            Purpose::NewPassword => {
                let found = user::find(&view, account, user)?;
                let is_first = first_password::is_first_credential(&view, account, user, link)?;
                found.map(|row| OpenLink::NewPassword { login: row.value.login(), is_first })
            }
            Purpose::Address | Purpose::Support => {
                issued()?.map(|issued| OpenLink::Address { email: issued.email })
            }
            Purpose::Undo => issued()?.map(|issued| OpenLink::Undo { email: issued.email }),
            Purpose::SignIn => None,
            Purpose::Invitation => match invitation::find(&view, account, link, now)? {
                Some(found) if user::find_by_login(&view, account, found.email.as_str())?.is_some() => {
                    Some(OpenLink::AddressTaken)
                }
                found => {
                    found.map(|found| OpenLink::Invitation { is_own: found.by.is_none(), email: found.email })
                }
            },
        })
    }

    /// What the holder of an expired link can request instead; `None` if there is nothing, or if the link was never sent.
    pub fn expired_link(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<Option<ExpiredLink>, Failure> {
        let Some(name) = LinkName::read(self.sealing_key()?, account, token) else { return Ok(None) };
        Ok(match name.purpose {
            Purpose::NewPassword if mail::is_configured(view)? => {
                let found = user::find(view, account, name.user)?.map(|row| row.value);
                let found = found.filter(user::User::is_active);
                found.map(|user| ExpiredLink::NewPassword { login: user.login() })
            }
            Purpose::Address => Some(ExpiredLink::Address),
            Purpose::Invitation
                if invitation::expired::find(view, account, name.link, self.now(view))?.is_some() =>
            {
                Some(ExpiredLink::Invitation)
            }
            Purpose::Invitation => {
                let (sent, now) = (outbox::find(view, account, name.link)?, self.now(view));
                sent.is_none_or(|mail| mail.expires_at <= now).then_some(ExpiredLink::Registration)
            }
            Purpose::NewPassword | Purpose::Undo | Purpose::SignIn | Purpose::Support => None,
        })
    }

    /// Creates a link for a new password of an account's root user, on behalf of the operator of this machine: no user of the
    /// account may do this.
    ///
    /// # Errors
    /// [`Rejection::NotFound`] for an account without a root user; [`Rejection::NoMail`] if the cluster has no address.
    pub async fn create_root_link(&self, account: AccountId, request: &Request) -> Result<Done, Failure> {
        let view = self.rows_for(request).await?;
        let root = account::find(&view, account)?.and_then(|row| row.value.root());
        let user = root.ok_or(Rejection::NotFound(Noun::Account))?;
        let action = Action::Link(LinkCommand::CreatePasswordLink { user });
        self.execute_as_system_for(account, action, request).await
    }

    /// The link with that id, if it is not sent by mail.
    pub fn shown_link(
        &self,
        view: &View,
        account: AccountId,
        link: ItemId,
    ) -> Result<Option<ShownLink>, Failure> {
        let mail = outbox::find(view, account, link)?;
        let Some(mail) = mail.filter(|mail| matches!(mail.state, MailState::Shown { .. })) else {
            return Ok(None);
        };
        let (Some(name), Some(issuer)) = (name_in(&mail), self.openid_place(view, account)?) else {
            return Ok(None);
        };
        let address = self.address_of(view, &issuer, account, name)?;
        Ok(Some(ShownLink { address, expires_at: mail.expires_at }))
    }

    /// The URL of a link.
    pub(super) fn address_of(
        &self,
        view: &View,
        issuer: &IssuerUrls,
        account: AccountId,
        name: LinkName,
    ) -> Result<Secret<String>, Failure> {
        let token = name.text(self.sealing_key()?, account);
        let way_back = super::hosted::query(hosted::of_link(view, account, name.link)?.as_ref());
        Ok(Secret::new(format!("{}/link?t={}{way_back}", issuer.endpoints, token.expose())))
    }

    /// Mails a link for a new password to the user with that login, if the user exists and has an address. The result does not
    /// show whether this is so. Root users sign in with their address alone, without an account.
    ///
    /// # Errors
    /// [`Rejection::NoMail`]; [`Failure::Limited`] after too many requests from one source.
    pub async fn ask_new_password(
        &self,
        account: Option<AccountId>,
        login: &str,
        language: Option<&str>,
        gate: Gate,
        request: &Request,
    ) -> Result<(), Failure> {
        self.admit(gate, None, request).await?;
        let view = self.rows_for(request).await?;
        if !mail::is_configured(&view)? {
            return Err(Rejection::NoMail.into());
        }

        let padding = self.start_padding();
        let login = as_stored(login);
        let known = match (account, Email::parse(&login)) {
            (Some(account), _) => account::find(&view, account)?.map(|_| account),
            (None, Ok(email)) => account::find_by_root_email(&view, &email)?,
            (None, Err(_)) => None,
        };
        // An account that a client has invented must not start a queue.
        let known = known.unwrap_or(AccountId::CLUSTER);
        let others = user::other_spellings(&login);
        let command = LinkCommand::AskNewPassword { login, others, language: label(language)? };
        let outcome = self.execute_anonymously(known, command, request).await;
        padding.await;

        match outcome {
            Ok(_) | Err(Failure::Rejected(Rejection::NotFound(Noun::Account))) => Ok(()),
            Err(failure) => Err(failure),
        }
    }

    /// Sets a new password by a link, and ends all sessions of its user. Opens no session: the client must ask for a second
    /// factor next. Also returns the user.
    ///
    /// # Errors
    /// [`Rejection::LinkExpired`]; [`Failure::WeakPassword`], but only with a valid link.
    pub async fn set_password_by_link(
        &self,
        account: AccountId,
        token: &str,
        wanted: WantedPassword,
        request: &Request,
    ) -> Result<(UserId, Done), Failure> {
        let name = self.named_by(account, token, Purpose::NewPassword)?;
        let LinkName { user, link, .. } = name;
        let view = self.rows_for(request).await?;
        self.issued(&view, account, name)?;
        let found = user::find(&view, account, user)?.ok_or(Rejection::LinkExpired)?.value;
        let policy = password_policy(&view, account, wanted.of_surface)?;
        let of = Some((&view, account));
        let password = self.judged(of, &policy, &wanted.password, &names_of(&found), None).await?;
        // This check is the last, so that every wrong guess of an earlier password uses up the link.
        let last = policy.remembered();
        if self.was_used(&view, account, user, last, &wanted.password).await? {
            return Err(Failure::WeakPassword(vec![Breach::Reused(last)]));
        }
        let command = LinkCommand::SetPassword { user, link, password, history: last.saturating_sub(1) };
        Ok((user, self.execute_anonymously(account, command, request).await?))
    }

    /// Whether the link sets the first credential of its user. A request that is sent twice gets the same result.
    pub async fn is_first_credential(
        &self,
        account: AccountId,
        token: &str,
        request: &Request,
    ) -> Result<bool, Failure> {
        let Some(name) = LinkName::read(self.sealing_key()?, account, token) else { return Ok(false) };
        let view = self.rows_for(request).await?;
        Ok(first_password::is_first_credential(&view, account, name.user, name.link)?)
    }

    /// Whether a password is among the `last` passwords of its user.
    async fn was_used(
        &self,
        view: &View,
        account: AccountId,
        user: UserId,
        last: u8,
        password: &Password,
    ) -> Result<bool, Failure> {
        let Some(stored) = user::find_password(view, account, user)? else { return Ok(false) };
        let hashes = iter::once(&stored.value.hash).chain(&stored.value.previous);
        for hash in hashes.take(last.into()) {
            if let Checked::Right { .. } = self.verify_password(view, account, password, hash).await? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Mails a link to an address. When the link is used, the address becomes that of the user.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the address.
    pub async fn ask_address(
        &self,
        caller: &Caller,
        user: UserId,
        email: Email,
        language: Option<&str>,
        request: &Request,
    ) -> Result<Done, Failure> {
        // A missing user is reported before a missing mail server.
        if !Principal::User(user).exists(&self.rows_for(request).await?, caller.account())? {
            return Err(Rejection::NotFound(Noun::User).into());
        }
        let command = LinkCommand::AskAddress { user, email, language: label(language)? };
        self.execute(&caller.command(request, Vec::new(), Action::Link(command)), request).await
    }

    /// Uses a link from [`App::ask_address`], or the link to a support address.
    ///
    /// # Errors
    /// [`Rejection::LinkExpired`]; [`Rejection::EmailTaken`] if another user has the address by now.
    pub async fn confirm_address(
        &self,
        account: AccountId,
        token: &str,
        request: &Request,
    ) -> Result<Done, Failure> {
        let name = self.named_by(account, token, Purpose::Address);
        let name = name.or_else(|_| self.named_by(account, token, Purpose::Support))?;
        self.issued(&self.rows_for(request).await?, account, name)?;
        let command = if name.purpose == Purpose::Support {
            LinkCommand::ConfirmSupport { link: name.link }
        } else {
            LinkCommand::ConfirmAddress { user: name.user, link: name.link }
        };
        self.execute_anonymously(account, command, request).await
    }

    /// Like [`App::confirm_address`], with the code from the newest mail. The user must be signed in, because codes can be
    /// guessed.
    ///
    /// # Errors
    /// [`Failure::WrongCode`]; [`Rejection::LinkExpired`] if codes are not accepted any more.
    pub async fn confirm_address_by_code(
        &self,
        caller: &Caller,
        code: &str,
        request: &Request,
    ) -> Result<Done, Failure> {
        let account = caller.account();
        let Principal::User(user) = caller.principal() else {
            return Err(Rejection::Forbidden("a user".to_owned()).into());
        };
        caller.must_act_in_person()?;
        let view = self.rows_for(request).await?;
        let now = self.now(&view);
        let newest = link::newest(&view, account, user, Purpose::Address, now)?;
        let (link, _) = newest.filter(|(_, issued)| issued.takes_codes(now)).ok_or(Rejection::LinkExpired)?;
        let name = LinkName { purpose: Purpose::Address, user, link };
        if name.has_code(self.sealing_key()?, account, code) {
            let action = Action::Link(LinkCommand::ConfirmAddress { user, link });
            return self.execute(&caller.command(request, Vec::new(), action), request).await;
        }
        // A wrong code is counted before the client learns that it is wrong.
        let action = Action::Link(LinkCommand::RefuseCode { user, link });
        self.execute(&caller.command(request, Vec::new(), action), &request.attempt(WRONG_CODE)).await?;
        Err(Failure::WrongCode)
    }

    /// Gives a user back the address to which the link was sent, and ends all sessions and the password. That address also
    /// receives a link for a new password.
    ///
    /// # Errors
    /// As [`App::confirm_address`]; [`Rejection::NoMail`].
    pub async fn undo_address(
        &self,
        account: AccountId,
        token: &str,
        request: &Request,
    ) -> Result<(Email, Done), Failure> {
        let name = self.named_by(account, token, Purpose::Undo)?;
        let issued = self.issued(&self.rows_for(request).await?, account, name)?;
        let command = LinkCommand::UndoAddress { user: name.user, link: name.link };
        Ok((issued.email, self.execute_anonymously(account, command, request).await?))
    }

    /// Mails an invitation to a person who registers. The result does not show whether a user has that address.
    ///
    /// # Errors
    /// As [`App::register`]; [`Rejection::NoMail`]; [`Rejection::LimitReached`] after too many requests on one day.
    pub async fn ask_registration(
        &self,
        account: AccountId,
        email: Email,
        language: Option<&str>,
        gate: Gate,
        request: &Request,
    ) -> Result<(), Failure> {
        // A network has few registrations an hour: a double click or a reload must not use them up.
        if !self.was_decided(&self.cluster.view(), request) {
            self.must_take_registrations(account, gate, request).await?;
        }
        if !mail::is_configured(&self.rows_for(request).await?)? {
            return Err(Rejection::NoMail.into());
        }

        let padding = self.start_padding();
        let command = LinkCommand::AskRegistration { email, language: label(language)? };
        let outcome = self.execute_anonymously(account, command, request).await;
        padding.await;

        outcome.map(drop).map_err(closed_if_missing)
    }

    /// Creates the user who was invited or has registered.
    ///
    /// # Errors
    /// [`Rejection::LinkExpired`]; [`Failure::WeakPassword`] and the like, but only with a valid link.
    pub async fn accept_invitation(
        &self,
        account: AccountId,
        token: &str,
        person: NewPerson,
        request: &Request,
    ) -> Result<(UserId, Done), Failure> {
        let LinkName { link, .. } = self.named_by(account, token, Purpose::Invitation)?;
        let view = self.rows_for(request).await?;
        let found = invitation::find(&view, account, link, self.now(&view))?.ok_or(Rejection::LinkExpired)?;
        let NewPerson { name, first_name, last_name, password } = person;
        // The password policy must know the name that the user will have.
        let future_name = self.invited_name(&view, account, token)?.or_else(|| name.clone());
        let person = Person { name: future_name, email: Some(found.email), first_name, last_name, password };
        let id = UserId::new(self.draw_id(request)?);
        // The user gets the roles of the invitation.
        let user = self.new_user(account, id, person, Vec::new(), request).await?;
        let command =
            LinkCommand::AcceptInvitation { invitation: link, user: user::NewUser { name, ..user } };
        Ok((id, self.execute_anonymously(account, command, request).await?))
    }

    /// The username that the holder of a link will get from an invitation, if it has one that is still free.
    pub fn invited_name(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<Option<UserName>, Failure> {
        let Some(name) = LinkName::read(self.sealing_key()?, account, token) else { return Ok(None) };
        let now = self.now(view);
        let Some(own) = invitation::find(view, account, name.link, now)? else { return Ok(None) };
        // The link of a registration accepts the invitation to its address.
        let Some(sent) = invitation::find_sent_to(view, account, &own.email, now)? else { return Ok(None) };

        let profile = invitation::profile::of(view, account, sent.id)?;
        Ok(profile.free_name(view, account)?.cloned())
    }

    /// Reads the token of a link for that purpose.
    pub(super) fn named_by(
        &self,
        account: AccountId,
        token: &str,
        purpose: Purpose,
    ) -> Result<LinkName, Failure> {
        let name = LinkName::read(self.sealing_key()?, account, token);
        Ok(name.filter(|name| name.purpose == purpose).ok_or(Rejection::LinkExpired)?)
    }

    /// The link of that name, if it is still valid. A link that has expired according to these rows costs no entry in the log.
    fn issued(&self, view: &View, account: AccountId, name: LinkName) -> Result<IssuedLink, Failure> {
        let LinkName { purpose, user, link } = name;
        let issued = link::find_valid(view, account, user, purpose, link, self.now(view))?;
        Ok(issued.ok_or(Rejection::LinkExpired)?)
    }

    /// Executes a command without a session: the link is proof enough, or every client may do this.
    pub(super) async fn execute_anonymously(
        &self,
        account: AccountId,
        command: LinkCommand,
        request: &Request,
    ) -> Result<Done, Failure> {
        let (by, origin) = (Actor::Anonymous, request.origin.clone());
        let command = Command { account, by, origin, expect: Vec::new(), action: Action::Link(command) };
        self.execute(&command, request).await
    }
}

/// The name of the link in a mail, if the mail has one.
pub(super) fn name_in(mail: &Mail) -> Option<LinkName> {
    let user = mail.user.unwrap_or(UserId::new(Uuid::nil()));
    mail.content.purpose().map(|purpose| LinkName { purpose, user, link: mail.id })
}

/// A typed or pasted text without its invisible characters.
pub fn visible(typed: &str) -> String {
    let visible: String = typed.chars().filter(|c| !is_invisible(*c)).collect();
    visible.trim().to_owned()
}

/// A login in the spelling in which it is stored, because `apply` compares texts exactly. An invalid login becomes empty, so
/// that an unauthenticated client cannot write long entries.
pub(super) fn as_stored(login: &str) -> String {
    let login = visible(login);
    let email = Email::parse(&login).map(String::from);
    email.or_else(|_| UserName::stored(&login).map(String::from)).unwrap_or_default()
}

pub(super) fn label(language: Option<&str>) -> Result<Option<Label>, Rejection> {
    language.map(Label::parse).transpose()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_login_is_looked_for_in_the_spelling_that_addresses_share() {
        for (typed, stored) in [
            ("Ann@Example.com", "Ann@Example.com"),
            ("a@b\u{fc}cher.example", "a@xn--bcher-kva.example"),
            ("ann.lee", "ann.lee"),
            (" ann.lee\t", "ann.lee"),
            ("\u{feff} ann@example.com\u{a0}\n", "ann@example.com"),
            ("\u{202a}ann@\u{200b}example.com\u{202c}", "ann@example.com"),
            ("correct horse", ""),
            ("x".repeat(60_000).as_str(), ""),
        ] {
            assert_eq!(as_stored(typed), stored);
        }
    }
}
