//! Keeps an administrator out of the console while an access policy withholds the rights, and says how to get in.

use serde_json::json;

use super::frame::LINKS;
use super::signed_in::{SignedIn, ask_for_sign_in, sign_in_url};
use crate::api::call::Call;
use crate::domain::Rejection;
use crate::domain::openid::assurance::Assurance;
use crate::http::failures::{DENIED_BY_POLICY, describe_step_up};
use crate::http::problem::Problem;

/// Runs before every page. It alone guards the pages of operators, whose rights are no permissions.
pub(super) fn check(call: &Call, signed: &SignedIn) -> Result<(), Problem> {
    if !call.route.contains(" /console") {
        return Ok(());
    }
    let passed = signed.caller.must_pass_policies_if_administrator(&signed.view);
    passed.map_err(|rejection| explain(call, signed, rejection, false))
}

/// `is_of_command`: the command of a form was decided, so the form needs another idempotency key.
pub(super) fn explain(call: &Call, signed: &SignedIn, rejection: Rejection, is_of_command: bool) -> Problem {
    let my_account = json!(["My account", format!("/me/{}", signed.account)]);
    let Rejection::StepUpByPolicy { assurance, max_age } = rejection else {
        if !rejection.is_by_policy() {
            return rejection.into();
        }
        return Problem::forbidden(DENIED_BY_POLICY, describe_denial(call)).with(LINKS, vec![my_account]);
    };

    let needs_passkey = assurance == Assurance::Passkey;
    let page = if needs_passkey { "console_passkey" } else { "console_step_up" };
    let sign_in = sign_in_url(call, &signed.issuer, signed.account, page);
    let why = describe_step_up(assurance, max_age);

    // The sign-in page asks for any factor that the user has. If that may not be enough, a redirect could lead back here forever.
    let has_factor = signed.browser.within_reach >= assurance;
    let is_enough = signed.browser.assurance >= assurance || (has_factor && !needs_passkey);
    if is_enough || call.route.starts_with("POST ") {
        return ask_for_sign_in(call, sign_in, &why, is_of_command);
    }

    let mut links = vec![json!(["Sign in again", sign_in]), my_account];
    if !has_factor {
        let label = if needs_passkey { "Add a passkey" } else { "Set up MFA" };
        links.insert(0, json!([label, format!("{}/factors", signed.issuer.endpoints)]));
    }
    Problem::forbidden(DENIED_BY_POLICY, why).with(LINKS, links)
}

/// Deliberately names neither the policy nor a network.
fn describe_denial(call: &Call) -> String {
    let address = call
        .address()
        .map_or_else(|| "unknown, because a proxy hides it".to_owned(), |own| format!("`{own}`"));
    format!(
        "An access policy does not allow you to administer this account from here. Your IP address is {address}. Connect \
         from an allowed network, such as your VPN, or ask another administrator."
    )
}
