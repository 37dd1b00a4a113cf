//! Device authorization (RFC 8628): a device without a keyboard shows a short code. The user enters it in a browser and
//! approves the device.

use serde::{Deserialize, Serialize};

use super::client::{self, ClientId};
use super::session::authenticated_at;
use super::{api_access, signed_in};
use crate::access_policy::sessions::note_approval;
use crate::rows::tables;
use crate::session::TokenProfile;
use crate::{
    AccountId, Context, Label, Lifetime, Noun, Read, Rejection, Reply, SecretHash, SessionId, Timestamp,
    session as sessions,
};
use crate::{GroupId, organization};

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
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DeviceAnswer {
    /// The user has not decided yet.
    Awaited,
    Refused,
    /// The device may sign in, as a child of this browser session.
    Allowed {
        browser: SessionId,
    },
    /// Like `Awaited`, for a device that has requested the organization with this ID or slug.
    AwaitedFor {
        organization: Label,
    },
    /// Like `Allowed`, with a session for this organization.
    AllowedIn {
        browser: SessionId,
        organization: GroupId,
    },
}

impl DeviceAnswer {
    pub const fn is_awaited(&self) -> bool {
        matches!(self, Self::Awaited | Self::AwaitedFor { .. })
    }

    /// The browser session that has allowed the device.
    pub const fn allowed_by(&self) -> Option<SessionId> {
        if let Self::Allowed { browser } | Self::AllowedIn { browser, .. } = self {
            Some(*browser)
        } else {
            None
        }
    }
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

/// How long after a sign-in its user may approve a device for the API. The target of a phishing message has usually signed in
/// long before.
const RECENT_SIGN_IN: Lifetime = Lifetime::from_secs(5 * 60);

/// The number of other requests that each new request checks, to delete those that have expired.
const PRUNED: usize = 8;

impl DeviceRequest {
    /// Whether the device would get tokens for the API.
    pub fn is_for_api(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        Ok(api_access::has_scope(&self.scopes)
            && api_access::of(rows, account, &self.client)?.is_some_and(|access| access.allows(true)))
    }
}

/// Whether a user who authenticated at that time may approve a device for the API.
pub fn is_recent_sign_in(authenticated_at: Timestamp, now: Timestamp) -> bool {
    now <= authenticated_at.plus(RECENT_SIGN_IN)
}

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

pub(super) fn request(
    context: &mut Context<'_>,
    new: &NewDeviceRequest,
    organization: Option<&Label>,
) -> Result<Reply, Rejection> {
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
        answer: organization
            .cloned()
            .map_or(DeviceAnswer::Awaited, |organization| DeviceAnswer::AwaitedFor { organization }),
    };
    tables::DEVICE.put(context.rows, context.account, new.code.as_bytes(), &request)?;
    Ok(Reply::Done)
}

pub(super) fn decide(
    context: &mut Context<'_>,
    code: &SecretHash,
    is_allowed: bool,
    organization: Option<GroupId>,
) -> Result<Reply, Rejection> {
    let (_, browser) = signed_in(context)?;
    let session = sessions::live(context.rows, context.account, browser, context.at)?.session;
    if session.grant.profile != TokenProfile::Browser {
        return Err(Rejection::Forbidden("the session of a browser".to_owned()));
    }
    let found = find(context.rows, context.account, code, context.at)?;
    let mut request = found.ok_or(Rejection::NotFound(Noun::DeviceRequest))?;
    if !request.answer.is_awaited() {
        return Ok(Reply::Changed(false));
    }
    if let (true, DeviceAnswer::AwaitedFor { organization: requested }) = (is_allowed, &request.answer) {
        let found = organization::resolve(context.rows, context.account, requested.as_str())?;
        if found.is_none_or(|row| Some(row.value.id) != organization) {
            return Err(Rejection::NotFound(Noun::Organization));
        }
    }
    if is_allowed
        && request.is_for_api(context.rows, context.account)?
        && !is_recent_sign_in(authenticated_at(context.rows, context.account, &session)?, context.at)
    {
        return Err(Rejection::ProofTooOld);
    }
    if is_allowed {
        note_approval(context, browser, &request.client, request.asked_at.plus(DEVICE_LIFETIME))?;
    }
    request.answer = match (is_allowed, organization) {
        (true, Some(organization)) => DeviceAnswer::AllowedIn { browser, organization },
        (true, None) => DeviceAnswer::Allowed { browser },
        (false, _) => DeviceAnswer::Refused,
    };
    tables::DEVICE.put(context.rows, context.account, code.as_bytes(), &request)?;
    Ok(Reply::Changed(true))
}
