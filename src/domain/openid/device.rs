//! Device authorization (RFC 8628): a device without a keyboard shows a short code. The user enters it in a browser and
//! approves the device.

use serde::{Deserialize, Serialize};

use super::client::{self, ClientId};
use super::signed_in;
use crate::rows::tables;
use crate::session::TokenProfile;
use crate::{
    AccountId, Context, Label, Lifetime, Noun, Read, Rejection, Reply, SecretHash, SessionId, Timestamp,
    session as sessions,
};

/// A pending or answered device request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceRequest {
    pub client: ClientId,
    pub client_name: Label,
    pub scopes: Vec<Label>,
    pub resources: Vec<Label>,
    /// The IP address of the device.
    pub address: Option<Label>,
    pub asked_at: Timestamp,
    pub answer: DeviceAnswer,
}

/// The user's decision. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeviceAnswer {
    /// The user has not decided yet.
    Awaited,
    Refused,
    /// The device may sign in, as a child of this browser session.
    Allowed {
        browser: SessionId,
    },
}

/// The data of a new request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewDeviceRequest {
    /// The hash of the short code.
    pub code: SecretHash,
    pub client: ClientId,
    pub client_name: Label,
    pub scopes: Vec<Label>,
    pub resources: Vec<Label>,
    pub address: Option<Label>,
}

/// The lifetime of a request.
pub const DEVICE_LIFETIME: Lifetime = Lifetime::from_secs(15 * 60);

/// The number of other requests that each new request checks, to delete those that have expired.
const PRUNED: usize = 8;

/// The request with this code, if it has not expired.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    code: &SecretHash,
    now: Timestamp,
) -> Result<Option<DeviceRequest>, Rejection> {
    let found = tables::DEVICE.get(rows, account, code.as_bytes())?.map(|row| row.value);
    Ok(found.filter(|request| now < request.asked_at.plus(DEVICE_LIFETIME)))
}

pub(super) fn request(context: &mut Context<'_>, new: &NewDeviceRequest) -> Result<Reply, Rejection> {
    client::enabled(context.rows, context.account, &new.client)?;
    if find(context.rows, context.account, &new.code, context.at)?.is_some() {
        return Err(Rejection::IdTaken);
    }
    // Codes are random, so each expired request sooner or later follows a new one.
    let next = tables::DEVICE.scan(context.rows, context.account, &[], Some(new.code.as_bytes()), PRUNED)?;
    for (code, old) in next {
        if old.value.asked_at.plus(DEVICE_LIFETIME) <= context.at {
            tables::DEVICE.delete(context.rows, context.account, &code);
        }
    }
    let request = DeviceRequest {
        client: new.client.clone(),
        client_name: new.client_name.clone(),
        scopes: new.scopes.clone(),
        resources: new.resources.clone(),
        address: new.address.clone(),
        asked_at: context.at,
        answer: DeviceAnswer::Awaited,
    };
    tables::DEVICE.put(context.rows, context.account, new.code.as_bytes(), &request)?;
    Ok(Reply::Done)
}

pub(super) fn decide(
    context: &mut Context<'_>,
    code: &SecretHash,
    is_allowed: bool,
) -> Result<Reply, Rejection> {
    let (_, browser) = signed_in(context)?;
    let session = sessions::live(context.rows, context.account, browser, context.at)?.session;
    if session.grant.profile != TokenProfile::Browser {
        return Err(Rejection::Forbidden("the session of a browser".to_owned()));
    }
    let found = find(context.rows, context.account, code, context.at)?;
    let mut request = found.ok_or(Rejection::NotFound(Noun::DeviceRequest))?;
    if request.answer != DeviceAnswer::Awaited {
        return Ok(Reply::Changed(false));
    }
    request.answer = if is_allowed { DeviceAnswer::Allowed { browser } } else { DeviceAnswer::Refused };
    tables::DEVICE.put(context.rows, context.account, code.as_bytes(), &request)?;
    Ok(Reply::Changed(true))
}
