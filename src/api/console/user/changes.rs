//! The buttons on the page of a user that act at once.

use super::{page_of, user_in};
use crate::api::call::{Call, bad_id};
use crate::api::console::forms::execute;
use crate::api::console::frame::{Undo, done};
use crate::api::console::signed_in::SignedIn;
use crate::api::console::undo::{Reversible, must_hold, rows_for, seen};
use crate::api::{Answer, Api};
use crate::domain::authority::permission;
use crate::domain::factor::FactorCommand;
use crate::domain::user::{UserStatus, deletion};
use crate::domain::{Action, Principal, Resource};
use crate::http::problem::Problem;
use crate::http::query;

pub(super) async fn disable(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let said = "Disabled. All sessions have ended.";
    set_status(api, call, signed, [UserStatus::Disabled, UserStatus::Active], (said, "enable")).await
}

pub(super) async fn enable(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    // "Undo" expects a revision of the user, but a scheduled deletion of an already disabled user does not change that revision.
    if seen(call)?.is_some() {
        must_hold(signed, permission::WRITE_USERS)?;
        let rows = rows_for(api, signed, &signed.request(call)?);
        if deletion::find(&rows, signed.account, user_in(call)?)?.is_some() {
            return Err(Problem::precondition_failed("Somebody has deleted this user since."));
        }
    }
    let said = "Enabled. Signing in works again.";
    set_status(api, call, signed, [UserStatus::Active, UserStatus::Disabled], (said, "disable")).await
}

async fn set_status(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    [status, before]: [UserStatus; 2],
    (said, verb): (&str, &str),
) -> Answer {
    let user = user_in(call)?;
    let page = page_of(signed, user);
    let change = Reversible {
        action: Action::SetUserStatus { user, status },
        said: said.to_owned(),
        opposite: Action::SetUserStatus { user, status: before },
        undo: Undo { action: format!("{page}/{verb}"), fields: Vec::new() },
        resource: Some(Resource::User(user)),
    };
    change.make(api, call, signed, &page).await
}

pub(super) async fn unlock(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let user = user_in(call)?;
    execute(api, call, signed, Vec::new(), Action::Unlock { user }).await?;
    done(signed, &page_of(signed, user), "Unlocked. Wrong passwords and codes are counted anew.", None)
}

pub(super) async fn end_session(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let user = user_in(call)?;
    let (given, _) = query::split_off(call.form_text()?, "session");
    let session = given.first().and_then(|session| session.parse().ok()).ok_or_else(bad_id)?;
    execute(api, call, signed, Vec::new(), Action::EndSession { session }).await?;
    done(signed, &page_of(signed, user), "The session has ended, on all nodes.", None)
}

/// Users who end all their own sessions stay signed in with this browser.
pub(super) async fn end_sessions(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let user = user_in(call)?;
    let principal = Principal::User(user);
    let except = (principal == signed.caller.principal()).then(|| signed.caller.session());
    execute(api, call, signed, Vec::new(), Action::EndSessions { principal, except }).await?;
    let text = if except.is_some() {
        "Signed out everywhere else. No browser is remembered any more."
    } else {
        "Signed out everywhere. No browser is remembered any more."
    };
    done(signed, &page_of(signed, user), text, None)
}

/// Forgets one remembered browser, or all if the form names none.
pub(super) async fn forget_devices(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let user = user_in(call)?;
    let (given, _) = query::split_off(call.form_text()?, "device");
    let device = given.first().map(|device| device.parse().map_err(|_| bad_id())).transpose()?;
    let action = Action::Factor(FactorCommand::RemoveDevices { user, device });
    execute(api, call, signed, Vec::new(), action).await?;
    done(signed, &page_of(signed, user), "The second factor is asked for there again.", None)
}
