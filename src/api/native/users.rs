//! Users of an account.

pub(super) mod list;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::factors::named;
use super::new_user::NewUser;
use super::openid::language_of;
use super::user_attributes::UserAttributes;
use super::{Api, Operation, PASSWORDS, end_dates, location, route};
use crate::app::passwords::WantedPassword;
use crate::app::permit::ReadUsers;
use crate::app::users::NameChanges;
use crate::app::{App, Done, Failure};
use crate::auth::password::Password;
use crate::call::bad_id;
use crate::domain::openid::{email, legacy_id};
use crate::domain::user::{self, User, UserStatus, deletion};
use crate::domain::{
    AccountId, Action, Label, Principal, Rejection, Resource, UserId, directory, end_date, factor, language,
};
use crate::fields::{
    EmailText, LabelText, LanguageTag, PasswordText, Rfc3339, StoredEmailText, UserNameText, UuidText,
};
use crate::handler::{Created, Json, NoContent, Tagged};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::names::NamePatch;
use crate::signed::{AnyWriter, OrOwn, ReaderOf, WriteUsers, Writer};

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
        route!(GET "/v1/accounts/{account}/users/{user}" => show)
            .read("getUser", "Shows a user"),
        route!(GET "/v1/accounts/{account}/users" => list::list)
            .read("listUsers", "Lists the users")
            .about(
                "With a filter, a page scans a limited number of users: it can be short or empty and still have a \
                 `next`. With `search`, `role`, `group` or `attribute`, users are ordered by username, then by email address.",
            ),
        route!(POST "/v1/accounts/{account}/users" => create)
            .write("createUser", "Creates a user")
            .about(
                "Username and email address are unique in the account, ignoring case. If the password violates \
                 the policy, the error `weak_password` lists the rules in `breaches`.",
            )
            .example(new_user)
            .refuses(&[409]),
        route!(PATCH "/v1/accounts/{account}/users/{user}" => change, user)
            .write("updateUser", "Changes a user")
            .guarded()
            .example(user_patch)
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/users/{user}" => remove, user)
            .write("deleteUser", "Deletes a user permanently, and ends the user's sessions")
            .about(
                "The name and email address can be used again. The audit log keeps the ID. **A root user who \
                 deletes itself closes the whole account**: nobody can sign in, and all tokens are invalid. For \
                 30 days, an operator can reopen it with all its data (`conclave account reopen`).",
            )
            .guarded(),
        route!(PUT "/v1/accounts/{account}/users/{user}/password" => set_password, user)
            .write("setPassword", "Changes a password and ends the user's other sessions")
            .about(
                "Users who change their own password must also send the current one; only then, the new one is \
                 compared with earlier ones. If it violates the policy, the error `weak_password` lists the rules \
                 in `breaches`.",
            )
            .example(new_password)
            .refuses(&[412]),
        route!(POST "/v1/accounts/{account}/users/{user}/disable" => disable_user, user)
            .write("disableUser", "Disables a user and ends the user's sessions in Conclave")
            .about(
                "Tokens that are verified offline stay valid until they expire. An application keeps its own sessions and \
                 its account of the user, unless back-channel logout or provisioning reaches it. The user's offboarding shows \
                 where access has ended.",
            )
            .guarded(),
        route!(POST "/v1/accounts/{account}/users/{user}/enable" => enable_user, user)
            .write("enableUser", "Enables a user again")
            .about("A user whom a directory has disabled stays so: `managed_elsewhere`. An end date that has passed is removed.")
            .guarded()
            .refuses(&[409]),
    ]
}

/// A user.
#[derive(Serialize, ToSchema)]
#[schema(as = User)]
pub(super) struct UserView {
    /// The user's ID, a UUID that never changes.
    id: UuidText,
    /// Whether this is the account's root user, who has all permissions.
    is_root: bool,
    /// The username, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// The user's email address, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    email: Option<StoredEmailText>,
    /// The user's first name: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_name: Option<LabelText>,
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
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
    /// Whether the user has verified the email address, or an administrator vouches for it.
    email_verified: bool,
    /// Whether the user has an authenticator app, a passkey or a security key.
    has_second_factor: bool,
    /// When the user will be deleted (RFC 3339). `POST …/users/{user}/enable` cancels that, also if the user sends
    /// it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    deletion_due_at: Option<Rfc3339>,
    /// The ID of the SCIM directory that manages it. Others cannot change the names, email address and attributes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    managed_by: Option<UuidText>,
    /// When the user is disabled (RFC 3339). A date that has passed stays until the user is enabled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
    /// The user's attributes. Only the list of users has them, with `with_attributes=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>, nullable = false)]
    attributes: Option<UserAttributes>,
}

impl UserView {
    pub(super) fn new(app: &App, rows: &View, account: AccountId, user: &User) -> Result<Self, Rejection> {
        let status = match user.status {
            UserStatus::Active => "active",
            UserStatus::Disabled => "disabled",
            UserStatus::Deleted => "deleted",
        };
        Ok(Self {
            id: UuidText::new(user.id),
            is_root: user.is_root,
            name: user.name.as_ref().map(ToString::to_string),
            email: user.email.as_ref().map(StoredEmailText::new),
            first_name: user.first_name.as_ref().map(LabelText::new),
            last_name: user.last_name.as_ref().map(LabelText::new),
            language: language::of(rows, account, user.id)?.map(String::from),
            legacy_id: legacy_id::of(rows, account, user.id)?,
            status,
            created_at: Rfc3339::from(user.created_at),
            updated_at: Rfc3339::from(user.updated_at),
            email_verified: email::is_verified(rows, account, user)?,
            has_second_factor: factor::has_any(rows, account, user.id)?,
            managed_by: directory::users::manager_of(rows, account, user.id)?.map(UuidText::new),
            deletion_due_at: deletion::find(rows, account, user.id)?
                .map(|deletion| Rfc3339::from(deletion.due)),
            expires_at: end_dates::show(app, rows, end_date::of_user(rows, account, user.id)?),
            attributes: None,
        })
    }
}

async fn show(by: ReaderOf<ReadUsers>, api: &Api) -> Result<Tagged<UserView>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(id) = about else { return Err(bad_id()) };
    let found = user::find(permit.rows(), permit.account(), *id)?;
    let stored = found.filter(|row| row.value.status != UserStatus::Deleted).ok_or_else(bad_id)?;
    let body = UserView::new(&api.app, permit.rows(), permit.account(), &stored.value)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &body))
}

async fn create(by: Writer<WriteUsers>, body: Json<'_, NewUser>) -> Result<Created<UserView>, Problem> {
    let newcomer = body.parse()?.parse(&by.app, by.account(), &by.request).await?;
    let id = UserId::new(by.app.draw_id(&by.request)?);

    let action = newcomer.action(&by.app, by.account(), id, &by.request).await?;
    // Not `by.execute`: this route ignores `If-Match`.
    let done = by.app.execute(&by.caller.command(&by.request, Vec::new(), action), &by.request).await?;

    let stored = user::find(&done.view, by.account(), id)?.ok_or_else(bad_id)?;
    let location = location(by.account(), "users", &id);
    let body = UserView::new(&by.app, &done.view, by.account(), &stored.value)?;
    Ok(Created::new(done.revision, stored.revision, &location, &body))
}

/// The changes. `null` deletes a field, and so does an empty first or last name. A user must keep a name or an email
/// address, and a root user its address.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct UserPatch {
    /// A new username, unique in the account.
    #[serde(default)]
    #[schema(value_type = Option<UserNameText>)]
    name: Patch<String>,
    /// A new email address, unique in the account.
    #[serde(default)]
    #[schema(value_type = Option<EmailText>)]
    email: Patch<String>,
    /// The user's first name: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<LabelText>)]
    first_name: Patch<String>,
    /// The user's last name: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<LabelText>)]
    last_name: Patch<String>,
    /// The language of the user's emails and hosted pages.
    #[serde(default)]
    #[schema(value_type = Option<LanguageTag>)]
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

async fn change(
    by: Writer<OrOwn<WriteUsers>>,
    text: &str,
    body: Json<'_, UserPatch>,
) -> Result<Tagged<UserView>, Problem> {
    let changes = body.parse()?.parse(&by.app)?;
    let user = named(&by, text).await?;

    let expect = by.expect_revision(Some(Resource::User(user)))?;
    let done = by.app.update_user(&by.caller, user, changes, None, expect, &by.request).await?;
    changed(&by, user, &done)
}

async fn remove(by: Writer<OrOwn<WriteUsers>>, text: &str) -> Result<NoContent, Problem> {
    let user = named(&by, text).await?;
    let resource = Resource::User(user);
    let done = by.execute_on(resource, Action::DeleteUser { user }).await?;
    Ok(NoContent(done.revision))
}

/// Users who change their own password must also send the current one.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewPassword {
    /// The current password. Required if users change their own.
    current_password: Option<PasswordText>,
    /// The new password, which must satisfy the password policy.
    new_password: PasswordText,
}

async fn set_password(
    by: Writer<OrOwn<WriteUsers>>,
    text: &str,
    body: Json<'_, NewPassword>,
) -> Result<NoContent, Problem> {
    let body = body.parse()?;
    let current = body.current_password.map(Password::parse).transpose().map_err(Failure::from)?;
    let new = WantedPassword::parse(body.new_password.into(), PASSWORDS)?;
    let user = named(&by, text).await?;

    let done = by.app.change_password(&by.caller, user, current, new, &by.request).await?;
    Ok(NoContent(done.revision))
}

async fn disable_user(by: Writer<WriteUsers>, text: &str) -> Result<Tagged<UserView>, Problem> {
    set_status(&by, text, UserStatus::Disabled).await
}

async fn enable_user(by: Writer<OrOwn<WriteUsers>>, text: &str) -> Result<Tagged<UserView>, Problem> {
    set_status(&by, text, UserStatus::Active).await
}

async fn set_status(by: &AnyWriter, text: &str, status: UserStatus) -> Result<Tagged<UserView>, Problem> {
    let user = named(by, text).await?;
    let action = Action::SetUserStatus { user, status };
    let done = by.execute_on(Resource::User(user), action).await?;
    changed(by, user, &done)
}

pub(super) fn changed(by: &AnyWriter, user: UserId, done: &Done) -> Result<Tagged<UserView>, Problem> {
    let stored = user::find(&done.view, by.account(), user)?.ok_or_else(bad_id)?;
    let body = UserView::new(&by.app, &done.view, by.account(), &stored.value)?;
    Ok(Tagged::new(done.revision, stored.revision, &body))
}
