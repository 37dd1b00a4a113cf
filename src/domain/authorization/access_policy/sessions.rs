//! What policies need to know about the sessions of applications: where their users were, and when they end.
//!
//! # Why the end is stored
//! No command runs when a session gets too old, so no review sees that. A looser policy or a new exemption would revive it.
//!
//! # Which address counts
//! A sign-in counts with the browser's address, which becomes the session's. The refresh of a public client counts with
//! the request's address. That of a confidential client, introspection and token exchange count with the session's. The
//! device flow checks both the browser and the device.
//!
//! # The end of a maximum age
//! Tokens and cookies expire at that moment, but no logout token is sent. SSO asks for the new sign-in one minute
//! early.

use core::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::openid::client::ClientId;
use crate::openid::expiry::{self, Expires};
use crate::openid::logout::TargetKey;
use crate::openid::session::Redemption;
use crate::rows::{from_bytes, tables};
use crate::{AccountId, Context, Read, Rejection, SessionId, Timestamp, level};

/// The address of the client's user, and that of the browser in which the user has agreed. Only for a device do they differ.
pub type Addresses = [Option<IpAddr>; 2];

/// The row of an application's session. The default is not stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionTerms {
    pub addresses: Addresses,
    /// The earliest end that a `max_age` has ever given it.
    pub ends_at: Option<Timestamp>,
}

/// The row of a logout target, or of a device's approval.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SignInTerms {
    pub(crate) addresses: Addresses,
    pub(crate) authenticated_at: Timestamp,
    pub(crate) expires_at: Timestamp,
}

impl Expires for SignInTerms {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

impl SessionTerms {
    /// The earlier of `end` and its own.
    pub fn cap(&self, end: Timestamp) -> Timestamp {
        self.ends_at.map_or(end, |own| own.min(end))
    }
}

/// Each use of a token calls this. Unlike the methods of the table, it is a single lookup.
pub fn terms_of(rows: &dyn Read, account: AccountId, id: SessionId) -> Result<SessionTerms, Rejection> {
    let key = tables::SESSION_TERMS.key(account, id.uuid().as_bytes());
    let Some(row) = rows.get(&key) else { return Ok(SessionTerms::default()) };
    from_bytes(row.value)
}

pub(crate) fn store(context: &mut Context<'_>, id: SessionId, terms: &SessionTerms) -> Result<(), Rejection> {
    if context.level < level::ACCESS_POLICIES || *terms == SessionTerms::default() {
        return Ok(());
    }
    tables::SESSION_TERMS.put(context.rows, context.account, id.uuid().as_bytes(), terms)
}

pub(crate) fn shorten(context: &mut Context<'_>, id: SessionId, end: Timestamp) -> Result<(), Rejection> {
    let terms = terms_of(context.rows, context.account, id)?;
    store(context, id, &SessionTerms { ends_at: Some(terms.cap(end)), ..terms })
}

/// Those of a service account's new session. There can be one for each token, so an account without networks stores none.
pub(crate) fn addresses_of_service(
    rows: &dyn Read,
    account: AccountId,
    address: Option<IpAddr>,
) -> Addresses {
    [address.filter(|_| tables::NETWORK.count(rows, account, &[], 1) > 0); 2]
}

/// A node sends a redemption with the address of the user, and not with that of the application's server.
pub(crate) fn addresses_of_code(context: &Context<'_>, code: &Redemption) -> Result<Addresses, Rejection> {
    if code.redirect_uri.is_some() {
        return Ok([context.address; 2]);
    }

    let key = approval_key(code.browser, &code.client, code.expires_at);
    let approval = tables::SIGN_IN_TERMS.get(context.rows, context.account, &key)?;
    let [_, of_browser] = approval.map_or([context.address; 2], |row| row.value.addresses);
    Ok([context.address, of_browser])
}

/// Keeps the address of the browser that approves a device, until the request of the device expires.
pub(crate) fn note_approval(
    context: &mut Context<'_>,
    browser: SessionId,
    client: &ClientId,
    expires_at: Timestamp,
) -> Result<(), Rejection> {
    let terms = SignInTerms { addresses: [None, context.address], expires_at, ..SignInTerms::default() };
    put(context, &approval_key(browser, client, expires_at), &terms)
}

/// A target without a row has unknown addresses, and is older than any `max_age`.
pub(crate) fn terms_of_target(
    rows: &dyn Read,
    account: AccountId,
    key: &TargetKey,
) -> Result<SignInTerms, Rejection> {
    let row = tables::SIGN_IN_TERMS.get(rows, account, &target_key(key))?;
    Ok(row.map_or_default(|row| row.value))
}

/// Call this after the target is stored. Both rows expire together.
pub(crate) fn note_target(
    context: &mut Context<'_>,
    key: &TargetKey,
    addresses: Addresses,
    authenticated_at: Timestamp,
) -> Result<(), Rejection> {
    let Some(target) = tables::LOGOUT_TARGET.get(context.rows, context.account, &key.bytes())? else {
        return Ok(());
    };
    let terms = SignInTerms { addresses, authenticated_at, expires_at: target.value.expires_at };
    put(context, &target_key(key), &terms)
}

pub(crate) fn forget_target(context: &mut Context<'_>, key: &TargetKey) -> Result<(), Rejection> {
    expiry::delete(context, &tables::SIGN_IN_TERMS, &target_key(key))
}

fn put(context: &mut Context<'_>, key: &[u8], terms: &SignInTerms) -> Result<(), Rejection> {
    if context.level < level::ACCESS_POLICIES {
        return Ok(());
    }
    expiry::put(context, &tables::SIGN_IN_TERMS, key, terms)
}

fn target_key(key: &TargetKey) -> Vec<u8> {
    [b"t".as_slice(), &key.bytes()].concat()
}

/// A redemption does not name the code of its device, but it has these three.
fn approval_key(browser: SessionId, client: &ClientId, expires_at: Timestamp) -> Vec<u8> {
    [b"d".as_slice(), browser.uuid().as_bytes(), &expires_at.0.to_be_bytes(), client.as_str().as_bytes()]
        .concat()
}
