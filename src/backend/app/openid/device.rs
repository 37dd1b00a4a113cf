//! The sign-in on devices without a keyboard (RFC 8628): the device shows a short code, and its user enters it in a browser.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::clients::{ClientProof, KnownClient};
use super::grants::Wanted;
use super::organization::OrganizationRequest;
use super::request::OAuthError;
use super::{api_scope, by_browser};
use crate::app::{App, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::sealed_value::{self, Purpose};
use crate::auth::token;
use crate::domain::GroupId;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{ClientId, GrantType};
use crate::domain::openid::device::{self, DEVICE_LIFETIME, DeviceAnswer, DeviceRequest, NewDeviceRequest};
use crate::domain::session::Session;
use crate::domain::{AccountId, Action, Label, Lifetime, Rejection, SecretHash, SessionId, Timestamp};
use crate::leader::Gate;

/// The codes that a device receives.
pub struct DeviceCodes {
    /// For the device itself.
    pub device: String,
    /// For its user: `BCDF-GHJK`.
    pub user: String,
    pub expires_in: u64,
    /// Whether the user must type the code, because a link with it would be ignored.
    pub is_for_api: bool,
}

/// The content of the device code, which the device sends when it polls.
#[derive(Serialize, Deserialize)]
struct DeviceCode {
    session: SessionId,
    client: ClientId,
    user_code: String,
}

/// What a user has allowed an application: the session to open.
pub(super) struct Allowed {
    pub(super) session: SessionId,
    pub(super) browser: SessionId,
    pub(super) scopes: Vec<Label>,
    pub(super) resources: Vec<Label>,
    pub(super) expires_at: Timestamp,
    pub(super) organization: Option<GroupId>,
}

pub(super) enum Polled {
    Allowed(Allowed),
    Not(OAuthError),
}

/// Letters that make no words and do not look alike.
const LETTERS: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";
const CODE_LENGTH: usize = 8;
/// Number of tries to draw a code that is not in use.
const ATTEMPTS: u32 = 3;

impl App {
    /// Issues codes to a device. The rows must be linearizable.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] if the client is not authenticated; or if this node cannot decide the request.
    pub async fn request_device(
        &self,
        view: &View,
        account: AccountId,
        proof: &ClientProof,
        (wanted, organization): (Wanted<'_>, Option<&str>),
        request: &Request,
    ) -> Result<Result<DeviceCodes, OAuthError>, Failure> {
        let client = self.prove_client(view, account, proof, request).await?;
        if !client.row.grants.contains(&GrantType::DeviceCode) {
            let description =
                "This client may not use this grant type: an administrator can add it to its `grant_types`.";
            return Ok(Err(OAuthError("unauthorized_client", description)));
        }
        // Not the limit of the pages: a device that asks in a loop would lock out all users who share its address.
        self.admit(Gate::Service, None, request).await?;
        let granted = match self.granted(view, account, &client, wanted.scope, wanted.resources)? {
            Ok(granted) => granted,
            Err(error) => return Ok(Err(error)),
        };
        let organization =
            match OrganizationRequest::parse_requested(view, account, &client.row.id, organization)? {
                Ok(organization) => organization,
                Err(error) => return Ok(Err(error)),
            };
        let is_for_api = api_scope::is_granted(view, account, &client, &granted.scopes)?;
        for attempt in 0..ATTEMPTS {
            let code = draw_code()?;
            let new = NewDeviceRequest {
                code: token::hash(&code),
                client: client.row.id.clone(),
                client_name: client.row.name.clone(),
                scopes: granted.scopes.clone(),
                resources: granted.resources.clone(),
                address: request.origin.address.as_deref().and_then(|address| Label::parse(address).ok()),
            };
            let step = request.step(attempt);
            let action = Action::OpenId(match organization.clone() {
                Some(organization) => OpenIdCommand::RequestDeviceFor { new, organization },
                None => OpenIdCommand::RequestDevice(new),
            });
            match self.execute_as_system_for(account, action, &step).await {
                Err(Failure::Rejected(Rejection::IdTaken)) => continue,
                Err(failure) => return Err(failure),
                Ok(_) => {}
            }
            let session = SessionId::new(Mint::random().session_id()?);
            let shown = shown_code(&code);
            let value = DeviceCode { session, client: client.row.id.clone(), user_code: code };
            let device = sealed_value::seal(self.sealing_key()?, Purpose::Device, account.as_str(), &value)?;
            return Ok(Ok(DeviceCodes {
                device,
                user: shown,
                expires_in: DEVICE_LIFETIME.seconds(),
                is_for_api,
            }));
        }
        Err(Failure::Internal("cannot generate an unused user code"))
    }

    /// The device that shows this code, even if its user has answered. Codes are short, so attempts are counted like passwords.
    ///
    /// # Errors
    /// [`Failure::Limited`] after too many tries.
    pub async fn device_with_code(
        &self,
        view: &View,
        account: AccountId,
        code: &str,
        request: &Request,
    ) -> Result<Option<(DeviceRequest, SecretHash)>, Failure> {
        self.admit(Gate::Page, None, request).await?;
        let hash = token::hash(&plain(code));
        Ok(device::find(view, account, &hash, self.now(view))?.map(|device| (device, hash)))
    }

    /// Stores whether the user of a browser allows a device to sign in.
    ///
    /// # Errors
    /// [`Rejection::NotFound`] for a code that is not valid any more.
    pub async fn decide_device(
        &self,
        account: AccountId,
        browser: &Session,
        device: (&DeviceRequest, SecretHash),
        (is_allowed, organization): (bool, Option<GroupId>),
        request: &Request,
    ) -> Result<(), Failure> {
        let (device, code) = device;
        if is_allowed {
            // Stored for every client, also for one that usually asks for no consent: the device gets what its user has seen
            // and allowed.
            let consent = OpenIdCommand::GiveConsent {
                client: device.client.clone(),
                client_name: device.client_name.clone(),
                scopes: device.scopes.clone(),
                resources: device.resources.clone(),
            };
            let step = request.step(1);
            self.execute(&by_browser(account, browser, Action::OpenId(consent), &step), &step).await?;
        }
        let action = Action::OpenId(match organization.filter(|_| is_allowed) {
            Some(organization) => OpenIdCommand::AllowDeviceIn { code, organization },
            None => OpenIdCommand::DecideDevice { code, is_allowed },
        });
        self.execute(&by_browser(account, browser, action, request), request).await.map(drop)
    }

    /// The answer of the user to a device that polls.
    pub(super) fn poll_device(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        code: &str,
    ) -> Result<Polled, Failure> {
        let no = |error, description| Ok(Polled::Not(OAuthError(error, description)));
        let opened =
            sealed_value::open::<DeviceCode>(self.sealing_key()?, Purpose::Device, account.as_str(), code);
        let Some(code) = opened.ok().filter(|code| code.client == client.row.id) else {
            return no("invalid_grant", "`device_code` was not issued to this client.");
        };
        let Some(device) = device::find(view, account, &token::hash(&code.user_code), self.now(view))? else {
            return no("expired_token", "The device code has expired: request a new one.");
        };
        let allowed = |browser, organization| {
            Ok(Polled::Allowed(Allowed {
                session: code.session,
                browser,
                expires_at: device.asked_at.plus(DEVICE_LIFETIME),
                scopes: device.scopes,
                resources: device.resources,
                organization,
            }))
        };
        match device.answer {
            DeviceAnswer::Awaited | DeviceAnswer::AwaitedFor { .. } => {
                let (now, id) = (self.now(view), code.session.to_string());
                // A little less than the interval that devices are told, for devices whose clock runs fast. It does not grow:
                // the device itself adds five seconds each time (RFC 8628, section 3.5).
                if self.openid.polls.is_new(account, &[&id], now.plus(Lifetime::from_secs(4)), now) {
                    no("authorization_pending", "The user has not approved the request yet.")
                } else {
                    no("slow_down", "Polling too fast: increase the interval by 5 seconds.")
                }
            }
            DeviceAnswer::Refused => no("access_denied", "The user denied the request."),
            DeviceAnswer::Allowed { browser } => allowed(browser, None),
            DeviceAnswer::AllowedIn { browser, organization } => allowed(browser, Some(organization)),
        }
    }
}

fn draw_code() -> Result<String, Failure> {
    let mut code = String::with_capacity(CODE_LENGTH);
    while code.len() < CODE_LENGTH {
        let mut random = [0_u8; 16];
        aws_lc_rs::rand::fill(&mut random)
            .map_err(|_| Failure::Internal("the random number generator failed"))?;
        // 240 is a multiple of 20, so all letters are equally likely.
        let letters = random.iter().filter(|byte| **byte < 240);
        let letters = letters.filter_map(|byte| LETTERS.get(usize::from(*byte) % LETTERS.len()));
        code.extend(letters.take(CODE_LENGTH - code.len()).map(|letter| char::from(*letter)));
    }
    Ok(code)
}

/// A code as devices show it.
pub fn shown_code(typed: &str) -> String {
    let code = plain(typed);
    match code.split_at_checked(CODE_LENGTH / 2) {
        Some((first, second)) => format!("{first}-{second}"),
        None => code,
    }
}

/// A typed code, without separators and in capital letters.
fn plain(code: &str) -> String {
    code.chars().filter(char::is_ascii_alphabetic).map(|letter| letter.to_ascii_uppercase()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn codes_are_read_as_people_type_them() {
        let code = draw_code().unwrap();
        assert!(code.len() == CODE_LENGTH && code.bytes().all(|byte| LETTERS.contains(&byte)), "{code}");
        for typed in ["BCDF-GHJK", "bcdfghjk", " bcdf ghjk ", "Bcdf–Ghjk"] {
            assert_eq!((plain(typed).as_str(), shown_code(typed).as_str()), ("BCDFGHJK", "BCDF-GHJK"));
        }
    }
}
