//! `/me/{account}/delete`: users delete their own account, if its settings allow that. The next sign-in leads to
//! `/me/{account}/stay`, where they can keep it.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::assets;
use super::frame::{Frame, Section, html, show};
use super::signed_in::SignedIn;
use super::time::Moment;
use super::undo::may;
use crate::api::call::{Call, bad_id};
use crate::api::openid::{redirect, with_query};
use crate::api::{Answer, Api, Route, route};
use crate::domain::console::ConsoleCommand;
use crate::domain::user::UserStatus;
use crate::domain::user::deletion::{self, DeletionCommand};
use crate::domain::{Action, Principal, UserId};
use crate::http::form;
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/me/{account}/delete", SignedIn => ask),
        route!(POST "/me/{account}/delete", SignedIn => leave),
        route!(GET "/me/{account}/stay", SignedIn => offer),
        route!(POST "/me/{account}/stay", SignedIn => stay),
    ]
}

#[derive(Template)]
#[template(path = "leave.html", config = "src/api/console/pages/askama.toml")]
struct Leave {
    frame: Frame,
    is_allowed: bool,
}

#[derive(Template)]
#[template(path = "left.html", config = "src/api/console/pages/askama.toml")]
struct Left {
    style: &'static str,
    /// The time at which the account is deleted.
    due: Option<Moment>,
    sign_in: String,
}

#[derive(Template)]
#[template(path = "stay.html", config = "src/api/console/pages/askama.toml")]
struct Stay {
    style: &'static str,
    /// `None` if the user has just kept the account.
    due: Option<Moment>,
    /// The idempotency key: a form that is sent twice acts only once.
    once: String,
    /// The address for which the user has signed in.
    then: String,
}

#[derive(Deserialize)]
struct Purpose {
    then: Option<String>,
}

impl Purpose {
    /// The address to continue at. It must be an address of this cluster, because anybody may have made the link.
    fn address(self, signed: &SignedIn) -> String {
        let base = signed.place.endpoints.split("/oidc/").next().unwrap_or_default();
        let is_ours = |to: &String| {
            let rest = to.strip_prefix(base);
            rest.is_some_and(|rest| rest.starts_with('/')) && to.bytes().all(|byte| byte.is_ascii_graphic())
        };
        self.then.filter(is_ours).unwrap_or_else(|| format!("{base}/me/{}", signed.account))
    }
}

/// The signed-in user.
fn own(signed: &SignedIn) -> Result<UserId, Problem> {
    match signed.caller.principal() {
        Principal::User(user) => Ok(user),
        Principal::Service(_) | Principal::Subject(_) => Err(bad_id()),
    }
}

/// The command that schedules the deletion of a user. It also ends the sessions of the user.
pub(super) fn schedule(user: UserId) -> Action {
    Action::Console(ConsoleCommand::Deletions(DeletionCommand::Schedule { user }))
}

async fn ask(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let user = own(signed)?;
    if signed.caller.is_root() {
        return redirect(&format!("/console/{}/users/{user}/delete-now", signed.account));
    }
    let frame = Frame::new(api, call, signed, Section::Me, "Delete my account")?;
    let is_allowed = may(api, signed, &signed.view, &schedule(user))?;
    show(signed, call, StatusCode::OK, &Leave { frame, is_allowed })
}

/// Ends all sessions, including this one. So the response itself shows the result, without a redirect.
async fn leave(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let (user, request) = (own(signed)?, signed.request(call)?);
    let done = signed.execute(api, &request, Vec::new(), schedule(user)).await;
    let done = done.map_err(|failure| signed.refused(call, failure))?;
    let deletion = deletion::find(&done.view, signed.account, user)?;
    let page = Left {
        style: assets::STYLE.path(),
        due: deletion.map(|deletion| Moment::new(deletion.due, done.at)),
        sign_in: with_query(&format!("{}/sign-in", signed.place.endpoints), &[("page", "console")]),
    };
    html(StatusCode::OK, &page)
}

async fn offer(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let then = call.query::<Purpose>()?.address(signed);
    let deletion = deletion::find(&signed.view, signed.account, own(signed)?)?;
    let page = Stay {
        style: assets::STYLE.path(),
        due: deletion.map(|deletion| Moment::new(deletion.due, signed.now(api))),
        once: api.app.draw_id(&call.request_once())?.to_string(),
        then,
    };
    html(StatusCode::OK, &page)
}

/// Redirects to a page with a link to continue: after a form, the CSP (`form-action`) blocks redirects to an application.
async fn stay(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let purpose: Purpose = form::parse(call.form_text()?.as_bytes())?;
    let (user, request) = (own(signed)?, signed.request(call)?);
    let action = Action::SetUserStatus { user, status: UserStatus::Active };
    let done = signed.execute(api, &request, Vec::new(), action).await;
    done.map_err(|failure| signed.refused(call, failure))?;
    redirect(&with_query(&format!("/me/{}/stay", signed.account), &[("then", &purpose.address(signed))]))
}
