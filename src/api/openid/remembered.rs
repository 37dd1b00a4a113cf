//! Remembered devices: a checkbox in the second step of a sign-in, so that the next sign-ins need no second factor.

use super::passkeys::suggested_name;
use super::pending::PendingRequest;
use super::providers::pending_link;
use super::sign_in::in_time;
use super::texts::fill;
use super::visit::Visit;
use crate::app::factors::DeviceCookie;
use crate::app::tokens::Tokens;
use crate::app::{Caller, Failure, Request};
use crate::domain::{Label, sign_in};
use crate::http::problem::Problem;

/// The checkbox.
pub(super) struct RememberBox {
    pub(super) text: String,
    pub(super) is_ticked: bool,
}

/// The form field of a ticked checkbox.
const TICKED: &str = "remember=yes";

/// The checkbox in the state that the form had; `None` if the account remembers no devices.
pub(super) fn remember_box(visit: &Visit<'_>) -> Result<Option<RememberBox>, Problem> {
    let days = sign_in::of(&visit.view, visit.account)?.remember_days;
    let text = fill(visit.texts.remember_device, &[("days", &days.to_string())]);
    let is_ticked = is_ticked(visit)?;
    Ok((days > 0).then_some(RememberBox { text, is_ticked }))
}

fn is_ticked(visit: &Visit<'_>) -> Result<bool, Problem> {
    Ok(visit.call.form_text()?.split('&').any(|pair| pair == TICKED))
}

/// Remembers the browser after a second factor, if the checkbox is ticked. If this fails, the user is signed in anyway.
pub(super) async fn remember(
    visit: &Visit<'_>,
    caller: &Caller,
    request: &Request,
) -> Result<Option<DeviceCookie>, Problem> {
    if !is_ticked(visit)? {
        return Ok(None);
    }
    let label = Label::parse(&suggested_name(visit.call.headers()))?;
    let remembered = visit.api.app.remember_device(caller, label, visit.device_cookie(), request).await;
    Ok(remembered.ok())
}

/// Finishes a sign-in that needs a second factor if the browser is remembered, unless the pending request does not
/// accept a device instead, or the sign-in confirms a link.
pub(super) async fn or_on_device(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    opened: Result<Tokens, Failure>,
) -> Result<Tokens, Failure> {
    match (opened, visit.device_cookie()) {
        (Err(Failure::FactorNeeded(challenge)), Some(cookie))
            if pending.takes_device() && !pending_link::is_confirming(visit) =>
        {
            let request = visit.call.request_once();
            in_time(visit, visit.api.app.sign_in_on_device(challenge, cookie, &request)).await
        }
        (opened, _) => opened,
    }
}
