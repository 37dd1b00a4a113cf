//! Limits how often clients can sign in, refresh and sign up, counted over all nodes together.
//!
//! A step that needs no authentication calls this module first, before it computes a hash, in one line:
//! `self.admit(Gate::SignIn, Some(login), request).await?`.

pub(super) mod limited;
pub mod reads;

use std::num::NonZeroU32;
use std::sync::{Arc, OnceLock};

use futures_util::future::BoxFuture;
use sha2::{Digest, Sha256};

use super::idempotency::first;
use super::sign_in::Who;
use super::{App, Failure, Request};
use crate::config::RateLimits;
use crate::domain::{AccountId, account};
use crate::leader::{Attempt, Gate, Login};
use crate::rate::{Allowance, Rate};

/// The login that is tried: a name, and its account if the client gives one.
#[derive(Clone, Copy, Debug)]
pub struct Tried<'t> {
    pub account: Option<AccountId>,
    pub login: &'t str,
}

impl Who {
    /// The account and the name that are tried.
    pub(super) fn tried(&self) -> Tried<'_> {
        match self {
            Self::Root(email) => Tried { account: None, login: email.as_str() },
            Self::Anyone(account, login) | Self::NotRoot(account, login) => {
                Tried { account: Some(*account), login }
            }
        }
    }
}

/// The remaining allowance of the limit that counted a request, for the headers of the response. Clones share it; the first
/// allowance that is noted stays.
#[derive(Clone, Debug, Default)]
pub struct Left(Arc<OnceLock<Allowance>>);

impl Left {
    /// The remaining allowance, if the request was counted.
    pub fn get(&self) -> Option<Allowance> {
        self.0.get().copied()
    }

    fn note(&self, allowance: Allowance) {
        // A request that passes two gates reports the allowance of the first.
        let _ = self.0.set(allowance);
    }
}

impl Request {
    /// Reports this allowance in the response, unless another one is noted already.
    pub fn tell_left(&self, left: Allowance) {
        self.left().note(left);
    }
}

impl App {
    /// Counts an attempt at the leader: against its source and, if a login is tried, against the login. A request without a
    /// source comes from the node itself and is not counted.
    ///
    /// # Errors
    /// [`Failure::Limited`] after too many attempts; [`Failure::Unavailable`] if the leader does not answer, in which case the
    /// step itself would fail too.
    pub fn admit<'a>(
        &'a self,
        gate: Gate,
        tried: Option<Tried<'a>>,
        request: &'a Request,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(async move {
            let rate = rate_of(&self.settings().limits, gate);
            let (Some(rate), Some(source)) = (rate, request.source()) else { return Ok(()) };
            let login = tried.map(|tried| self.login(tried)).transpose()?;
            let attempt = Attempt { gate, rate, source, login };
            match self.leader.count(attempt, request.deadline).await? {
                Ok(left) => {
                    request.left().note(left);
                    Ok(())
                }
                Err(exceeded) => {
                    request.left().note(exceeded.allowance);
                    self.counts.limited(gate.name());
                    tracing::debug!(limit = gate.name(), %source, "rate limit exceeded");
                    Err(Failure::Limited(exceeded))
                }
            }
        })
    }

    /// A login of an account that does not exist is counted for the cluster's own account: an invented account starts no actor,
    /// and the answers do not reveal which accounts exist.
    fn login(&self, tried: Tried<'_>) -> Result<Login, Failure> {
        let view = self.cluster.view();
        let known = match tried.account {
            Some(id) if account::find(&view, id)?.is_some() => id,
            Some(_) | None => AccountId::CLUSTER,
        };
        let mut digest = Sha256::new();
        digest.update(tried.account.unwrap_or(AccountId::CLUSTER).as_str());
        digest.update([0]);
        // In lower case, because names are compared like that. Otherwise each spelling would have an allowance of its own.
        digest.update(tried.login.to_lowercase());
        Ok(Login { account: known, digest: first(&digest.finalize()) })
    }
}

/// How many times more attempts a page allows than the API.
const PAGES: NonZeroU32 = NonZeroU32::MIN.saturating_add(11);

fn rate_of(limits: &RateLimits, gate: Gate) -> Option<Rate> {
    match gate {
        Gate::SignIn => limits.login,
        // All browsers of an office can share one address, and a browser tries once where a program tries many times.
        Gate::Page => limits.login.map(|rate| rate.times(PAGES)),
        Gate::Refresh => limits.refresh,
        Gate::Service => limits.service,
        Gate::Register | Gate::Organization => limits.register,
        Gate::Bind => limits.ldap,
    }
}
