//! Remembered devices, on which a user has already proved a second factor.
//!
//! # Why the first step does not know remembered devices
//! The log asks for a second factor in every sign-in. The node looks for a remembered device only after that, so a device can
//! replace nothing but the second factor.

use conclave_cluster::state::View;

use super::{Challenge, person};
use crate::app::tokens::Tokens;
use crate::app::{App, Caller, Failure, Request};
use crate::auth::token;
use crate::domain::factor::{self, FactorCommand};
use crate::domain::session::Second;
use crate::domain::{AccountId, Action, DeviceId, Label, Lifetime, Rejection, UserId, sign_in};
use crate::secret::Secret;

/// The secret of a remembered device. Browsers receive it as a cookie, other clients as text.
#[derive(Debug)]
pub struct DeviceCookie {
    pub text: Secret<String>,
    pub lasts: Lifetime,
}

/// The steps of a request that sign in on a remembered device, and that remember a device.
const ON_DEVICE: u32 = 104;
const REMEMBERING: u32 = 105;

impl App {
    /// Finishes a sign-in that waits for its second step, with the cookie of a remembered device.
    ///
    /// # Errors
    /// [`Failure::FactorNeeded`] with the same challenge, unless the cookie belongs to a remembered device of the user.
    pub async fn sign_in_on_device(
        &self,
        challenge: Box<Challenge>,
        cookie: &str,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let (account, request) = (challenge.account, &request.attempt(ON_DEVICE));
        let view = self.rows_for(request).await?;
        let Some(flow) = self.open_flow(&view, account, &challenge.flow)? else {
            return Err(Failure::FactorNeeded(challenge));
        };
        let Some(device) = self.device_with(&view, account, flow.user, cookie)? else {
            return Err(Failure::FactorNeeded(challenge));
        };
        let proof = flow.proof(Second::Device { device });
        let tokens = self.finish(&view, account, &flow, proof, request).await;
        self.counts.tried(&tokens);
        match tokens {
            // The device was removed a moment ago.
            Err(Failure::Rejected(Rejection::BadCredentials)) => Err(Failure::FactorNeeded(challenge)),
            tokens => tokens,
        }
    }

    /// Remembers the browser of a user who has just proved a second factor in it. `before` is the cookie that the browser
    /// already has.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the device.
    pub async fn remember_device(
        &self,
        caller: &Caller,
        label: Label,
        before: Option<&str>,
        request: &Request,
    ) -> Result<DeviceCookie, Failure> {
        let (account, user, request) = (caller.account(), person(caller)?, &request.step(REMEMBERING));
        let view = self.rows_for(request).await?;
        let mut mint = self.mint(request)?;
        let (drawn, secret) = (DeviceId::new(mint.uuid()?), mint.device_secret()?);
        let known = match before {
            Some(cookie) => self.device_with(&view, account, user, cookie)?,
            None => None,
        };
        let (device, hash) = (known.unwrap_or(drawn), token::hash(secret.expose()));
        let action = Action::Factor(FactorCommand::RememberDevice { user, device, label, secret: hash });
        self.execute(&caller.command(request, Vec::new(), action), request).await?;
        let text = Secret::new(format!("{device}.{}", secret.expose()));
        Ok(DeviceCookie { text, lasts: sign_in::of(&view, account)?.remembers_for() })
    }

    /// The remembered device of the user that has this cookie.
    fn device_with(
        &self,
        view: &View,
        account: AccountId,
        user: UserId,
        cookie: &str,
    ) -> Result<Option<DeviceId>, Failure> {
        let Some((id, secret)) = cookie.split_once('.') else { return Ok(None) };
        let Ok(id) = id.parse::<DeviceId>() else { return Ok(None) };
        let known = factor::usable_devices_of(view, account, user, self.now(view))?;
        let shown = token::hash(secret);
        let is_it = known.iter().any(|device| device.id == id && token::is_same(&device.secret, &shown));
        Ok(is_it.then_some(id))
    }
}
