//! Deletes a user, who can be restored for some days. Irreversible commands have a confirmation page with their consequences.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::{About, activity, credentials, page_of, tab_of, user_in};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::console::bulk::{restoring, revision_for_restoring};
use crate::assets;
use crate::domain::console::ConsoleCommand;
use crate::domain::factor::{self, FactorCommand};
use crate::domain::user::{self, UserStatus, deleted_logins, deletion};
use crate::domain::{AccountId, Action, FactorId, Principal, Resource, UserId};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section, Undo, html};
use crate::http::problem::Problem;
use crate::http::query;
use crate::members::{called, quoted};
use crate::offboarding::landing_page;
use crate::page::Page;
use crate::time::Moment;
use crate::undo::Reversible;

/// The factor in a form or in a query.
#[derive(Deserialize)]
struct OneFactor {
    factor: String,
    /// Set if its removal also signs the user out.
    sign_out: Option<String>,
}

#[derive(Template)]
#[template(path = "user_remove_factor.html", config = "pages/askama.toml")]
struct RemoveFactorPage {
    frame: Frame,
    user: UserId,
    factor: FactorId,
    text: String,
    is_own: bool,
    may_sign_out: bool,
}

#[derive(Template)]
#[template(path = "user_delete.html", config = "pages/askama.toml")]
struct DeletePage {
    frame: Frame,
    id: UserId,
    back: String,
    /// For a root user, whose deletion closes the account: the number of users, such as "2 users are".
    closes: Option<String>,
    /// The name that must be typed.
    name: String,
    keeps_login: bool,
    input: Option<String>,
}

/// The page for a root user who has closed the account, which has no other pages any more.
#[derive(Template)]
#[template(path = "closed.html", config = "pages/askama.toml")]
struct Closed {
    style: &'static str,
    account: AccountId,
}

/// The scheduled deletion of a user.
pub(super) struct Leaving {
    /// The principal who scheduled it; `None` for the user.
    pub(super) by: Option<String>,
    pub(super) due: Moment,
    pub(super) may_restore: bool,
    /// Whether the audit log will still show the user's login afterwards.
    pub(super) keeps_login: bool,
}

/// The maximum number of users that are counted in the account.
const COUNTED: usize = 1_000;

impl OneFactor {
    fn id(&self) -> Result<FactorId, Problem> {
        self.factor.parse().map_err(|_| bad_id())
    }
}

pub(super) async fn ask_about_factor(page: &Page<'_>) -> Answer {
    let about = About::to_change(page)?;
    let (rows, account, user) = (about.permit.rows(), about.permit.account(), about.user.id);
    let factor = credentials::existing(&about, &page.call.query::<OneFactor>()?.factor)?;
    let id = factor.id;
    let others = factor::usable(rows, account, user)?.iter().filter(|other| other.id != id).count();
    let rest = if factor::is_required_because_of(rows, account, &about.user, id, about.now)? {
        "The password alone will then be enough."
    } else if others == 0 {
        "It is the last factor, so the recovery codes are removed too."
    } else {
        "The other factors keep working."
    };
    let text = format!("{} can no longer be used to sign in. {rest}", quoted(factor.label.as_str()));
    let principal = Principal::User(user);
    page.show(&RemoveFactorPage {
        frame: Frame::new(page, Section::Users, "Remove this factor?")?,
        user,
        factor: id,
        text,
        is_own: principal == page.caller.principal(),
        may_sign_out: about.may(&Action::EndSessions { principal, except: None })?,
    })
}

pub(super) async fn remove_factor(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let form = page.form::<OneFactor>()?;
    let signs_out = form.sign_out.is_some();

    page.execute(factor::removal(user, form.id()?, signs_out, page.caller.session())).await?;
    let text = match (signs_out, Principal::User(user) == page.caller.principal()) {
        (true, true) => "The factor was removed, and your other sessions were revoked.",
        (true, false) => "The factor was removed, and the user's sessions were revoked.",
        (false, _) => "The factor was removed. No session was revoked.",
    };
    page.done(&tab_of(page, user, "security"), text, None)
}

pub(super) async fn ask_about_factors(page: &Page<'_>) -> Answer {
    let about = About::to_change(page)?;
    let name = quoted(&called(&about.user));
    let text = format!(
        "This removes all authenticator apps, passkeys and recovery codes of {name}, and signs the user out of Conclave. Until a new \
         factor is added, the password alone is enough to sign in, so verify the identity of the person who asks."
    );
    let (user, title) = (about.user.id, "Reset MFA?");
    let frame = Frame::new(page, Section::Users, title)?;
    let same = by_api(&frame, "POST", &format!("users/{user}/factors/reset"));
    ask_first(page, frame, text, "Reset MFA", page_of(page, user), same)
}

pub(super) async fn reset_factors(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let action = Action::Factor(FactorCommand::Reset { user });
    page.execute(action).await?;
    let text =
        "MFA was reset, and the user was signed out of Conclave. Sessions inside applications may continue.";
    page.done(&tab_of(page, user, "security"), text, None)
}

impl Leaving {
    pub(super) fn new(about: &About<'_>) -> Result<Option<Self>, Problem> {
        let user = about.user.id;
        let found = deletion::find(about.permit.rows(), about.permit.account(), user)?;
        let Some(deletion) = found else { return Ok(None) };
        let by = match deletion.by {
            _ if deletion.is_own(user) => None,
            Some(principal) => Some(activity::name_of_principal(about, &principal)?),
            None => Some("the cluster".to_owned()),
        };
        let may_restore = about.may(&status(user, UserStatus::Active))?;
        let keeps_login = deleted_logins::are_kept(about.permit.rows(), about.permit.account())?;
        Ok(Some(Self { by, due: about.moment(deletion.due), may_restore, keeps_login }))
    }
}

fn status(user: UserId, status: UserStatus) -> Action {
    Action::SetUserStatus { user, status }
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let path = page_of(page, user);
    let change = Reversible {
        action: schedule(user),
        message: "The user was deleted, and can be restored for 7 days.".to_owned(),
        opposite: status(user, UserStatus::Active),
        undo: Undo { action: format!("{path}/restore"), fields: Vec::new() },
        resource: Some(Resource::User(user)),
    };
    change.execute(page, &landing_page(page, user, path)?).await
}

pub(super) async fn restore(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let path = page_of(page, user);
    let rows = page.rows()?;
    if deletion::find(&rows, page.account, user)?.is_none() {
        return page.done(&path, "No changes were needed.", None);
    }
    let action = restoring(&rows, page.account, user)?;
    let message = if deletion::stays_disabled(&rows, page.account, user)? {
        "The user was restored, and is still disabled."
    } else {
        "The user was restored and can sign in again."
    };
    let change = Reversible {
        action,
        message: message.to_owned(),
        opposite: schedule(user),
        undo: Undo { action: format!("{path}/delete"), fields: Vec::new() },
        resource: Some(Resource::User(user)),
    };
    change.execute_if(page, &path, revision_for_restoring(&rows, page.account, user)?).await
}

pub(super) async fn ask_about_user(page: &Page<'_>) -> Answer {
    delete_page(page, None)
}

fn delete_page(page: &Page<'_>, input: Option<String>) -> Answer {
    let about = About::to_change(page)?;
    let name = called(&about.user);
    let (title, closes) = if about.user.is_root {
        let users = user::list(about.permit.rows(), about.permit.account(), None, COUNTED + 1)?.len();
        let users = if users == 1 {
            "1 user is".to_owned()
        } else if users > COUNTED {
            format!("more than {COUNTED} users are")
        } else {
            format!("{users} users are")
        };
        ("Close this account?".to_owned(), Some(users))
    } else {
        (format!("Delete {} permanently?", quoted(&name)), None)
    };
    let status = if input.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let template = DeletePage {
        frame: Frame::new(page, Section::Users, title)?,
        id: about.user.id,
        back: page_of(page, about.user.id),
        closes,
        name: about.user.login(),
        keeps_login: deleted_logins::are_kept(page.view, page.account)?,
        input,
    };
    page.render(status, &template)
}

/// The name must be typed, so that a wrong click does not delete a user.
pub(super) async fn delete_now(page: &Page<'_>) -> Answer {
    let id = user_in(page.call)?;
    let (given, _) = query::split_off(page.call.form_text()?, "name");
    let input = given.into_iter().next().unwrap_or_default();
    let rows = page.rows()?;
    let found = user::find(&rows, page.account, id)?.ok_or_else(bad_id)?.value;
    if input.trim().to_lowercase() != found.login().to_lowercase() {
        return delete_page(page, Some(input));
    }
    page.execute(Action::DeleteUser { user: id }).await?;
    if found.is_root {
        return html(StatusCode::OK, &Closed { style: assets::STYLE.path(), account: page.account });
    }
    let users = format!("/console/{}/users", page.account);
    page.done(
        &landing_page(page, id, users)?,
        "The user was deleted permanently. The username and the email address are available again.",
        None,
    )
}

/// The command that schedules the deletion of a user. It also ends the user's sessions.
const fn schedule(user: UserId) -> Action {
    Action::Console(ConsoleCommand::Deletions(deletion::DeletionCommand::Schedule { user }))
}
