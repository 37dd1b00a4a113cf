//! Hooks: see [`crate::domain::hook`] for what they may do.
//!
//! Every way in describes itself as a [`HookCase`], and [`App::run_hooks`] decides. This file has what administrators do.
//!
//! | module | |
//! |---|---|
//! | `request`, `response` | the two bodies |
//! | `decision` | which hooks are called, and what follows from their responses |
//! | `registration`, `tokens` | the cases of these points |
//! | `calls`, `metrics` | connections, limits and statistics of this node |

mod calls;
mod decision;
#[cfg(feature = "fuzzing")]
pub(crate) mod fuzzing;
mod metrics;
mod registration;
mod request;
mod response;
mod tokens;

use conclave_cluster::state::View;

pub(super) use calls::Calls;
pub use decision::Verdict;
pub(super) use metrics::HookMetrics;
pub(super) use registration::InvitingSlots;
pub use request::{Flow, HookCase, HookRequest, HookUser, Who};
pub use response::HookResponse;
pub(super) use response::MAX_VALUES_BYTES;
pub(super) use tokens::{ValuesByHook, has_token_hooks, skips_token_hook};

use super::webhooks::{NewHeader, show_secret};
use super::{App, Caller, Done, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::seal::AssociatedData;
use crate::domain::hook::activity::Outcome;
use crate::domain::hook::{self, HeaderChange, Hook, HookCommand, HookName, Point};
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::{AccountId, Action, Email, Label, Principal, Rejection, Sealed, UserId, user};
use crate::secret::Secret;

/// Whom a test is about.
pub enum TestedUser {
    Existing(UserId),
    /// Only for `registration`.
    New(Email),
}

pub struct HookTest {
    pub request: HookRequest,
    /// `None` if there was no response.
    pub status: Option<u16>,
    /// `None` also for an invalid response of a hook with a custom header, which it might echo.
    pub body: Option<String>,
    pub outcome: Outcome,
    pub error: Option<String>,
    pub duration_us: u32,
}

impl App {
    /// A new secret, as the user sees it and as it is stored.
    pub fn new_hook_secret(
        &self,
        account: AccountId,
        hook: &HookName,
        request: Option<&Request>,
    ) -> Result<(Secret<String>, Sealed), Failure> {
        let mut mint = request.map_or_else(|| Ok(Mint::random()), |request| self.mint(request))?;
        let secret = mint.webhook_secret()?;
        Ok((show_secret(&secret), self.seal_for(&secret_data(&account, hook), secret.expose())?))
    }

    /// A secret that an administrator has chosen, as it is stored; `None` if it is the `current` one.
    pub fn choose_hook_secret(
        &self,
        account: AccountId,
        hook: &HookName,
        chosen: &Secret<String>,
        current: Option<&Sealed>,
    ) -> Result<Option<Sealed>, Failure> {
        self.choose_signing_secret(&secret_data(&account, hook), chosen, current)
    }

    /// The change that gives a hook this header. `stored` is kept if it is the same, because each sealing differs.
    pub fn choose_hook_header(
        &self,
        account: AccountId,
        hook: &HookName,
        new: NewHeader,
        stored: Option<&Hook>,
    ) -> Result<HeaderChange, Failure> {
        let data = header_data(&account, hook);
        match stored.and_then(|stored| stored.header.as_ref()) {
            Some(stored) if self.is_same_header(&data, stored, &new)? => {
                Ok(HeaderChange::Set(stored.clone()))
            }
            Some(_) | None => self.seal_header(&data, new).map(HeaderChange::Set),
        }
    }

    /// The old secret stays valid for a day.
    pub async fn replace_hook_secret(
        &self,
        caller: &Caller,
        hook: HookName,
        request: &Request,
    ) -> Result<(Secret<String>, Done), Failure> {
        let (shown, secret) = self.new_hook_secret(caller.account(), &hook, Some(request))?;
        let action = Action::Hook(HookCommand::ReplaceSecret { hook, secret });
        Ok((shown, self.execute(&caller.command(request, Vec::new(), action), request).await?))
    }

    /// Calls a hook from this node, whatever its state. The call counts in no statistics.
    pub async fn test_hook(
        &self,
        caller: &Caller,
        name: &HookName,
        (tested, application): (TestedUser, Option<ClientId>),
        request: &Request,
    ) -> Result<(HookTest, Done), Failure> {
        let action = Action::Hook(HookCommand::Test { hook: name.clone() });
        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;
        let (view, account) = (&done.view, caller.account());
        let stored = hook::existing(view, account, name)?;
        let settings = &stored.value.settings;

        let first = settings.applications.as_ref().and_then(|listed| listed.first());
        let client = application.as_ref().or(first);
        let scopes = [Label::parse("openid")?];
        let case = build_test_case(view, account, settings.point, tested, (client, &scopes))?;
        let mut body = self.build_hook_request(view, account, settings.point, &case, request)?;
        body.data.test = true;

        let call = self.prepare_call(view, account, &stored, &body)?;
        let exchange = self.hooks.test(call, request.deadline).await;
        let may_show = exchange.response.is_ok() || stored.value.header.is_none();
        let test = HookTest {
            request: body,
            status: exchange.status,
            body: exchange
                .status
                .filter(|_| may_show)
                .map(|_| String::from_utf8_lossy(&exchange.body).into_owned()),
            outcome: exchange.outcome(),
            duration_us: exchange.duration_us.unwrap_or_default(),
            error: exchange.response.err(),
        };
        Ok((test, done))
    }
}

/// A sign-in with a password, or a self-registration.
fn build_test_case<'c>(
    view: &View,
    account: AccountId,
    point: Point,
    tested: TestedUser,
    (client, scopes): (Option<&'c ClientId>, &'c [Label]),
) -> Result<HookCase<'c>, Rejection> {
    match client {
        Some(id) if client::find(view, account, id)?.is_none() => {
            return Err(Rejection::invalid("application", &format!("there is no application `{id}`")));
        }
        None if point != Point::Registration => {
            return Err(Rejection::invalid("application", "is required for a hook of all applications"));
        }
        Some(_) | None => {}
    }

    let who = match (tested, point) {
        (TestedUser::New(email), Point::Registration) => Who::New(HookUser::with_email(&email)),
        (TestedUser::New(_), _) => return Err(Rejection::invalid("user", "there is no such user")),
        (TestedUser::Existing(id), Point::Registration) => {
            let found = user::find(view, account, id)?
                .ok_or_else(|| Rejection::invalid("user", "there is no such user"))?
                .value;
            let names = HookUser::with_names(
                found.name.as_ref(),
                found.first_name.as_ref(),
                found.last_name.as_ref(),
            );
            Who::New(HookUser { email: found.email.map(|email| email.to_string()), ..names })
        }
        (TestedUser::Existing(id), _) => Who::Principal(Principal::User(id), Some(Assurance::Password)),
    };

    Ok(if point == Point::Registration {
        HookCase::new(Flow::SelfRegistration, client, who)
    } else {
        let grant = (point == Point::Token).then_some("authorization_code");
        HookCase { grant, scopes, ..HookCase::new(Flow::Oidc, client, who) }
    })
}

/// The same for new and old secrets, because each old one was once the new one.
pub(super) fn secret_data<'p>(account: &'p AccountId, hook: &'p HookName) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record: hook.as_str(), purpose: "hook secret" }
}

pub(super) fn header_data<'p>(account: &'p AccountId, hook: &'p HookName) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record: hook.as_str(), purpose: "hook header" }
}
