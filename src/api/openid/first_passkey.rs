//! The passkey that the link of a new user offers before a password.

use serde_json::Value;

use super::factor::{PendingSignIn, complete_sign_in};
use super::passkeys::{Elsewhere, default_name, elsewhere};
use super::pending::PendingRequest;
use super::registration::{TypedNames, explain_if_waiting, not_signed_in_page, resume};
use super::sign_in::{self, Refusal, browser_terms, code_refusal, in_time};
use super::visit::Visit;
use crate::Answer;
use crate::app::first_passkey::{Joined, NewPasskeyUser};
use crate::app::{Failure, Request};
use crate::domain::{Label, Rejection, factor};
use crate::http::problem::Problem;

/// `None` if the link can only set a password.
pub(super) fn offer(visit: &Visit<'_>, token: &str) -> Result<Option<Elsewhere>, Problem> {
    let is_offered = visit.api.app.offers_first_passkey(&visit.view, visit.account)?;
    Ok(elsewhere(visit, visit.at("link", &[("t", token)])).filter(|_| is_offered))
}

pub(super) async fn join(
    visit: &Visit<'_>,
    token: &str,
    names: TypedNames,
    (flow, credential): (String, Value),
    request: &Request,
) -> Result<Joined, Failure> {
    let TypedNames { name, first_name, last_name } = names;
    let label = Label::parse(&default_name(visit, false))?;
    let new = NewPasskeyUser { name, first_name, last_name, label, flow, credential };
    visit.api.app.join_with_passkey(visit.account, token, new, request).await
}

/// Why the passkey was not added, if the user can try again or choose a password.
pub(super) fn explain(visit: &Visit<'_>, failure: &Failure) -> Option<Refusal> {
    if matches!(failure, Failure::Rejected(Rejection::Invalid { .. })) {
        Some(Refusal::invalid(visit.texts.try_again))
    } else if *failure == Failure::Rejected(Rejection::AddressUnproven) {
        Some(Refusal::invalid(visit.texts.choose_password))
    } else {
        code_refusal(visit, failure)
    }
}

/// Signs the new user in. If her passkey has turned MFA on, she first gets the recovery codes that she would need without it.
pub(super) async fn welcome(
    visit: Visit<'_>,
    pending: PendingRequest,
    joined: &Joined,
    request: &Request,
) -> Answer {
    if let Some(page) = explain_if_waiting(&visit, &joined.done, joined.user)? {
        return Ok(page);
    }

    let (app, account) = (&visit.api.app, visit.account);
    let terms = browser_terms(&visit, &pending, false);
    let Ok(tokens) = in_time(&visit, app.sign_in_joined(account, joined, &terms, request)).await else {
        return not_signed_in_page(&visit, &pending);
    };

    if factor::is_on(&joined.done.view, account, joined.user, joined.done.at)? {
        let step = PendingSignIn { flow: "", login: "", keep_signed_in: false, is_change: false };
        return complete_sign_in(visit, pending, tokens, step, true).await;
    }
    sign_in::complete_sign_in(visit, tokens, false, |visit| resume(visit, pending)).await
}
