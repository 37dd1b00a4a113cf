//! The buttons on the page of a user that act at once.

use super::{page_of, tab_of, user_in};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::domain::authority::permission;
use crate::domain::factor::FactorCommand;
use crate::domain::user::{UserStatus, deletion};
use crate::domain::{Action, Principal, Resource};
use crate::frame::Undo;
use crate::http::problem::Problem;
use crate::http::query;
use crate::offboarding::landing_page;
use crate::page::Page;
use crate::undo::{Reversible, seen};

pub(super) async fn disable(page: &Page<'_>) -> Answer {
    let message = "The user was disabled and signed out of Conclave.";
    set_status(page, [UserStatus::Disabled, UserStatus::Active], (message, "enable")).await
}

pub(super) async fn enable(page: &Page<'_>) -> Answer {
    // "Undo" expects a revision of the user, but a scheduled deletion of an already disabled user does not change that revision.
    if seen(page.call)?.is_some() {
        page.require(permission::WRITE_USERS)?;
        let rows = page.rows()?;
        if deletion::find(&rows, page.account, user_in(page.call)?)?.is_some() {
            return Err(Problem::precondition_failed("Someone has deleted this user in the meantime."));
        }
    }
    let message = "The user was enabled and can sign in again.";
    set_status(page, [UserStatus::Active, UserStatus::Disabled], (message, "disable")).await
}

async fn set_status(
    page: &Page<'_>,
    [status, before]: [UserStatus; 2],
    (message, verb): (&str, &str),
) -> Answer {
    let user = user_in(page.call)?;
    let path = page_of(page, user);
    let change = Reversible {
        action: Action::SetUserStatus { user, status },
        message: message.to_owned(),
        opposite: Action::SetUserStatus { user, status: before },
        undo: Undo { action: format!("{path}/{verb}"), fields: Vec::new() },
        resource: Some(Resource::User(user)),
    };

    let to = if status == UserStatus::Active { path } else { landing_page(page, user, path)? };
    change.execute(page, &to).await
}

pub(super) async fn unlock(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    page.execute(Action::Unlock { user }).await?;
    page.done(&page_of(page, user), "The user was unlocked. The count of failed attempts was reset.", None)
}

pub(super) async fn end_session(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let (given, _) = query::split_off(page.call.form_text()?, "session");
    let session = given.first().and_then(|session| session.parse().ok()).ok_or_else(bad_id)?;
    page.execute(Action::EndSession { session }).await?;
    page.done(&tab_of(page, user, "sessions"), "The session was revoked.", None)
}

/// Users who end all their own sessions stay signed in with this browser.
pub(super) async fn end_sessions(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let principal = Principal::User(user);
    let except = (principal == page.caller.principal()).then(|| page.caller.session());
    page.execute(Action::EndSessions { principal, except }).await?;
    let text = if except.is_some() {
        "All other sessions were revoked, and remembered browsers forgotten."
    } else {
        "All sessions were revoked, and remembered browsers forgotten."
    };
    page.done(&page_of(page, user), text, None)
}

/// Forgets one remembered browser, or all if the form names none.
pub(super) async fn forget_devices(page: &Page<'_>) -> Answer {
    let user = user_in(page.call)?;
    let (given, _) = query::split_off(page.call.form_text()?, "device");
    let device = given.first().map(|device| device.parse().map_err(|_| bad_id())).transpose()?;
    let action = Action::Factor(FactorCommand::RemoveDevices { user, device });
    page.execute(action).await?;
    page.done(&tab_of(page, user, "security"), "The next sign-in there requires MFA again.", None)
}
