//! Lists why a user's recent sign-ins have failed, in every protocol.
//!
//! A help desk may read this for the users whose password it may set. It learns the names of the applications in them, and nothing
//! else of the audit log.

mod cause;
mod recording;

pub(in crate::app) use cause::detail;

use super::permit::ReadUsers;
use super::{App, Caller, Failure, Permit};
use crate::domain::authority::{self, permission};
use crate::domain::federation::{ProviderId, provider};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::sign_in::failures::{self, FailedSignIn};
use crate::domain::{AccountId, Action, Lifetime, PasswordHash, Read, Rejection, Timestamp, UserId};
use conclave_cluster::state::View;

/// The failures of one user.
#[derive(Clone, Debug)]
pub struct SignInFailures {
    /// How far back they reach.
    pub period: Lifetime,
    /// The newest first.
    pub list: Vec<SignInFailure>,
}

/// Attempts that have failed in the same way, from the same IP address.
#[derive(Clone, Debug)]
pub struct SignInFailure {
    pub first_at: Timestamp,
    pub last_at: Timestamp,
    pub count: u32,
    /// The event of its audit records.
    pub event: String,
    /// `None` for the sign-in itself, which is the same for all applications.
    pub application: Option<String>,
    /// Only for a caller who may read applications, and while the application exists.
    pub client: Option<ClientId>,
    pub address: Option<String>,
    /// A stable code, such as `not_allowed`.
    pub cause: &'static str,
    /// The cause as a sentence.
    pub message: String,
}

/// Why the access rule of an application has denied somebody, for that application's own page.
pub fn describe_denial(detail: &str) -> String {
    let (reason, _) = cause::detail::split_requester(detail);
    cause::of(super::openid::admission::DENIAL_EVENT, reason, "this application").1
}

impl App {
    /// The recent failures of a user. `newest` decides the permissions.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] unless the caller may read the audit log, or set the user's password.
    pub fn sign_in_failures(
        &self,
        caller: &Caller,
        newest: &View,
        permit: &Permit<ReadUsers>,
        user: UserId,
    ) -> Result<SignInFailures, Failure> {
        if !caller.holds(newest, permission::READ_AUDIT)?
            && !self.may_set_password_of(caller, newest, user)?
        {
            return Err(Rejection::Forbidden(permission::READ_AUDIT.to_owned()).into());
        }

        let (rows, account) = (permit.rows(), permit.account());
        let shows_ids = caller.holds(newest, permission::READ_CLIENTS)?;
        let stored = failures::list(rows, account, user, self.now(newest))?;
        let list = stored.into_iter().map(|failure| SignInFailure::new(rows, account, failure, shows_ids));

        Ok(SignInFailures {
            period: failures::kept_for(rows, account, self.now(newest))?,
            list: list.collect::<Result<_, _>>()?,
        })
    }

    fn may_set_password_of(&self, caller: &Caller, rows: &View, user: UserId) -> Result<bool, Rejection> {
        let by = caller.look_up(rows, self.now(rows))?;
        let action = Action::SetPassword { user, password: PasswordHash::new(String::new()), history: 0 };
        Ok(authority::may(rows, caller.account(), &by, &action).is_ok())
    }
}

impl SignInFailure {
    fn new(
        rows: &dyn Read,
        account: AccountId,
        stored: FailedSignIn,
        shows_id: bool,
    ) -> Result<Self, Rejection> {
        let hook = stored.named("hook");
        // A hook's message may say anything.
        let (detail, requester) = if hook.is_some() {
            (stored.detail.as_str(), None)
        } else {
            detail::split_requester(&stored.detail)
        };
        let application = stored.named("client").map(|id| find_application(rows, account, id)).transpose()?;
        let (name, client) = application.unzip();

        let (cause, mut message) = match stored.named("identity-provider") {
            Some(id) => cause::of_provider(&provider_name(rows, account, id)?, detail),
            None if let Some(hook) = hook => cause::of_hook(&stored.event, hook, detail),
            None => cause::of(&stored.event, detail, name.as_deref().unwrap_or_default()),
        };
        if let Some(id) = requester {
            message = format!("{message} The request came from {}.", find_application(rows, account, id)?.0);
        }

        let FailedSignIn { first_at, last_at, count, event, address, .. } = stored;
        let client = client.flatten().filter(|_| shows_id);
        Ok(Self { first_at, last_at, count, event, application: name, client, address, cause, message })
    }
}

/// The name of an application, and its ID if it has a row.
fn find_application(
    rows: &dyn Read,
    account: AccountId,
    id: &str,
) -> Result<(String, Option<ClientId>), Rejection> {
    let parsed = ClientId::parse(id).ok();
    let found = parsed.as_ref().map(|id| client::find(rows, account, id)).transpose()?.flatten();
    Ok(match found {
        Some(row) => (row.value.name.to_string(), parsed),
        None if parsed.is_some_and(|id| id.is_self_made()) => {
            ("a self-registered application".to_owned(), None)
        }
        None => ("a deleted application".to_owned(), None),
    })
}

fn provider_name(rows: &dyn Read, account: AccountId, id: &str) -> Result<String, Rejection> {
    let found =
        ProviderId::parse_any(id).ok().map(|id| provider::find(rows, account, &id)).transpose()?.flatten();
    Ok(found.map_or_else(|| "a deleted identity provider".to_owned(), |row| row.value.name.to_string()))
}
