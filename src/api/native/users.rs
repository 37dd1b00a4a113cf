//! Users of an account.

pub(super) mod list;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::factors::named;
use super::new_user::NewUser;
use super::openid::language_of;
use super::{Answer, Api, Call, Operation, PASSWORDS, end_dates, location, route};
use crate::app::passwords::WantedPassword;
use crate::app::permit::ReadUsers;
use crate::app::users::NameChanges;
use crate::app::{App, Caller, Done, Failure};
use crate::auth::password::Password;
use crate::call::bad_id;
use crate::domain::openid::{email, legacy_id};
use crate::domain::user::{self, User, UserStatus, deletion};
use crate::domain::{
    AccountId, Action, Label, Principal, Rejection, Resource, UserId, directory, end_date, factor, language,
};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::names::NamePatch;
use crate::reply::{self, time};
use crate::secret::Secret;
use crate::signed::{OrOwn, Reader, ReaderOf, WriteUsers, Writer, expected, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    let new_user = json!({
        "name": "dev",
        "email": "dev@example.com",
        "password": "KettleOnShelf9",
        "roles": ["developer"],
    });
    let user_patch = json!({"first_name": "Alice"});
    let new_password = json!({"current_password": "KettleOnShelf9", "new_password": "super_secure_password"});
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}", ReaderOf<ReadUsers> => show)
            .read("getUser", "Shows a user")
            .gives_tagged::<UserView>(),
        route!(GET "/v1/accounts/{account}/users", Reader<ReadUsers> => list::list)
            .read("listUsers", "Lists the users")
            .about(
                "With a filter, a page scans a limited number of users: it can be short or empty and still have a \
                 `next`. With `search`, `role` or `group`, users are ordered by username, then by email address.",
            )
            .query::<list::UserQuery>()
            .lists::<UserView>(),
        route!(POST "/v1/accounts/{account}/users", Writer<WriteUsers> => create)
            .write("createUser", "Creates a user")
            .about(
                "Username and email address are unique in the account, ignoring case. If the password violates \
                 the policy, the error `weak_password` lists the rules in `breaches`.",
            )
            .takes::<NewUser>(new_user)
            .creates::<UserView>()
            .refuses(&[409]),
        route!(PATCH "/v1/accounts/{account}/users/{user}", Writer<OrOwn<WriteUsers>> => change, user)
            .write("updateUser", "Changes a user")
            .guarded()
            .takes::<UserPatch>(user_patch)
            .gives_tagged::<UserView>()
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/users/{user}", Writer<OrOwn<WriteUsers>> => remove, user)
            .write("deleteUser", "Deletes a user permanently, and ends the user's sessions")
            .about(
                "The name and email address can be used again. The audit log keeps the ID. **A root user who \
                 deletes itself closes the whole account**: nobody can sign in, and all tokens are invalid. For \
                 30 days, an operator can reopen it with all its data (`conclave account reopen`).",
            )
            .guarded(),
        route!(PUT "/v1/accounts/{account}/users/{user}/password", Writer<OrOwn<WriteUsers>> => set_password, user)
            .write("setPassword", "Changes a password and ends the user's other sessions")
            .about(
                "Users who change their own password must also send the current one; only then, the new one is \
                 compared with earlier ones. If it violates the policy, the error `weak_password` lists the rules \
                 in `breaches`.",
            )
            .takes::<NewPassword>(new_password)
            .refuses(&[412]),
        route!(POST "/v1/accounts/{account}/users/{user}/disable", Writer<WriteUsers> => disable_user, user)
            .write("disableUser", "Disables a user and ends the user's sessions in Conclave")
            .about(
                "Tokens that are verified offline stay valid until they expire. An application keeps its own sessions and \
                 its account of the user, unless back-channel logout or provisioning reaches it. The user's offboarding shows \
                 where access has ended.",
            )
            .guarded()
            .gives_tagged::<UserView>(),
        route!(POST "/v1/accounts/{account}/users/{user}/enable", Writer<OrOwn<WriteUsers>> => enable_user, user)
            .write("enableUser", "Enables a user again")
            .about("A user whom a directory has disabled stays so: `managed_elsewhere`. An end date that has passed is removed.")
            .guarded()
            .gives_tagged::<UserView>()
            .refuses(&[409]),
    ]
}

/// A user.
#[derive(Serialize, ToSchema)]
#[schema(as = User)]
pub(super) struct UserView {
    /// The user's ID, a UUID that never changes.
    #[schema(format = Uuid)]
    id: String,
    /// Whether this is the account's root user, who has all permissions.
    is_root: bool,
    /// The username, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// The user's email address, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    email: Option<String>,
    /// The user's first name: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    first_name: Option<String>,
    /// The user's last name: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_name: Option<String>,
    /// The language of the user's emails and hosted pages. Without it, emails are in the language of the account.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    language: Option<String>,
    /// The ID at a previous provider, if the user was imported with one. Clients with `subject: "legacy_id"` get it as `sub`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    legacy_id: Option<String>,
    /// `active` or `disabled`.
    status: &'static str,
    /// When it was created (RFC 3339).
    #[schema(format = DateTime)]
    created_at: String,
    /// When it was last changed (RFC 3339).
    #[schema(format = DateTime)]
    updated_at: String,
    /// Whether the user has verified the email address, or an administrator vouches for it.
    email_verified: bool,
    /// Whether the user has an authenticator app, a passkey or a security key.
    has_second_factor: bool,
    /// When the user will be deleted (RFC 3339). `POST …/users/{user}/enable` cancels that, also if the user sends
    /// it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    deletion_due_at: Option<String>,
    /// The ID of the SCIM directory that manages it. Others cannot change the names, email address and attributes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = Uuid)]
    managed_by: Option<String>,
    /// When the user is disabled (RFC 3339). A date that has passed stays until the user is enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false, format = DateTime)]
    expires_at: Option<String>,
}

impl UserView {
    pub(super) fn new(app: &App, rows: &View, account: AccountId, user: &User) -> Result<Self, Rejection> {
        let status = match user.status {
            UserStatus::Active => "active",
            UserStatus::Disabled => "disabled",
            UserStatus::Deleted => "deleted",
        };
        Ok(Self {
            id: user.id.to_string(),
            is_root: user.is_root,
            name: user.name.as_ref().map(ToString::to_string),
            email: user.email.as_ref().map(ToString::to_string),
            first_name: user.first_name.as_ref().map(ToString::to_string),
            last_name: user.last_name.as_ref().map(ToString::to_string),
            language: language::of(rows, account, user.id)?.map(String::from),
            legacy_id: legacy_id::of(rows, account, user.id)?,
            status,
            created_at: time(user.created_at),
            updated_at: time(user.updated_at),
            email_verified: email::is_verified(rows, account, user)?,
            has_second_factor: factor::has_any(rows, account, user.id)?,
            managed_by: directory::users::manager_of(rows, account, user.id)?.map(|id| id.to_string()),
            deletion_due_at: deletion::find(rows, account, user.id)?.map(|deletion| time(deletion.due)),
            expires_at: end_dates::show(app, rows, end_date::of_user(rows, account, user.id)?),
        })
    }
}

async fn show(api: &Api, _: &Call, by: &ReaderOf<ReadUsers>) -> Answer {
    let ReaderOf { signed, about, permit } = by;
    let Principal::User(id) = about else { return Err(bad_id()) };
    let found = user::find(permit.rows(), permit.account(), *id)?;
    let stored = found.filter(|row| row.value.status != UserStatus::Deleted).ok_or_else(bad_id)?;
    let body = UserView::new(&api.app, permit.rows(), permit.account(), &stored.value)?;
    Ok(reply::tagged(signed.rows.revision(), stored.revision, StatusCode::OK, &body))
}

async fn create(api: &Api, call: &Call, by: &Writer<WriteUsers>) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let newcomer = call.json::<NewUser>()?.parse(&api.app, caller.account(), request).await?;
    let id = UserId::new(api.app.draw_id(request)?);
    let action = newcomer.action(&api.app, caller.account(), id, request).await?;
    let done = api.app.execute(&caller.command(request, Vec::new(), action), request).await?;
    let stored = user::find(&done.view, caller.account(), id)?.ok_or_else(bad_id)?;
    let location = location(caller.account(), "users", &id);
    let body = UserView::new(&api.app, &done.view, caller.account(), &stored.value)?;
    Ok(reply::created(done.revision, stored.revision, &location, &body))
}

/// The changes. `null` deletes a field, and so does an empty first or last name. A user must keep a name or an email
/// address, and a root user its address.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct UserPatch {
    /// A new username, unique in the account.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    name: Patch<String>,
    /// A new email address, unique in the account.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    email: Patch<String>,
    /// The user's first name: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    first_name: Patch<String>,
    /// The user's last name: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    last_name: Patch<String>,
    /// The language of the user's emails and hosted pages.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    language: Patch<String>,
    /// When the user is disabled: RFC 3339, or a day such as `2036-03-31`, which means its last second in UTC. An earlier date
    /// requires the right to disable the user; a later one, or none, the right to enable them. It never enables the user, and
    /// nobody can extend their own.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    expires_at: Patch<String>,
}

impl UserPatch {
    pub(super) fn parse(&self, app: &App) -> Result<NameChanges, Problem> {
        let patch = NamePatch {
            name: self.name.as_deref(),
            email: self.email.as_deref(),
            first_name: self.first_name.as_deref(),
            last_name: self.last_name.as_deref(),
        };
        let language = match self.language.as_deref() {
            Patch::Set(tag) => Some(language_of(tag)?),
            other @ (Patch::Keep | Patch::Remove) => other.or("").map(Label::parse).transpose()?,
        };
        let expires_at = end_dates::parse_change(app, &self.expires_at)?;
        Ok(NameChanges { language, expires_at, ..patch.parse()? })
    }
}

async fn change(api: &Api, call: &Call, by: &Writer<OrOwn<WriteUsers>>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let changes = call.json::<UserPatch>()?.parse(&api.app)?;
    let user = named(api, call, caller, text).await?;
    let expect = expected(call, Some(Resource::User(user)))?;
    let done = api.app.update_user(caller, user, changes, None, expect, request).await?;
    changed(api, caller, user, &done)
}

async fn remove(api: &Api, call: &Call, by: &Writer<OrOwn<WriteUsers>>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let user = named(api, call, caller, text).await?;
    let about = Some(Resource::User(user));
    let command = signed_command(call, caller, request, about, Action::DeleteUser { user })?;
    Ok(reply::empty(api.app.execute(&command, request).await?.revision))
}

/// Users who change their own password must also send the current one.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewPassword {
    /// The current password. Required if users change their own.
    #[schema(value_type = Option<String>, format = Password)]
    current_password: Option<Secret<String>>,
    /// The new password, which must satisfy the password policy.
    #[schema(value_type = String, format = Password)]
    new_password: Secret<String>,
}

async fn set_password(api: &Api, call: &Call, by: &Writer<OrOwn<WriteUsers>>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let body: NewPassword = call.json()?;
    let current = body.current_password.map(Password::parse).transpose().map_err(Failure::from)?;
    let new = WantedPassword::parse(body.new_password, PASSWORDS)?;
    let user = named(api, call, caller, text).await?;
    let done = api.app.change_password(caller, user, current, new, request).await?;
    Ok(reply::empty(done.revision))
}

async fn disable_user(api: &Api, call: &Call, by: &Writer<WriteUsers>, text: &str) -> Answer {
    set_status(api, call, by, text, UserStatus::Disabled).await
}

async fn enable_user(api: &Api, call: &Call, by: &Writer<OrOwn<WriteUsers>>, text: &str) -> Answer {
    set_status(api, call, by, text, UserStatus::Active).await
}

async fn set_status<W>(api: &Api, call: &Call, by: &Writer<W>, text: &str, status: UserStatus) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let user = named(api, call, caller, text).await?;
    let action = Action::SetUserStatus { user, status };
    let command = signed_command(call, caller, request, Some(Resource::User(user)), action)?;
    let done = api.app.execute(&command, request).await?;
    changed(api, caller, user, &done)
}

pub(super) fn changed(api: &Api, caller: &Caller, user: UserId, done: &Done) -> Answer {
    let stored = user::find(&done.view, caller.account(), user)?.ok_or_else(bad_id)?;
    let body = UserView::new(&api.app, &done.view, caller.account(), &stored.value)?;
    Ok(reply::tagged(done.revision, stored.revision, StatusCode::OK, &body))
}
