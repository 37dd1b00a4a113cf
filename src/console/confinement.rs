//! Keeps a session from an organization's identity provider on the pages of that organization.
//!
//! Whoever runs that provider can open such a session for any linked user. So it must see nothing else of the user, and every
//! page is denied unless it is listed here.

use askama::Template;
use serde::{Deserialize, Serialize};
use warp::http::StatusCode;
use warp::reply::Response;

use super::frame::html;
use super::me;
use super::signed_in::{SignedIn, ask_for_sign_in, sign_in_url};
use crate::api::call::Call;
use crate::api::openid::texts::{Texts, fill};
use crate::domain::Rejection;
use crate::domain::organization;
use crate::http::problem::Problem;

/// What the page of a denial shows. It travels in the problem.
#[derive(Serialize, Deserialize)]
struct Denial {
    account: String,
    organization: String,
    sign_in: String,
    styles: Vec<String>,
}

#[derive(Template)]
#[template(path = "confined.html", config = "me/pages/askama.toml")]
struct DeniedPage {
    t: &'static Texts,
    denial: Denial,
    text: String,
    back: String,
}

/// The code of the problem, and its member with the [`Denial`].
const CONFINED: &str = "confined";
const WHY: &str = "This sign-in is good for one organization only.";
/// The list has only that organization, and the other page ends a step-up.
const ALLOWED: [&str; 2] = ["GET /me/{account}/organizations", "GET /me/{account}/signed-in"];
const PAGES_OF_ONE: &str = " /me/{account}/organizations/{organization}";

/// Runs before every page. Another organization gets the same denial as one that does not exist.
pub(super) fn check(call: &Call, signed: &SignedIn) -> Result<(), Problem> {
    let SignedIn { view, account, issuer, caller, .. } = signed;
    let Some(id) = caller.confinement() else { return Ok(()) };
    let own = organization::find(view, *account, id)?.ok_or(Rejection::Unauthenticated)?.value;

    let named = organization::resolve(view, *account, call.parameter("organization"))?;
    let is_own_page = call.route.contains(PAGES_OF_ONE) && named.is_some_and(|row| row.value.id == id);
    if is_own_page || ALLOWED.contains(&call.route) {
        return Ok(());
    }

    // The steps that add a factor begin and end there. For this session, the list has their buttons.
    if call.route == "GET /me/{account}/security" {
        let query =
            Some(call.query_text()).filter(|text| !text.is_empty()).map_or_default(|text| format!("?{text}"));
        return Err(ask_for_sign_in(call, format!("/me/{account}/organizations{query}"), WHY, false));
    }

    let denial = Denial {
        account: account.to_string(),
        organization: own.name.to_string(),
        sign_in: without_sso(&sign_in_url(call, issuer, *account, "console")),
        styles: me::styles(view, *account)?,
    };
    let denial = serde_json::to_value(denial).map_err(|_| Problem::internal())?;
    Err(Problem::forbidden(CONFINED, WHY).with(CONFINED, denial))
}

/// The URL of a sign-in form that does not send an address to its provider again.
pub(super) fn without_sso(sign_in: &str) -> String {
    format!("{sign_in}&local=yes")
}

/// The page for a problem of [`check`]; `None` for any other.
pub(super) fn render(problem: &Problem, t: &'static Texts) -> Option<Response> {
    let denial = Denial::deserialize(problem.extra().get(CONFINED)?).ok()?;
    let name = [("app", denial.organization.as_str())];
    let page = DeniedPage { t, text: fill(t.confined_session, &name), back: fill(t.back_to, &name), denial };
    html(StatusCode::FORBIDDEN, &page).ok()
}
