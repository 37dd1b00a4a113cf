//! The first steps of a new account. They follow from its state, so nothing is stored. A cookie hides them.

use serde::Deserialize;

use super::counted;
use crate::api::Answer;
use crate::api::openid::visit::{cookie, cookie_name, is_secure, set_cookie};
use crate::domain::authority::permission;
use crate::domain::mail::{invitation, is_configured};
use crate::domain::openid::{cli_client, client, settings};
use crate::domain::operator::{self, Rights};
use crate::domain::{sign_in, user};
use crate::frame::Undo;
use crate::http::problem::Problem;
use crate::navigation::CLUSTER;
use crate::numbers::grouped;
use crate::page::Page;

pub(super) struct FirstSteps {
    pub(super) steps: Vec<Step>,
    pub(super) done: usize,
    pub(super) percent: usize,
    /// The index of the first open step.
    pub(super) current: usize,
}

pub(super) struct Step {
    pub(super) title: &'static str,
    pub(super) hint: String,
    pub(super) to: String,
    pub(super) is_done: bool,
}

#[derive(Deserialize)]
struct HideForm {
    /// Undoes the hiding.
    #[serde(default)]
    show: bool,
}

/// Users and applications are counted up to this number.
const COUNTED: usize = 1_000;
/// The value of the cookie.
const HIDDEN: &str = "hidden";
/// Browsers keep a cookie for 400 days at most.
const HIDDEN_FOR_SECONDS: u64 = 400 * 86_400;

impl FirstSteps {
    /// The steps that the user may take. `None` if they are all done, or hidden.
    pub(super) fn new(page: &Page<'_>) -> Result<Option<Self>, Problem> {
        if cookie(page.call, &cookie_name(is_secure(page.issuer), &cookie_of(page))) == Some(HIDDEN) {
            return Ok(None);
        }
        let may = |read, write| Ok::<_, Problem>(page.holds(read)? && page.holds(write)?);
        let mut steps = Vec::new();
        let may_invite = may(permission::READ_USERS, permission::WRITE_USERS)?;
        if may_invite {
            steps.push(users(page)?);
        }
        if may(permission::READ_CLIENTS, permission::WRITE_CLIENTS)? {
            steps.push(applications(page)?);
        }
        if may(permission::READ_SETTINGS, permission::WRITE_SETTINGS)? {
            steps.extend([mfa(page)?, branding(page)?]);
        }
        let needs_smtp = may_invite && !is_configured(page.view)?;
        let is_operator =
            operator::rights_in(page.view, page.account, &page.caller.principal(), page.caller.session())?
                == Some(Rights::Operate);
        let email =
            |hint: &str, to| Step { title: "Set up email", hint: hint.to_owned(), to, is_done: false };
        if needs_smtp && is_operator {
            steps.insert(0, email("For password resets", format!("{CLUSTER}/mail")));
        }
        let Some(current) = steps.iter().position(|step| !step.is_done) else { return Ok(None) };
        // This user cannot take the step, so it does not keep the list on the page.
        if needs_smtp && !is_operator {
            steps.push(email("Ask an operator for SMTP", format!("/console/{}/mail", page.account)));
        }
        let done = steps.iter().filter(|step| step.is_done).count();
        Ok(Some(Self { done, percent: done * 100 / steps.len(), current, steps }))
    }
}

pub(super) async fn hide(page: &Page<'_>) -> Answer {
    super::frame(page)?;
    let (HideForm { show }, home) = (page.form()?, format!("/console/{}", page.account));
    let (mut response, max_age) = if show {
        (page.done(&home, "The first steps are shown again.", None)?, 0)
    } else {
        let fields = vec![("show".to_owned(), "true".to_owned())];
        let undo = Undo { action: format!("{home}/first-steps"), fields };
        (page.done(&home, "The first steps are hidden in this browser.", Some(undo))?, HIDDEN_FOR_SECONDS)
    };
    set_cookie(&mut response, page.issuer, &cookie_of(page), if show { "" } else { HIDDEN }, Some(max_age))?;
    Ok(response)
}

fn cookie_of(page: &Page<'_>) -> String {
    format!("steps-{}", page.account)
}

/// A step with its page and hint: `done` if it is done, or else `open`.
fn step(page: &Page<'_>, title: &'static str, open: (&str, &str), done: Option<(&str, String)>) -> Step {
    let is_done = done.is_some();
    let (path, hint) = done.unwrap_or_else(|| (open.0, open.1.to_owned()));
    Step { title, hint, to: format!("/console/{}/{path}", page.account), is_done }
}

fn at_most(count: usize, one: &str, many: &str) -> String {
    if count > COUNTED {
        format!("Over {} {many}", grouped(COUNTED as u64))
    } else {
        counted(count, one, many)
    }
}

fn users(page: &Page<'_>) -> Result<Step, Problem> {
    let users = user::list(page.view, page.account, None, COUNTED + 1)?.len();
    // The first user is the administrator.
    let done = if users > 1 {
        Some(("users", at_most(users, "user", "users")))
    } else {
        let invited = invitation::list(page.view, page.account, None, COUNTED + 1, page.now())?;
        let invited = invited.iter().filter(|one| one.by.is_some()).count();
        (invited > 0).then(|| ("invitations", at_most(invited, "invitation sent", "invitations sent")))
    };
    Ok(step(page, "Add users", ("invitations", "Invite your colleagues"), done))
}

fn applications(page: &Page<'_>) -> Result<Step, Problem> {
    let clients = client::list(page.view, page.account, None, COUNTED + 2)?;
    let count = clients.iter().filter(|row| row.value.id.as_str() != cli_client::ID).count();
    let done = (count > 0).then(|| ("applications", at_most(count, "application", "applications")));
    Ok(step(page, "Connect an app", ("new-application", "Set up SSO with OIDC"), done))
}

fn mfa(page: &Page<'_>) -> Result<Step, Problem> {
    const PATH: &str = "settings?tab=mfa";
    let done = sign_in::of(page.view, page.account)?.demand.map(|demand| match demand.roles.len() {
        0 => (PATH, "For all users".to_owned()),
        roles => (PATH, format!("For {}", counted(roles, "role", "roles"))),
    });
    Ok(step(page, "Require MFA", (PATH, "Choose who needs it"), done))
}

fn branding(page: &Page<'_>) -> Result<Step, Problem> {
    // Setup already gives the account its name.
    let brand = settings::brand(page.view, page.account)?;
    let done = brand.filter(|(brand, _)| brand.logo.is_some() || brand.color.is_some());
    let done = done.map(|_| ("branding", "On your sign-in pages".to_owned()));
    Ok(step(page, "Add your branding", ("branding", "Your logo and color"), done))
}
