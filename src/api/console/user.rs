//! `/console/{account}/users/{user}`: all data of a user, and all commands for the user. If the user cannot sign in, the reason
//! comes first, with the button that solves the problem.

mod activity;
mod changes;
mod edit;
mod language;
mod mails;
mod memberships;
pub(super) mod own;
mod parts;
mod powers;
mod removal;
mod why;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::export::must_see;
use super::frame::{Frame, Section, show};
use super::members::{Typed, called};
use super::signed_in::SignedIn;
use super::time::Moment;
use super::undo::{may, must_hold};
use crate::api::call::{Call, bad_id};
use crate::api::{Answer, Api, Route, route};
use crate::app::permit::{ReadAudit, ReadUsers, Reading};
use crate::app::{Failure, Permit};
use crate::domain::authority::permission;
use crate::domain::user::{self, User, UserStatus};
use crate::domain::{Action, Principal, Rejection, Stored, Timestamp, UserId, operator};
use crate::http::problem::Problem;
use activity::Act;
use memberships::{Groups, Roles};
use parts::{Button, Devices, Factors, Profile, Sessions};
use powers::Powers;
use removal::Leaving;
use why::Why;

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/{account}/users/{user}", SignedIn => user_page),
        route!(GET "/console/{account}/users/{user}/edit", SignedIn => edit::show_form),
        route!(POST "/console/{account}/users/{user}/edit", SignedIn => edit::save),
        route!(POST "/console/{account}/users/{user}/disable", SignedIn => changes::disable),
        route!(POST "/console/{account}/users/{user}/enable", SignedIn => changes::enable),
        route!(POST "/console/{account}/users/{user}/unlock", SignedIn => changes::unlock),
        route!(POST "/console/{account}/users/{user}/end-session", SignedIn => changes::end_session),
        route!(POST "/console/{account}/users/{user}/end-sessions", SignedIn => changes::end_sessions),
        route!(POST "/console/{account}/users/{user}/forget-devices", SignedIn => changes::forget_devices),
        route!(POST "/console/{account}/users/{user}/mail-password", SignedIn => mails::mail_password),
        route!(POST "/console/{account}/users/{user}/password-link", SignedIn => mails::show_password_link),
        route!(POST "/console/{account}/users/{user}/verify-email", SignedIn => mails::verify_email),
        route!(POST "/console/{account}/users/{user}/add-role", SignedIn => memberships::add_role),
        route!(POST "/console/{account}/users/{user}/remove-role", SignedIn => memberships::remove_role),
        route!(POST "/console/{account}/users/{user}/same-roles", SignedIn => memberships::same_roles),
        route!(POST "/console/{account}/users/{user}/set-roles", SignedIn => memberships::set_roles),
        route!(POST "/console/{account}/users/{user}/add-group", SignedIn => memberships::add_group),
        route!(POST "/console/{account}/users/{user}/remove-group", SignedIn => memberships::remove_group),
        route!(GET "/console/{account}/users/{user}/remove-factor", SignedIn => removal::ask_about_factor),
        route!(POST "/console/{account}/users/{user}/remove-factor", SignedIn => removal::remove_factor),
        route!(GET "/console/{account}/users/{user}/reset-factors", SignedIn => removal::ask_about_factors),
        route!(POST "/console/{account}/users/{user}/reset-factors", SignedIn => removal::reset_factors),
        route!(POST "/console/{account}/users/{user}/delete", SignedIn => removal::delete),
        route!(POST "/console/{account}/users/{user}/restore", SignedIn => removal::restore),
        route!(GET "/console/{account}/users/{user}/delete-now", SignedIn => removal::ask_about_user),
        route!(POST "/console/{account}/users/{user}/delete-now", SignedIn => removal::delete_now),
    ]
}

#[derive(Template)]
#[template(path = "user.html", config = "src/api/console/pages/askama.toml")]
struct UserPage {
    frame: Frame,
    /// The address of this page.
    path: String,
    /// Whether the user is an operator of the cluster with more rights than the signed-in user.
    is_operator: bool,
    leaving: Option<Leaving>,
    why: Option<Why>,
    buttons: Vec<Button>,
    may_edit: bool,
    may_delete: bool,
    profile: Profile,
    factors: Factors,
    roles: Roles,
    groups: Option<Groups>,
    powers: Powers,
    sessions: Option<Sessions>,
    devices: Devices,
    activity: Option<Vec<Act>>,
    /// The address of the export, if the signed-in user may download it.
    export: Option<String>,
}

/// A rejected value of a field on the page.
struct Wrong {
    field: &'static str,
    typed: Typed,
}

/// The user whom a page is about, and the signed-in user.
struct About<'p> {
    api: &'p Api,
    signed: &'p SignedIn,
    permit: Permit<ReadUsers>,
    user: User,
    /// The revision of the user's row.
    revision: u64,
    now: Timestamp,
    /// The address of the page.
    page: String,
}

#[derive(Deserialize)]
struct Asked {
    /// The permission to check for this user.
    permission: Option<String>,
}

impl Wrong {
    /// The rejected value if it belongs to this field, or else an empty one.
    fn at(field: &str, wrong: &mut Option<Self>) -> Typed {
        wrong.take_if(|wrong| wrong.field == field).map(|wrong| wrong.typed).unwrap_or_default()
    }
}

impl<'p> About<'p> {
    /// 403 without `iam:users:read`, 404 for an unknown user. A path without a user is that of the user's own pages, which
    /// require no permission.
    fn new(api: &'p Api, call: &Call, signed: &'p SignedIn) -> Result<Self, Problem> {
        let (caller, view) = (&signed.caller, &signed.view);
        let (id, permit, page) = if call.parameter("user").is_empty() {
            let own = caller.principal();
            let permit = caller.authorize_about::<ReadUsers>(&own, view, view)?;
            (own.id().parse::<UserId>().map_err(|_| bad_id())?, permit, format!("/me/{}", signed.account))
        } else {
            let (permit, id) = (caller.authorize::<ReadUsers>(view, view)?, user_in(call)?);
            (id, permit, page_of(signed, id))
        };
        let found = user::find(permit.rows(), permit.account(), id)?;
        let found = found.filter(|row| row.value.status != UserStatus::Deleted);
        let missing = || Problem::not_found("There is no such user any more, or there never was.");
        let Stored { revision, value: user } = found.ok_or_else(missing)?;
        Ok(Self { api, signed, permit, user, revision, now: signed.now(api), page })
    }

    /// The same for pages with a form that requires `iam:users:write`, except for the user's own data.
    fn to_change(api: &'p Api, call: &Call, signed: &'p SignedIn) -> Result<Self, Problem> {
        let about = Self::new(api, call, signed)?;
        if !about.is_own() {
            must_hold(signed, permission::WRITE_USERS)?;
        }
        Ok(about)
    }

    fn principal(&self) -> Principal {
        Principal::User(self.user.id)
    }

    /// Whether the page is about the signed-in user.
    fn is_own(&self) -> bool {
        self.signed.caller.principal() == self.principal()
    }

    /// The section of the console to which the page belongs.
    fn section(&self) -> Section {
        if self.page.starts_with("/me/") { Section::Me } else { Section::Users }
    }

    /// A permit to read more data of the user. Users may read all their own data.
    fn permit_for<R: Reading>(&self) -> Result<Option<Permit<R>>, Problem> {
        if !self.is_own() {
            return permit_for(self.signed);
        }
        let view = &self.signed.view;
        Ok(Some(self.signed.caller.authorize_about(&self.principal(), view, view)?))
    }

    /// Whether the signed-in user may run the action. Otherwise the page has no button for it.
    fn may(&self, action: &Action) -> Result<bool, Problem> {
        Ok(may(self.api, self.signed, &self.signed.view, action)?)
    }

    fn moment(&self, at: Timestamp) -> Moment {
        Moment::new(at, self.now)
    }
}

/// The user in the path.
fn user_in(call: &Call) -> Result<UserId, Problem> {
    call.parameter("user").parse().map_err(|_| bad_id())
}

/// The address of a user's page.
fn page_of(signed: &SignedIn, user: UserId) -> String {
    format!("/console/{}/users/{user}", signed.account)
}

/// A permit to read, if the signed-in user may have it.
fn permit_for<R: Reading>(signed: &SignedIn) -> Result<Option<Permit<R>>, Problem> {
    match signed.caller.authorize::<R>(&signed.view, &signed.view) {
        Ok(permit) => Ok(Some(permit)),
        Err(Failure::Rejected(Rejection::Forbidden(_))) => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

async fn user_page(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    show_user(api, call, signed, None).await
}

/// The page, with the error of a submitted form.
async fn show_user(api: &Api, call: &Call, signed: &SignedIn, mut wrong: Option<Wrong>) -> Answer {
    let status = if wrong.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let about = About::new(api, call, signed)?;
    let log = permit_for::<ReadAudit>(signed)?;
    let deadline = call.context.deadline;
    let leaving = Leaving::new(&about)?;
    // The scheduled deletion already explains why the user is disabled.
    let obstacle = if leaving.is_some() && !about.user.is_active() {
        None
    } else {
        api.app.obstacle(&about.permit, log.as_ref(), &about.user, deadline).await?
    };
    let why = obstacle.map(|obstacle| Why::new(&about, obstacle)).transpose()?;
    let mut buttons = parts::buttons(&about)?;
    // The button next to the reason is not repeated.
    let remedy = why.as_ref().and_then(|why| why.remedy.as_ref());
    buttons.retain(|button| remedy.is_none_or(|remedy| remedy.verb != button.verb));
    let Asked { permission } = call.query()?;
    let user = about.user.id;
    let may_export = must_see(&signed.caller, &signed.view, user).is_ok();
    let page = UserPage {
        frame: Frame::new(api, call, signed, Section::Users, called(&about.user))?,
        path: page_of(signed, user),
        is_operator: operator::yields_to(&signed.view, signed.account, user, &signed.caller.principal())?,
        leaving,
        why,
        buttons,
        may_edit: about.may(&edit::nothing(user))?,
        may_delete: about.may(&Action::DeleteUser { user })?,
        profile: Profile::new(&about)?,
        factors: Factors::new(&about)?,
        roles: Roles::new(&about, &mut wrong)?,
        groups: Groups::new(&about, &mut wrong)?,
        powers: Powers::new(&about, call, permission)?,
        sessions: Sessions::new(&about, log.as_ref(), deadline).await?,
        devices: Devices::new(&about)?,
        activity: match &log {
            Some(log) => Some(activity::of(&about, log, deadline).await?),
            None => None,
        },
        export: may_export.then(|| format!("{}/export", page_of(signed, user))),
    };
    show(signed, call, status, &page)
}
