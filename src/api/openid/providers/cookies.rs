//! The cookies of a sign-in through a provider.

use warp::reply::Response;

use crate::app::federation::{Attempt, CarriedRequest};
use crate::auth::token;
use crate::domain::federation::provider;
use crate::http::problem::Problem;
use crate::openid::visit::{Visit, all_cookies, cookie, cookie_name, is_secure, set_cookie};

/// A random value that binds `state` to this browser. All tabs share it.
pub(super) const BROWSER: &str = "provider";
/// An identity that waits for a confirming sign-in.
pub(super) const LINK: &str = "provider-link";
/// The user has signed out here or was denied, but probably still has a session at the provider.
pub(super) const OTHER_ACCOUNT: &str = "provider-other-account";
/// The parts of a request that is too long for `state`.
const REQUEST: [&str; 2] = ["provider-request-1", "provider-request-2"];

const MAX_INLINE_BYTES: usize = 1_500;
/// Browsers drop a cookie of more than 4,096 bytes.
const MAX_COOKIE_BYTES: usize = 3_800;
const OTHER_ACCOUNT_FOR_S: u64 = 30 * 86_400;

pub(in crate::openid) fn get<'c>(visit: &Visit<'c>, name: &str) -> Option<&'c str> {
    let name = cookie_name(is_secure(&visit.urls), &format!("{name}-{}", visit.account));
    cookie(visit.call, &name).filter(|value| !value.is_empty())
}

/// The names and values of all cookies whose names begin so, of any account.
pub(in crate::openid) fn beginning_with<'c>(visit: &Visit<'c>, start: &str) -> Vec<(&'c str, &'c str)> {
    let start = cookie_name(is_secure(&visit.urls), start);
    all_cookies(visit.call).filter(|(name, _)| name.starts_with(&start)).collect()
}

/// Sets a cookie for the lifetime of an attempt.
pub(super) fn set(
    visit: &Visit<'_>,
    response: &mut Response,
    name: &str,
    value: &str,
) -> Result<(), Problem> {
    set_for(visit, response, name, value, Attempt::LIFETIME.seconds())
}

/// Deletes a cookie, if the browser has it.
pub(in crate::openid) fn delete(
    visit: &Visit<'_>,
    response: &mut Response,
    name: &str,
) -> Result<(), Problem> {
    if get(visit, name).is_some() { set_for(visit, response, name, "", 0) } else { Ok(()) }
}

pub(in crate::openid) fn set_for(
    visit: &Visit<'_>,
    response: &mut Response,
    name: &str,
    value: &str,
    seconds: u64,
) -> Result<(), Problem> {
    set_cookie(response, &visit.urls, &format!("{name}-{}", visit.account), value, Some(seconds))
}

/// How a pending request travels; `None` if it is too long even for cookies.
pub(super) fn carry(query: &str) -> Option<CarriedRequest> {
    if query.len() <= MAX_INLINE_BYTES {
        return Some(CarriedRequest::Inline(query.to_owned()));
    }
    (query.len() <= REQUEST.len() * MAX_COOKIE_BYTES).then(|| CarriedRequest::InCookie(token::hash(query)))
}

/// Stores a request that does not travel in `state`.
pub(super) fn keep_request(
    visit: &Visit<'_>,
    response: &mut Response,
    query: &str,
    attempt: &Attempt,
) -> Result<(), Problem> {
    if query.len() <= MAX_INLINE_BYTES {
        return Ok(());
    }
    let (first, second) = query.split_at_checked(MAX_COOKIE_BYTES).unwrap_or((query, ""));
    REQUEST
        .into_iter()
        .zip([first, second])
        .try_for_each(|(name, part)| set_for(visit, response, name, part, attempt.lifetime.seconds()))
}

/// The request of an attempt; `None` if its cookies have expired, or another tab has replaced them.
pub(super) fn request_of(visit: &Visit<'_>, attempt: &Attempt) -> Option<String> {
    match &attempt.request {
        CarriedRequest::Inline(query) => Some(query.clone()),
        CarriedRequest::InCookie(hash) => {
            let query: String = REQUEST.into_iter().filter_map(|name| get(visit, name)).collect();
            token::is_same(hash, &token::hash(&query)).then_some(query)
        }
    }
}

/// Deletes the cookies of an attempt's request, which would lengthen every later request.
pub(super) fn forget_request(
    visit: &Visit<'_>,
    response: &mut Response,
    attempt: &Attempt,
) -> Result<(), Problem> {
    match attempt.request {
        CarriedRequest::Inline(_) => Ok(()),
        CarriedRequest::InCookie(_) => REQUEST.into_iter().try_for_each(|name| delete(visit, response, name)),
    }
}

/// Deletes what was meant for the sign-in that has just happened.
pub(in crate::openid) fn note_sign_in(visit: &Visit<'_>, response: &mut Response) -> Result<(), Problem> {
    [LINK, OTHER_ACCOUNT].into_iter().try_for_each(|name| delete(visit, response, name))
}

/// Prepares the next sign-in, if the account has providers.
pub(in crate::openid) fn note_sign_out(visit: &Visit<'_>, response: &mut Response) -> Result<(), Problem> {
    if visit.confinement().is_none() && provider::list(&visit.view, visit.account)?.is_empty() {
        return Ok(());
    }
    ask_for_account(visit, response)
}

/// Makes the provider ask which account to use next time. Otherwise it would return the same one at once.
pub(super) fn ask_for_account(visit: &Visit<'_>, response: &mut Response) -> Result<(), Problem> {
    set_for(visit, response, OTHER_ACCOUNT, "yes", OTHER_ACCOUNT_FOR_S)
}
