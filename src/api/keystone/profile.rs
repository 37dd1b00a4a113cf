//! The caller's own profile and password.

use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::{Person, ReadProfile, Scoped, WriteProfile, named};
use super::error::{command_problem, of_person};
use super::fields::Fields;
use super::revocation::Message;
use super::user_view::ProfileView;
use super::{Answer, Api, Call, Operation, passwords, route};
use crate::app::{Caller, Failure};
use crate::call::bad_id;
use crate::domain::{Principal, Rejection, Resource, UserId, user};
use crate::fields::{EmailText, LabelText, PasswordText};
use crate::handler::{Shown, Tagged};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::reply;
use crate::signed::expected;
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    let names = json!({"firstName": "John", "lastName": "Smith"});
    let words = json!({
        "currentPassword": "SecurePassword123!",
        "newPassword": "NewSecurePassword456!",
        "confirmPassword": "NewSecurePassword456!",
    });
    vec![
        route!(GET "/api/v1/users/profile", Scoped<ReadProfile> => show)
            .read("keystoneProfile", "Shows the caller")
            .about("The status is 404 for a revision in which this user did not exist yet.")
            .returns::<Tagged<ProfileView>>()
            .refuses(&[404]),
        route!(PUT "/api/v1/users/profile", Scoped<WriteProfile> => change)
            .write("keystoneUpdateProfile", "Changes the caller")
            .about("Users cannot change their own username, ID and roles.")
            .guarded()
            .takes::<Changes>(names)
            .returns::<Tagged<ProfileView>>()
            .refuses(&[409]),
        route!(POST "/api/v1/users/change-password", Person => change_password)
            .write("keystoneChangePassword", "Changes the caller's password, and ends all other sessions")
            .about("A wrong current password is 400 `invalid_grant`, and counts as a failed sign-in.")
            .takes::<Replacement>(words)
            .returns::<Shown<Message>>()
            .refuses(&[423]),
    ]
}

/// The user who calls; clients were refused before.
pub(super) fn myself(caller: &Caller) -> Result<UserId, Problem> {
    match caller.principal() {
        Principal::User(id) => Ok(id),
        Principal::Service(_) | Principal::Subject(_) => Err(Rejection::Unauthenticated.into()),
    }
}

async fn show(_: &Api, _: &Call, by: &Scoped<ReadProfile>) -> Answer {
    let signed = &by.signed;
    let id = myself(&signed.caller)?;
    shown(&signed.rows, &signed.caller, id, signed.rows.revision())
}

/// The changes. An empty first or last name removes it. `null` changes nothing; with `application/merge-patch+json`
/// it removes the value.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneProfileChanges)]
#[serde(rename_all = "camelCase")]
struct Changes {
    /// The user's first name: at most 200 characters.
    #[serde(alias = "first_name", default)]
    #[schema(value_type = Option<LabelText>)]
    first_name: Patch<String>,
    /// The user's last name: at most 200 characters.
    #[serde(alias = "last_name", default)]
    #[schema(value_type = Option<LabelText>)]
    last_name: Patch<String>,
    /// A new email address, unique in the account.
    #[serde(default)]
    #[schema(value_type = Option<EmailText>)]
    email: Patch<String>,
}

async fn change(api: &Api, call: &Call, by: &Scoped<WriteProfile>) -> Answer {
    let caller = &by.signed.caller;
    let body: Changes = call.json_changes(&[])?;
    let mut fields = Fields::default();
    let changes = fields.names(&body.email, &body.first_name, &body.last_name);
    fields.done()?;
    let request = named(call, caller)?;
    let id = myself(caller)?;
    let about = Resource::shown_with_roles(&by.signed.now, Principal::User(id))?;
    let expect = expected(call, Some(about))?;
    let done =
        api.app.update_user(caller, id, changes, None, expect, &request).await.map_err(command_problem)?;
    shown(&done.view, caller, id, done.revision)
}

/// A password change.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneNewPassword)]
struct Replacement {
    /// The password that the user has now. A wrong one counts as a failed sign-in.
    #[serde(rename = "currentPassword", alias = "current_password")]
    current: PasswordText,
    /// The new password, which must satisfy the password policy.
    #[serde(rename = "newPassword", alias = "new_password")]
    new: PasswordText,
    /// The new password again.
    #[serde(rename = "confirmPassword", alias = "confirm_password")]
    confirmed: PasswordText,
}

async fn change_password(api: &Api, call: &Call, Person(signed): &Person) -> Answer {
    let body: Replacement = call.json()?;
    let mut fields = Fields::default();
    // Both values come from the caller, so the duration of the comparison reveals nothing.
    if body.new.expose() != body.confirmed.expose() {
        fields.fault("confirmPassword", "is not the new password");
    }
    let current = fields.password("currentPassword", body.current);
    let new = fields.password("newPassword", body.new);
    let (current, new) = fields.done_with(current.zip(new))?;
    let id = myself(&signed.caller)?;
    let request = named(call, &signed.caller)?;
    let new = passwords::wanted(api, new);
    let done = api.app.change_password(&signed.caller, id, Some(current), new, &request).await;
    let done = done.map_err(|failure| {
        if failure == Failure::Rejected(Rejection::BadCredentials) {
            // Not 401: the token is valid, and a client would discard it.
            return Problem::bad_request("invalid_grant", "The current password is wrong.");
        }
        of_person(api, failure)
    })?;
    Ok(reply::at(done.revision, StatusCode::OK, &Message { message: "Password changed successfully" }))
}

fn shown(rows: &View, caller: &Caller, id: UserId, revision: u64) -> Answer {
    let stored = user::find(rows, caller.account(), id)?.ok_or_else(bad_id)?;
    let body = ProfileView::new(rows, caller.account(), &stored.value)?;
    let tag = Resource::shown_with_roles(rows, Principal::User(id))?.revision(rows, caller.account())?;
    Ok(reply::tagged(revision, tag, StatusCode::OK, &body))
}
