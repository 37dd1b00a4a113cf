//! `/me/{account}/delete`: users delete their own account, if its settings allow that. The next sign-in leads to
//! `/me/{account}/stay`, where they can keep it.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::assets;
use super::frame::{Frame, Section, html};
use super::page::{Page, page};
use super::time::Moment;
use crate::api::call::bad_id;
use crate::api::openid::{redirect, with_query};
use crate::api::{Answer, Route};
use crate::domain::console::ConsoleCommand;
use crate::domain::user::UserStatus;
use crate::domain::user::deletion::{self, DeletionCommand};
use crate::domain::{Action, Principal, UserId};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/me/{account}/delete", signed_in => ask),
        page!(POST "/me/{account}/delete", signed_in => leave),
        page!(GET "/me/{account}/stay", signed_in => offer),
        page!(POST "/me/{account}/stay", signed_in => stay),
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
    fn address(self, page: &Page<'_>) -> String {
        let base = page.issuer.endpoints.split("/oidc/").next().unwrap_or_default();
        let is_ours = |to: &String| {
            let rest = to.strip_prefix(base);
            rest.is_some_and(|rest| rest.starts_with('/')) && to.bytes().all(|byte| byte.is_ascii_graphic())
        };
        self.then.filter(is_ours).unwrap_or_else(|| format!("{base}/me/{}", page.account))
    }
}

/// The signed-in user.
fn own(page: &Page<'_>) -> Result<UserId, Problem> {
    match page.caller.principal() {
        Principal::User(user) => Ok(user),
        Principal::Service(_) | Principal::Subject(_) => Err(bad_id()),
    }
}

/// The command that schedules the deletion of a user. It also ends the sessions of the user.
pub(super) fn schedule(user: UserId) -> Action {
    Action::Console(ConsoleCommand::Deletions(DeletionCommand::Schedule { user }))
}

async fn ask(page: &Page<'_>) -> Answer {
    let user = own(page)?;
    if page.caller.is_root() {
        return redirect(&format!("/console/{}/users/{user}/delete-now", page.account));
    }
    let frame = Frame::new(page, Section::Me, "Delete my account")?;
    let is_allowed = page.may(page.view, &schedule(user))?;
    page.show(&Leave { frame, is_allowed })
}

/// Ends all sessions, including this one. So the response itself shows the result, without a redirect.
async fn leave(page: &Page<'_>) -> Answer {
    let user = own(page)?;
    let done = page.execute(schedule(user)).await?;
    let deletion = deletion::find(&done.view, page.account, user)?;
    let template = Left {
        style: assets::STYLE.path(),
        due: deletion.map(|deletion| Moment::new(deletion.due, done.at)),
        sign_in: with_query(&format!("{}/sign-in", page.issuer.endpoints), &[("page", "console")]),
    };
    html(StatusCode::OK, &template)
}

async fn offer(page: &Page<'_>) -> Answer {
    let then = page.call.query::<Purpose>()?.address(page);
    let deletion = deletion::find(page.view, page.account, own(page)?)?;
    let template = Stay {
        style: assets::STYLE.path(),
        due: deletion.map(|deletion| Moment::new(deletion.due, page.now())),
        once: page.app.draw_id(&page.call.request_once())?.to_string(),
        then,
    };
    html(StatusCode::OK, &template)
}

/// Redirects to a page with a link to continue: after a form, the CSP (`form-action`) blocks redirects to an application.
async fn stay(page: &Page<'_>) -> Answer {
    let purpose: Purpose = page.form()?;
    page.execute(Action::SetUserStatus { user: own(page)?, status: UserStatus::Active }).await?;
    redirect(&with_query(&format!("/me/{}/stay", page.account), &[("then", &purpose.address(page))]))
}
