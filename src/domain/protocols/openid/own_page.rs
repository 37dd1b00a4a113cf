//! An application's own sign-in page. It signs its user in at `/v1`, and that session then becomes the browser's.
//!
//! The page asserts nothing. The browser's session gets the factors that the cluster has verified itself, and all rules for
//! applications judge it like any other.
//!
//! # Why such a session does not open the console
//! The page is an application's code, with its scripts and its bugs. So the session has no operator rights, and the console and
//! My account ask for a new sign-in.

use super::client::{self, ClientId};
use super::redirect::RedirectUri;
use super::session::{self as proofs, SessionProof};
use crate::rows::tables;
use crate::session::{self, NewSession, Opening, Session, TokenProfile, limits};
use crate::{AccountId, Context, Label, Permission, Read, Rejection, SessionId};

/// The detail of `session.open`, before the ID of the client.
pub const DETAIL: &str = "own sign-in page of ";

/// `https`, or `http` on this machine.
///
/// # Errors
/// [`Rejection::Invalid`] for anything else.
pub fn parse_url(text: &str) -> Result<Label, Rejection> {
    let is_safe = RedirectUri::parse(text).is_ok_and(|uri| text.starts_with("https://") || uri.is_loopback());
    let rule = "must be an https:// URL without a fragment, of at most 200 characters; http is allowed only on loopback";
    Label::parse(text).ok().filter(|_| is_safe).ok_or_else(|| Rejection::invalid("sign_in_url", rule))
}

pub fn url_of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Option<Label>, Rejection> {
    Ok(tables::CLIENT_SIGN_IN_URL.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// Whether an application of the account has its page at this origin, as browsers spell it.
pub fn has_origin(rows: &dyn Read, account: AccountId, origin: &str) -> Result<bool, Rejection> {
    let all = tables::CLIENT_SIGN_IN_URL.scan(rows, account, &[], None, usize::MAX)?;
    Ok(all.iter().any(|(_, row)| origin_of(row.value.as_str()).eq_ignore_ascii_case(origin)))
}

/// The scope that binds a session of `/v1` to the request with this ID. It is never issued.
pub fn scope_for(request: SessionId) -> Result<Permission, Rejection> {
    Permission::parse(&format!("iam:sign-in-request:{request}"))
}

/// Whether the session was opened with the handle of this request. No other session completes it.
pub fn is_opened_for(session: &Session, request: SessionId) -> bool {
    session.grant.profile == TokenProfile::Native
        && scope_for(request).is_ok_and(|scope| session.grant.scope.contains(&scope))
}

/// Whether the last sign-in of this browser was on such a page. For an application's session, the last one before it.
pub fn has_opened(rows: &dyn Read, account: AccountId, browser: SessionId) -> bool {
    tables::OWN_PAGE_SESSION.has(rows, account, browser.uuid().as_bytes())
}

/// Ends the session of the page, and returns the browser's. The ID of that one is the request's, so a request works once.
pub(crate) fn admit(
    context: &mut Context<'_>,
    new: &NewSession,
    (page_session, client): (SessionId, &ClientId),
) -> Result<(Opening, SessionProof), Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let live = session::live(rows, account, page_session, context.at)?;
    let has_page =
        client::enabled(rows, account, client)?.is_some() && url_of(rows, account, client)?.is_some();
    if !has_page || !is_opened_for(&live.session, new.id) || new.grant.profile != TokenProfile::Browser {
        return Err(Rejection::BadCredentials);
    }
    if session::find(rows, account, new.id)?.is_some() {
        return Err(Rejection::IdTaken);
    }

    let at = proofs::authenticated_at(rows, account, &live.session)?;
    let factors = proofs::factors(rows, account, page_session)?;
    let opening = Opening {
        id: new.id,
        principal: live.session.principal,
        method: live.session.method,
        epoch: live.standing.epoch,
        expires_at: context.at.plus(limits::grant_lifetime(context, TokenProfile::Browser, new.lifetime)?),
        grant: new.grant.clone(),
    };

    session::end(context, page_session)?;
    Ok((opening, SessionProof { at, factors }))
}

/// Call this after each sign-in of a browser.
pub(crate) fn note_sign_in(
    context: &mut Context<'_>,
    browser: SessionId,
    new: &NewSession,
) -> Result<(), Rejection> {
    let row = matches!(new.proof, session::Proof::OwnPage { .. }).then_some(&());
    tables::OWN_PAGE_SESSION.set(context.rows, context.account, browser.uuid().as_bytes(), row)
}

/// The browser can sign in again on the hosted page. The sessions that it has opened before must not gain from that.
pub(super) fn hand_down(
    context: &mut Context<'_>,
    browser: SessionId,
    session: SessionId,
) -> Result<(), Rejection> {
    let row = has_opened(context.rows, context.account, browser).then_some(&());
    tables::OWN_PAGE_SESSION.set(context.rows, context.account, session.uuid().as_bytes(), row)
}

fn origin_of(url: &str) -> &str {
    let host = url.find("://").map_or(0, |scheme| scheme + 3);
    let end = url.match_indices(['/', '?']).map(|(at, _)| at).find(|at| *at >= host);
    let origin = url.get(..end.unwrap_or(url.len())).unwrap_or_default();
    origin.strip_suffix(if url.starts_with("https") { ":443" } else { ":80" }).unwrap_or(origin)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_has_tls_unless_it_is_on_this_machine() {
        for url in ["https://app.example/login?x=1", "http://localhost:3000", "http://127.0.0.1/login"] {
            assert!(parse_url(url).is_ok(), "{url}");
        }
        for url in [
            "http://app.example/",
            "http://localhost.evil.example/",
            "javascript:alert(1)",
            "com.example:/a",
            "ftp://localhost/",
            "https://a.example/#x",
        ] {
            assert!(parse_url(url).is_err(), "{url}");
        }
    }

    #[test]
    fn the_origin_has_no_path_and_no_default_port() {
        assert_eq!(origin_of("https://app.example:443/login?to=/a"), "https://app.example");
        assert_eq!(origin_of("https://a.b/c"), "https://a.b");
        assert_eq!(origin_of("http://localhost:3000?x"), "http://localhost:3000");
    }
}
