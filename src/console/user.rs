//! `/console/{account}/users/{user}`: the data of a user in tabs, and all commands for the user. If the user cannot sign in, the reason
//! comes first, with the button that solves the problem.

mod access;
mod activity;
mod app_passwords;
mod applications;
mod attributes;
mod changes;
mod credentials;
mod edit;
mod end;
mod failures;
mod identities;
mod language;
mod mails;
mod memberships;
pub(super) mod own;
mod parts;
mod powers;
mod recovery;
mod removal;
mod why;

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::directories::managed::ManagedBy;
use super::export::must_see;
use super::frame::{Frame, Section};
use super::members::{FieldInput, called, email_or_login};
use super::offboarding::{self, OffboardingPanel};
use super::organizations::UserOrganizations;
use super::page::{Page, page};
use super::picker::Picker;
use super::roles::held::HeldRoles;
use super::time::Moment;
use super::users::Status;
use crate::api::call::{Call, bad_id};
use crate::api::{Answer, Route};
use crate::app::permit::{ReadAudit, ReadUsers, Reading};
use crate::app::{Failure, Permit};
use crate::domain::authority::permission;
use crate::domain::openid::legacy_id;
use crate::domain::user::{self, User, UserStatus};
use crate::domain::{Action, Principal, Rejection, Stored, Timestamp, UserId, directory, operator};
use crate::http::problem::Problem;
use access::Access;
use activity::Act;
use app_passwords::AppPasswordRow;
use applications::Applications;
use attributes::AttributeList;
use failures::Failures;
use identities::Identities;
use memberships::Groups;
use parts::{Button, Devices, Factors, Profile, Sessions};
use powers::Powers;
use recovery::{CredentialAuthors, UnconfirmedMfa};
use removal::Leaving;
use why::Why;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/users/{user}", permission::READ_USERS => user_page),
        page!(GET "/console/{account}/users/{user}/edit", permission::READ_USERS => edit::show_form),
        page!(POST "/console/{account}/users/{user}/edit", by_apply => edit::save),
        page!(GET "/console/{account}/users/{user}/attributes", permission::ASSIGN_ROLES => attributes::show_form),
        page!(POST "/console/{account}/users/{user}/attributes", permission::ASSIGN_ROLES => attributes::save),
        page!(POST "/console/{account}/users/{user}/restore-attributes", permission::ASSIGN_ROLES => attributes::restore),
        page!(GET "/console/{account}/users/{user}/sign-in-failures", permission::READ_USERS => failures::export),
        page!(POST "/console/{account}/users/{user}/disable", by_apply => changes::disable),
        page!(POST "/console/{account}/users/{user}/enable", by_apply => changes::enable),
        page!(POST "/console/{account}/users/{user}/unlock", by_apply => changes::unlock),
        page!(POST "/console/{account}/users/{user}/end-session", by_apply => changes::end_session),
        page!(POST "/console/{account}/users/{user}/end-sessions", by_apply => changes::end_sessions),
        page!(POST "/console/{account}/users/{user}/forget-devices", by_apply => changes::forget_devices),
        page!(POST "/console/{account}/users/{user}/mail-password", permission::WRITE_USERS => mails::mail_password),
        page!(POST "/console/{account}/users/{user}/password-link", by_apply => mails::show_password_link),
        page!(POST "/console/{account}/users/{user}/verify-email", permission::WRITE_USERS => mails::verify_email),
        page!(POST "/console/{account}/users/{user}/mail-confirmation", permission::WRITE_USERS => mails::mail_confirmation),
        page!(GET "/console/{account}/users/{user}/password", permission::WRITE_USERS => credentials::password_form),
        page!(POST "/console/{account}/users/{user}/password", permission::WRITE_USERS => credentials::set_password),
        page!(GET "/console/{account}/users/{user}/rename-factor", permission::READ_USERS => credentials::label_form),
        page!(POST "/console/{account}/users/{user}/rename-factor", permission::READ_USERS => credentials::rename_factor),
        page!(GET "/console/{account}/users/{user}/add-identity", permission::EVERYTHING => identities::show_form),
        page!(POST "/console/{account}/users/{user}/add-identity", permission::EVERYTHING => identities::add),
        page!(GET "/console/{account}/users/{user}/identities/{identity}/remove", permission::READ_USERS => identities::ask_to_remove),
        page!(POST "/console/{account}/users/{user}/identities/{identity}/remove", permission::READ_USERS => identities::remove),
        page!(GET "/console/{account}/users/{user}/app-passwords/{app_password}/revoke", permission::READ_USERS => app_passwords::ask_to_revoke),
        page!(POST "/console/{account}/users/{user}/app-passwords/{app_password}/revoke", permission::READ_USERS => app_passwords::revoke),
        page!(POST "/console/{account}/users/{user}/revoke-access", by_apply => applications::revoke),
        page!(POST "/console/{account}/users/{user}/add-role", permission::ASSIGN_ROLES => memberships::add_role),
        page!(POST "/console/{account}/users/{user}/remove-role", by_apply => memberships::remove_role),
        page!(POST "/console/{account}/users/{user}/same-roles", permission::READ_USERS => memberships::same_roles),
        page!(POST "/console/{account}/users/{user}/set-roles", by_apply => memberships::set_roles),
        page!(POST "/console/{account}/users/{user}/add-group", permission::READ_GROUPS => memberships::add_group),
        page!(POST "/console/{account}/users/{user}/remove-group", by_apply => memberships::remove_group),
        page!(GET "/console/{account}/users/{user}/remove-factor", permission::READ_USERS => removal::ask_about_factor),
        page!(POST "/console/{account}/users/{user}/remove-factor", by_apply => removal::remove_factor),
        page!(GET "/console/{account}/users/{user}/reset-factors", permission::READ_USERS => removal::ask_about_factors),
        page!(POST "/console/{account}/users/{user}/reset-factors", by_apply => removal::reset_factors),
        page!(GET "/console/{account}/users/{user}/recover", permission::WRITE_USERS => recovery::ask_to_recover),
        page!(POST "/console/{account}/users/{user}/recover", permission::WRITE_USERS => recovery::recover),
        page!(POST "/console/{account}/users/{user}/delete", by_apply => removal::delete),
        page!(POST "/console/{account}/users/{user}/restore", permission::WRITE_USERS => removal::restore),
        page!(GET "/console/{account}/users/{user}/delete-now", permission::READ_USERS => removal::ask_about_user),
        page!(POST "/console/{account}/users/{user}/delete-now", permission::WRITE_USERS => removal::delete_now),
    ]
}

#[derive(Template)]
#[template(path = "user.html", config = "pages/askama.toml")]
struct UserPage {
    frame: Frame,
    /// The URL of this page.
    path: String,
    /// The email address or the username.
    login: String,
    status: Status,
    can_sign_in: bool,
    tab: Tab,
    /// Whether the user is an operator of the cluster with more rights than the signed-in user.
    is_operator: bool,
    managed_by: ManagedBy,
    leaving: Option<Leaving>,
    why: Option<Why>,
    authors: Option<CredentialAuthors>,
    unconfirmed_mfa: Option<UnconfirmedMfa>,
    actions: Actions,
    profile: Profile,
    legacy_id: Option<String>,
    factors: Factors,
    identities: Identities,
    app_passwords: Vec<AppPasswordRow>,
    /// Empty on other tabs.
    access: Access,
    roles: HeldRoles,
    /// The field for another user whose roles are copied.
    copying: Picker,
    groups: Option<Groups>,
    organizations: Option<UserOrganizations>,
    powers: Powers,
    attributes: AttributeList,
    applications: Option<Applications>,
    sessions: Option<Sessions>,
    devices: Devices,
    /// `None` if the signed-in user may not read the audit log. Only its own tab reads the records.
    activity: Option<Vec<Act>>,
    /// `None` if the signed-in user may not see them. Whoever may read the audit log may.
    failures: Option<Failures>,
    has_offboarding: bool,
    /// Only on its own tab.
    offboarding: Option<OffboardingPanel>,
}

/// What the signed-in user may do with the user.
struct Actions {
    buttons: Vec<Button>,
    may_edit: bool,
    may_delete: bool,
    may_set_password: bool,
    /// The URL of the recovery.
    recovery: Option<String>,
    /// The button that sends a link to verify the email address.
    confirmation: Option<Button>,
    /// The URL of the export.
    export: Option<String>,
}

/// A rejected value of a field on the page.
struct InvalidInput {
    field: &'static str,
    input: FieldInput,
}

/// The user whom a page is about, and the signed-in user.
struct About<'p> {
    page: &'p Page<'p>,
    permit: Permit<ReadUsers>,
    user: User,
    /// The revision of the user's row.
    revision: u64,
    now: Timestamp,
    /// The URL of the page.
    path: String,
}

#[derive(Deserialize)]
struct UserQuery {
    /// The permission to check for this user.
    permission: Option<String>,
    tab: Option<Tab>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Tab {
    Access,
    Security,
    Sessions,
    Activity,
    Offboarding,
}

impl InvalidInput {
    /// The rejected value if it belongs to this field, or else an empty one.
    fn at(field: &str, invalid: &mut Option<Self>) -> FieldInput {
        invalid.take_if(|invalid| invalid.field == field).map_or_default(|invalid| invalid.input)
    }
}

impl<'p> About<'p> {
    /// 403 without `iam:users:read`, 404 for an unknown user. A path without a user is that of the user's own pages, which
    /// require no permission.
    fn new(page: &'p Page<'p>) -> Result<Self, Problem> {
        let (caller, view) = (page.caller, page.view);
        let (id, permit, path) = if page.call.parameter("user").is_empty() {
            let own = caller.principal();
            let permit = caller.authorize_about::<ReadUsers>(&own, view, view)?;
            (own.id().parse::<UserId>().map_err(|_| bad_id())?, permit, format!("/me/{}", page.account))
        } else {
            let (permit, id) = (caller.authorize::<ReadUsers>(view, view)?, user_in(page.call)?);
            (id, permit, page_of(page, id))
        };
        let found = user::find(permit.rows(), permit.account(), id)?;
        let found = found.filter(|row| row.value.status != UserStatus::Deleted);
        let missing = || Problem::not_found("This user does not exist, or was deleted.");
        let Stored { revision, value: user } = found.ok_or_else(missing)?;
        Ok(Self { page, permit, user, revision, now: page.now(), path })
    }

    /// The same for pages with a form that requires `iam:users:write`, except for the user's own data.
    fn to_change(page: &'p Page<'p>) -> Result<Self, Problem> {
        let about = Self::new(page)?;
        if !about.is_own() {
            page.require(permission::WRITE_USERS)?;
        }
        Ok(about)
    }

    fn principal(&self) -> Principal {
        Principal::User(self.user.id)
    }

    /// Whether the page is about the signed-in user.
    fn is_own(&self) -> bool {
        self.page.caller.principal() == self.principal()
    }

    /// A permit to read more data of the user. Users may read all their own data.
    fn permit_for<R: Reading>(&self) -> Result<Option<Permit<R>>, Problem> {
        if !self.is_own() {
            return permit_for(self.page);
        }
        let view = self.page.view;
        Ok(Some(self.page.caller.authorize_about(&self.principal(), view, view)?))
    }

    /// Whether the signed-in user may run the action. Otherwise the page has no button for it.
    fn may(&self, action: &Action) -> Result<bool, Problem> {
        Ok(self.page.may(self.page.view, action)?)
    }

    fn moment(&self, at: Timestamp) -> Moment {
        Moment::new(at, self.now)
    }
}

/// The user in the path.
fn user_in(call: &Call) -> Result<UserId, Problem> {
    call.parameter("user").parse().map_err(|_| bad_id())
}

/// The URL of a user's page.
fn page_of(page: &Page<'_>, user: UserId) -> String {
    format!("/console/{}/users/{user}", page.account)
}

/// The URL of a tab of a user's page.
fn tab_of(page: &Page<'_>, user: UserId, tab: &str) -> String {
    format!("{}?tab={tab}", page_of(page, user))
}

/// A permit to read, if the signed-in user may have it.
fn permit_for<R: Reading>(page: &Page<'_>) -> Result<Option<Permit<R>>, Problem> {
    match page.caller.authorize::<R>(page.view, page.view) {
        Ok(permit) => Ok(Some(permit)),
        Err(Failure::Rejected(Rejection::Forbidden(_))) => Ok(None),
        Err(failure) => Err(failure.into()),
    }
}

async fn user_page(page: &Page<'_>) -> Answer {
    show_user(page, None).await
}

/// The page, with the error of a submitted form.
async fn show_user(page: &Page<'_>, mut invalid: Option<InvalidInput>) -> Answer {
    let status = if invalid.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
    let about = About::new(page)?;
    let log = permit_for::<ReadAudit>(page)?;
    let deadline = page.deadline;
    let leaving = Leaving::new(&about)?;
    // The scheduled deletion already explains why the user is disabled.
    let obstacle = if leaving.is_some() && !about.user.is_active() {
        None
    } else {
        page.app.obstacle(&about.permit, log.as_ref(), &about.user, deadline).await?
    };
    let obstacle = obstacle.filter(|obstacle| !why::is_typo(obstacle));
    let why = obstacle.map(|obstacle| Why::new(&about, obstacle)).transpose()?;
    let UserQuery { permission, tab } = page.call.query()?;
    let tab = tab.unwrap_or(Tab::Access);
    let sessions = Sessions::new(&about, log.as_ref().filter(|_| tab == Tab::Sessions), deadline).await?;
    let activity = match &log {
        Some(log) if tab == Tab::Activity => Some(activity::of(&about, log, deadline).await?),
        Some(_) => Some(Vec::new()),
        None => None,
    };
    let failures = Failures::new(&about, tab != Tab::Activity)?;
    match tab {
        Tab::Sessions if sessions.is_none() => page.require(permission::READ_SESSIONS)?,
        Tab::Activity if failures.is_none() => page.require(permission::READ_AUDIT)?,
        Tab::Access | Tab::Security | Tab::Sessions | Tab::Activity | Tab::Offboarding => {}
    }
    let access = if tab == Tab::Access { Access::new(&about).await? } else { Access::default() };
    let powers = Powers::new(&about, permission).await?;
    let user = about.user.id;
    let offboarding =
        if tab == Tab::Offboarding { Some(OffboardingPanel::load(page, user).await?) } else { None };
    let mut managed_by = ManagedBy::new(page, directory::of_user(page.view, page.account, user)?)?;
    managed_by.may_change &= !about.user.is_root;
    let template = UserPage {
        frame: Frame::new(page, Section::Users, called(&about.user))?,
        path: page_of(page, user),
        login: email_or_login(&about.user),
        status: Status::of(page.view, page.account, &about.user, about.now)?,
        can_sign_in: about.user.is_active() && why.as_ref().is_none_or(|why| !why.is_out),
        tab,
        is_operator: operator::yields_to(page.view, page.account, user, Some(&page.caller.principal()))?,
        actions: Actions::new(&about, why.as_ref())?,
        managed_by,
        leaving,
        why,
        authors: CredentialAuthors::new(&about)?,
        unconfirmed_mfa: UnconfirmedMfa::new(&about)?,
        profile: Profile::new(&about)?,
        legacy_id: legacy_id::of(page.view, page.account, user)?,
        factors: Factors::new(&about)?,
        identities: Identities::new(&about)?,
        app_passwords: AppPasswordRow::list(&about)?,
        access,
        roles: HeldRoles::new(page, about.principal(), &about.path, InvalidInput::at("role", &mut invalid))?,
        copying: memberships::pick_colleague(page, InvalidInput::at("colleague", &mut invalid))?,
        groups: Groups::new(&about, &mut invalid)?,
        organizations: UserOrganizations::new(page, user)?,
        powers,
        attributes: AttributeList::new(&about)?,
        applications: Applications::new(&about)?,
        sessions,
        devices: Devices::new(&about)?,
        activity,
        failures,
        has_offboarding: !about.user.is_root && offboarding::is_available(page)?,
        offboarding,
    };
    page.render(status, &template)
}

impl Actions {
    fn new(about: &About<'_>, why: Option<&Why>) -> Result<Self, Problem> {
        let (page, user) = (about.page, about.user.id);
        let mut buttons = parts::buttons(about)?;
        // The button next to the reason is not repeated.
        let remedy = why.and_then(|why| why.remedy.as_ref());
        buttons.retain(|button| remedy.is_none_or(|remedy| remedy.verb != button.verb));
        let may_export = must_see(page.caller, page.view, user).is_ok();
        Ok(Self {
            buttons,
            may_edit: about.may(&edit::nothing(user))?,
            may_delete: about.may(&Action::DeleteUser { user })?,
            may_set_password: credentials::may_set_password(about)?,
            recovery: recovery::may_recover(about)?.then(|| format!("{}/recover", about.path)),
            confirmation: mails::confirmation_button(about)?,
            export: may_export.then(|| format!("{}/export", about.path)),
        })
    }
}
