//! Finds the sign-in attempts in commands, and counts them for their network and their user.

// `std::net` also has sockets, which the domain must not use.
use core::net::{IpAddr, Ipv6Addr};
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::AlertSubject;
use super::raising::{self, Evidence};
use super::spraying::{self, AttemptOutcome};
use super::state::{self, AlertState};
use crate::audit::Observation;
use crate::factor::FactorCommand;
use crate::lockout::{RefusedSignIn, Why, beginning_of_hash};
use crate::sign_in::failures::{LDAP_BIND, named_in};
use crate::{AccountId, Action, Context, Origin, Rejection, Reply, UserId, ldap, level};

/// Tells the logins of an attack apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct LoginMark(pub(crate) [u8; 4]);

/// The event of a sign-in that a rate limit has rejected, in the trail of checks.
pub const RATE_LIMITED: &str = "session.rate-limit";

impl LoginMark {
    fn of_user(user: UserId) -> Self {
        let [first, second, third, fourth, ..] = beginning_of_hash(&user.to_string());
        Self([first, second, third, fourth])
    }

    const fn of_unknown([_, _, _, _, end @ ..]: [u8; 8]) -> Self {
        Self(end)
    }

    fn of_target(target: &str) -> Option<Self> {
        if let Some(user) = named_in(target, "user") {
            return user.parse().ok().map(Self::of_user);
        }
        let bits = u64::from_str_radix(named_in(target, "login")?, 16).ok()?;
        Some(Self::of_unknown(bits.to_be_bytes()))
    }
}

/// The IP address of a request, or of the application that has sent an LDAP bind.
pub fn address_of(origin: &Origin) -> Option<IpAddr> {
    let text = origin.address.as_deref().or_else(|| ldap::bind::peer_of(origin))?;
    Some(text.parse::<IpAddr>().ok()?.to_canonical())
}

/// An IPv6 host can use any address of its /64.
pub(crate) fn network_of(address: IpAddr) -> String {
    match address.to_canonical() {
        IpAddr::V4(host) => host.to_string(),
        IpAddr::V6(host) => format!("{}/64", Ipv6Addr::from_bits(host.to_bits() & (u128::MAX << 64))),
    }
}

/// Whether [`note`] can raise an alert for this action.
pub(super) const fn can_raise(action: &Action) -> bool {
    matches!(
        action,
        Action::RefuseSignIn(_) | Action::Factor(FactorCommand::Refuse { .. }) | Action::Observe(_)
    )
}

/// Counts the attempts in an action that has been applied.
pub(crate) fn note(context: &mut Context<'_>, action: &Action, reply: &Reply) -> Result<(), Rejection> {
    if let Action::RefuseSignIn(refused) = action {
        note_rejection(context, refused)
    } else if let Action::Factor(FactorCommand::Refuse { user, .. }) = action {
        count_for_user(context, *user)
    } else if let Action::Observe(seen) = action {
        seen.iter().try_for_each(|observation| note_observation(context, observation))
    } else if let Reply::FactorNeeded { user, .. } = reply {
        // Otherwise the typos of an office would run ahead of its sign-ins.
        note_success(context, *user)
    } else {
        Ok(())
    }
}

pub(crate) fn note_success(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let Some(address) = watched_address(context, context.origin) else { return Ok(()) };
    spraying::count(context, address, LoginMark::of_user(user), AttemptOutcome::Succeeded)
}

fn note_rejection(context: &mut Context<'_>, refused: &RefusedSignIn) -> Result<(), Rejection> {
    let Some(address) = watched_address(context, context.origin) else { return Ok(()) };

    match refused.why {
        // Guesses at a locked entry are still guesses.
        Why::WrongPassword | Why::Unknown | Why::Directory(_) => {
            let login = refused.user.map_or(LoginMark::of_unknown(refused.login), LoginMark::of_user);
            spraying::count(context, address, login, AttemptOutcome::Failed)?;
        }
        Why::WrongMailCode(_) => {}
        Why::Disabled | Why::PasswordExpired | Why::WrongKey | Why::BadRefreshToken => return Ok(()),
    }
    refused.user.map_or(Ok(()), |user| count_for_user(context, user))
}

/// Neither a rate limit nor a bind with an app password has a command of its own.
fn note_observation(context: &mut Context<'_>, seen: &Observation) -> Result<(), Rejection> {
    let outcome = match seen.action.as_str() {
        RATE_LIMITED => AttemptOutcome::Limited,
        LDAP_BIND if seen.success => AttemptOutcome::Succeeded,
        _ => return Ok(()),
    };
    let Some(address) = watched_address(context, &seen.origin) else { return Ok(()) };
    let Some(login) = LoginMark::of_target(&seen.target) else { return Ok(()) };

    spraying::count(context, address, login, outcome)
}

/// A success resets nothing: the user's own email client would hide the attack.
fn count_for_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let Some(address) = watched_address(context, context.origin) else { return Ok(()) };
    let threshold = super::settings(context.rows, context.account)?.user_failures;
    if threshold == 0 {
        return Ok(());
    }

    let key = state::user_key(user);
    let mut times = state::list_recent(context, &key)?;
    times.push(context.at);
    let excess = times.len().checked_sub(usize::from(threshold));
    let times = times.split_off(excess.unwrap_or(0));
    let first_at = times.first().copied().unwrap_or(context.at);
    state::put_recent(context, &key, AlertState::Times(times))?;
    if excess.is_none() {
        return Ok(());
    }

    let logins = BTreeSet::from([LoginMark::of_user(user)]);
    let evidence = Evidence { address, logins, attempts: threshold.into(), first_at };
    raising::report(context, AlertSubject::User(user), evidence)
}

/// `None` if the attempt does not count. The cluster's own account gets those that can match no user.
fn watched_address(context: &Context<'_>, origin: &Origin) -> Option<IpAddr> {
    address_of(origin).filter(|_| context.level >= level::ALERTS && context.account != AccountId::CLUSTER)
}
