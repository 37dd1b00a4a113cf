//! The tab Your data: users download their data, and delete their account if its settings allow that. The next sign-in
//! leads to `/me/{account}/stay`, where they can keep it.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;

use super::error::{Card, CardForm};
use super::frame::Frame;
use super::time::date;
use super::{Me, Tab};
use crate::api::Answer;
use crate::api::openid::texts::fill;
use crate::api::openid::{redirect, with_query};
use crate::domain::console::ConsoleCommand;
use crate::domain::user::UserStatus;
use crate::domain::user::deletion::{self, DeletionCommand};
use crate::domain::{Action, Rejection};
use crate::frame::html;

#[derive(Template)]
#[template(path = "data.html", config = "me/pages/askama.toml")]
struct DataPage {
    frame: Frame,
    /// When the account will be deleted, as a sentence.
    deletion: Option<String>,
    may_delete: bool,
    /// The deletion of the root user closes the whole account.
    is_root: bool,
}

#[derive(Template)]
#[template(path = "delete.html", config = "me/pages/askama.toml")]
struct DeletePage {
    frame: Frame,
    may_delete: bool,
}

#[derive(Deserialize)]
struct Purpose {
    /// The URL for which the user has signed in.
    then: Option<String>,
}

impl Purpose {
    /// The URL to continue at. It must be one of this cluster, because anybody may have made the link.
    fn url(self, me: &Me<'_>) -> String {
        let base = me.page.issuer.endpoints.split("/oidc/").next().unwrap_or_default();
        let is_ours = |to: &String| {
            let rest = to.strip_prefix(base);
            rest.is_some_and(|rest| rest.starts_with('/')) && to.bytes().all(|byte| byte.is_ascii_graphic())
        };
        self.then.filter(is_ours).unwrap_or_else(|| format!("{base}{}", me.url(Tab::Profile)))
    }
}

/// When the account will be deleted, as a sentence; `None` if no deletion is scheduled in these rows.
pub(super) fn deletion_due(me: &Me<'_>, rows: &View) -> Result<Option<String>, Rejection> {
    let deletion = deletion::find(rows, me.page.account, me.user.id)?;
    Ok(deletion.map(|deletion| fill(me.t.deletion_due, &[("date", &date(deletion.due))])))
}

pub(super) async fn show(me: &Me<'_>) -> Answer {
    let (frame, deletion) = (Frame::new(me, Tab::Data)?, deletion_due(me, me.page.view)?);
    let may_delete = me.page.may(me.page.view, &schedule(me))?;
    me.page.show(&DataPage { frame, deletion, may_delete, is_root: me.user.is_root })
}

pub(super) async fn export(me: &Me<'_>) -> Answer {
    crate::export::export(me.page).await
}

pub(super) async fn confirm_deletion(me: &Me<'_>) -> Answer {
    let page = me.page;
    if me.user.is_root {
        return redirect(&format!("/console/{}/users/{}/delete-now", page.account, me.user.id));
    }
    let frame = Frame { title: me.t.delete_account, ..Frame::new(me, Tab::Data)? };
    page.show(&DeletePage { frame, may_delete: page.may(page.view, &schedule(me))? })
}

/// Ends all sessions, including this one. So the response itself shows the result, without a redirect.
pub(super) async fn delete(me: &Me<'_>) -> Answer {
    let (t, done) = (me.t, me.page.execute(schedule(me)).await?);
    let title = deletion_due(me, &done.view)?.unwrap_or_else(|| t.signed_out.to_owned());
    let parameters = [("page", "me"), ("ui_locales", t.tag)];
    let sign_in = with_query(&format!("{}/sign-in", me.page.issuer.endpoints), &parameters);
    html(
        StatusCode::OK,
        &Card { link: Some((&sign_in, t.sign_in)), ..Card::new(me, "trash", &title, t.keep_hint)? },
    )
}

pub(super) async fn offer_to_stay(me: &Me<'_>) -> Answer {
    let (page, t) = (me.page, me.t);
    let then = page.call.query::<Purpose>()?.url(me);
    let link = Some((then.as_str(), t.proceed));
    let Some(title) = deletion_due(me, page.view)? else {
        return html(StatusCode::OK, &Card { link, ..Card::new(me, "check", t.account_kept, "")? });
    };
    let (action, once) = (page.call.path(), page.app.draw_id(&page.call.request_once())?.to_string());
    let form = CardForm {
        action: &action,
        fields: vec![("once", once.as_str()), ("then", then.as_str())],
        label: t.keep_account,
    };
    html(StatusCode::OK, &Card { form: Some(form), link, ..Card::new(me, "trash", &title, "")? })
}

/// Redirects to a page with a link to continue: after a form, the CSP (`form-action`) blocks redirects to an application.
pub(super) async fn stay(me: &Me<'_>) -> Answer {
    let purpose: Purpose = me.page.form()?;
    me.page.execute(Action::SetUserStatus { user: me.user.id, status: UserStatus::Active }).await?;
    redirect(&with_query(&format!("{}/stay", me.url(Tab::Profile)), &[("then", &purpose.url(me))]))
}

/// The command that schedules the deletion. It also ends the sessions of the user.
const fn schedule(me: &Me<'_>) -> Action {
    Action::Console(ConsoleCommand::Deletions(DeletionCommand::Schedule { user: me.user.id }))
}
