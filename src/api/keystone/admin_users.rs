//! Administration of users.

use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::{AdminUsers, Scoped, named};
use super::error::command_problem;
use super::fields::Fields;
use super::registration::Registration;
use super::user_list::{UserPage, UserQuery};
use super::user_view::ManagedView;
use super::{Answer, Api, Call, Operation, route};
use crate::app::first::REGISTERED;
use crate::app::permit::ReadUsers;
use crate::app::users::NameChanges;
use crate::app::{Caller, Done, Request};
use crate::call::bad_id;
use crate::domain::user::{self, UserStatus};
use crate::domain::{AccountId, Action, Principal, Resource, RoleName, UserId, role};
use crate::fields::{EmailText, KeystoneNameText, LabelText, PasswordText, RoleNameText};
use crate::handler::{Created, Shown, Tagged};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::reply;
use crate::signed::{Signed, expected, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    let person = json!({
        "username": "bob.stone",
        "email": "bob.stone@example.com",
        "password": "TempSecret123!",
        "roles": ["user", "trader"],
        "enabled": true,
    });
    let changes = json!({"firstName": "Bob", "lastName": "Stone", "roles": ["user"], "enabled": true});
    vec![
        route!(GET "/api/v1/admin/users", Scoped<AdminUsers> => list)
            .read("keystoneListUsers", "Lists the users, in numbered pages")
            .query::<UserQuery>()
            .returns::<Shown<UserPage>>(),
        route!(POST "/api/v1/admin/users", Scoped<AdminUsers> => create)
            .write("keystoneCreateUser", "Creates a user")
            .about("By default, it has the role `user`.")
            .takes::<NewUser>(person)
            .returns::<Created<ManagedView>>()
            .refuses(&[409]),
        route!(GET "/api/v1/admin/users/{user_id}", Scoped<AdminUsers> => show, user_id)
            .read("keystoneGetUser", "Shows a user")
            .returns::<Tagged<ManagedView>>(),
        route!(PUT "/api/v1/admin/users/{user_id}", Scoped<AdminUsers> => change, user_id)
            .write("keystoneUpdateUser", "Changes a user")
            .about(
                "Changes all given fields, or none. You cannot disable yourself or give up your own role \
                 `admin`.",
            )
            .guarded()
            .takes::<Changes>(changes)
            .returns::<Tagged<ManagedView>>()
            .refuses(&[409]),
        route!(DELETE "/api/v1/admin/users/{user_id}", Scoped<AdminUsers> => remove, user_id)
            .write("keystoneDeleteUser", "Deletes a user")
            .about("You cannot delete yourself.")
            .guarded(),
        route!(POST "/api/v1/admin/users/{user_id}/unlock", Scoped<AdminUsers> => unlock, user_id)
            .write("keystoneUnlockUser", "Unlocks a user after too many wrong passwords")
            .returns::<Tagged<ManagedView>>(),
    ]
}

async fn list(api: &Api, call: &Call, Scoped { signed, .. }: &Scoped<AdminUsers>) -> Answer {
    let permit = signed.caller.authorize::<ReadUsers>(&signed.now, &signed.rows)?;
    let listing = call.query::<UserQuery>()?.parse()?;
    let page = listing.run(&api.app, &permit).await?;
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &page))
}

/// A new user.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneNewUser)]
#[serde(rename_all = "camelCase")]
struct NewUser {
    /// The username: 3 to 50 ASCII letters, digits and `_ - .`.
    username: KeystoneNameText,
    /// The email address, unique in the account.
    email: EmailText,
    /// The user's password, which must satisfy the password policy.
    password: PasswordText,
    /// The user's first name: at most 200 characters.
    #[serde(alias = "first_name")]
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    #[serde(alias = "last_name")]
    last_name: Option<LabelText>,
    /// The roles to assign. Default: `user`.
    roles: Option<Vec<RoleNameText>>,
    /// Whether the user can sign in. Default: `true`.
    enabled: Option<bool>,
}

async fn create(api: &Api, call: &Call, Scoped { signed, .. }: &Scoped<AdminUsers>) -> Answer {
    let caller = &signed.caller;
    let request = named(call, caller)?;
    let body: NewUser = call.json()?;
    let mut fields = Fields::default();
    let roles = match &body.roles {
        Some(names) => fields.roles(names),
        None => usual_roles(signed)?,
    };
    let enabled = body.enabled;
    let NewUser { username, email, password, first_name, last_name, .. } = body;
    let person = Registration { username, email, password, first_name, last_name };
    let person = person.parse(api, fields)?;
    let id = UserId::new(api.app.draw_id(&request)?);
    let new =
        api.app.new_user(caller.account(), id, person, roles, &request).await.map_err(command_problem)?;
    let mut actions = vec![Action::CreateUser(new)];
    if enabled == Some(false) {
        actions.push(Action::SetUserStatus { user: id, status: UserStatus::Disabled });
    }
    let command = caller.command(&request, Vec::new(), Action::Transaction(actions));
    let done = api.app.execute(&command, &request).await.map_err(command_problem)?;
    let stored = user::find(&done.view, caller.account(), id)?.ok_or_else(bad_id)?;
    let body = ManagedView::new(&done.view, caller.account(), &stored.value, done.at)?;
    let tag = tag(&done.view, caller.account(), id)?;
    Ok(reply::created(done.revision, tag, &format!("/api/v1/admin/users/{id}"), &body))
}

/// The default role of users, if the account has it.
fn usual_roles(signed: &Signed) -> Result<Vec<RoleName>, Problem> {
    let name = RoleName::parse(REGISTERED)?;
    let is_there = role::find(&signed.now, signed.caller.account(), &name)?.is_some();
    Ok(is_there.then_some(name).into_iter().collect())
}

async fn show(api: &Api, _: &Call, Scoped { signed, .. }: &Scoped<AdminUsers>, id: &str) -> Answer {
    let permit = signed.caller.authorize::<ReadUsers>(&signed.now, &signed.rows)?;
    let found = user::find(permit.rows(), permit.account(), user_id(id)?)?;
    let stored = found.filter(|row| row.value.status != UserStatus::Deleted).ok_or_else(bad_id)?;
    let now = api.app.now(&signed.rows);
    let body = ManagedView::new(permit.rows(), permit.account(), &stored.value, now)?;
    let tag = tag(permit.rows(), permit.account(), stored.value.id)?;
    Ok(reply::tagged(signed.rows.revision(), tag, StatusCode::OK, &body))
}

/// The changes. An empty first or last name removes it. `null` changes nothing; with `application/merge-patch+json`
/// it removes a name or the email address.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneUserChanges)]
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
    /// Replaces the user's roles.
    roles: Option<Vec<RoleNameText>>,
    /// Enables or disables the user.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    enabled: Patch<bool>,
}

impl Changes {
    /// The changes to the names, and the other actions of the same transaction.
    fn parse(&self, user: UserId) -> Result<(NameChanges, Vec<Action>), Problem> {
        let mut fields = Fields::default();
        let names = fields.names(&self.email, &self.first_name, &self.last_name);
        let roles = self.roles.as_ref().map(|names| fields.roles(names));
        fields.done()?;
        let mut others = Vec::new();
        if let Some(roles) = roles {
            others.push(Action::SetRoles { principal: Principal::User(user), roles });
        }
        if let Some(enabled) = self.enabled.kept("enabled")? {
            let status = if enabled { UserStatus::Active } else { UserStatus::Disabled };
            others.push(Action::SetUserStatus { user, status });
        }
        Ok((names, others))
    }

    /// Whether administrators who apply this to themselves could not undo it.
    fn locks_out(&self) -> bool {
        let gives_up =
            |roles: &Vec<RoleNameText>| !roles.iter().any(|role| role.as_str() == crate::app::first::ADMIN);
        self.enabled == Patch::Set(false) || self.roles.as_ref().is_some_and(gives_up)
    }
}

async fn change(api: &Api, call: &Call, by: &Scoped<AdminUsers>, id: &str) -> Answer {
    let caller = &by.signed.caller;
    let body: Changes = call.json_changes(&[])?;
    let id = user_id(id)?;
    let (names, others) = body.parse(id)?;
    let request = named(call, caller)?;
    if body.locks_out() {
        must_be_another(caller, id, "You cannot disable yourself or give up your own role admin.")?;
    }
    let about = Resource::shown_with_roles(&by.signed.now, Principal::User(id))?;
    let expect = expected(call, Some(about))?;
    let mut actions = api.app.naming(caller, id, names, &request).await?;
    actions.extend(others);
    let command = caller.command(&request, expect, Action::Transaction(actions));
    let done = api.app.execute(&command, &request).await.map_err(command_problem)?;
    changed(caller, id, &done)
}

async fn remove(api: &Api, call: &Call, by: &Scoped<AdminUsers>, id: &str) -> Answer {
    let caller = &by.signed.caller;
    let id = user_id(id)?;
    let request = named(call, caller)?;
    must_be_another(caller, id, "You cannot delete yourself.")?;
    let done = execute_on_user(api, call, &by.signed, &request, id, Action::DeleteUser { user: id }).await?;
    Ok(reply::empty(done.revision))
}

async fn unlock(api: &Api, call: &Call, by: &Scoped<AdminUsers>, id: &str) -> Answer {
    let caller = &by.signed.caller;
    let id = user_id(id)?;
    let request = named(call, caller)?;
    let done = execute_on_user(api, call, &by.signed, &request, id, Action::Unlock { user: id }).await?;
    changed(caller, id, &done)
}

async fn execute_on_user(
    api: &Api,
    call: &Call,
    signed: &Signed,
    request: &Request,
    id: UserId,
    action: Action,
) -> Result<Done, Problem> {
    let about = Resource::shown_with_roles(&signed.now, Principal::User(id))?;
    let command = signed_command(call, &signed.caller, request, Some(about), action)?;
    api.app.execute(&command, request).await.map_err(command_problem)
}

/// An invalid id counts as an id of no user.
fn user_id(text: &str) -> Result<UserId, Problem> {
    text.parse().map_err(|_| bad_id())
}

fn must_be_another(caller: &Caller, id: UserId, rule: &'static str) -> Result<(), Problem> {
    if caller.principal() == Principal::User(id) {
        Err(Problem::forbidden("forbidden", rule))
    } else {
        Ok(())
    }
}

fn changed(caller: &Caller, id: UserId, done: &Done) -> Answer {
    let stored = user::find(&done.view, caller.account(), id)?.ok_or_else(bad_id)?;
    let body = ManagedView::new(&done.view, caller.account(), &stored.value, done.at)?;
    Ok(reply::tagged(done.revision, tag(&done.view, caller.account(), id)?, StatusCode::OK, &body))
}

/// The entity tag covers all that an administrator sees and changes: the user with its roles.
fn tag(rows: &View, account: AccountId, id: UserId) -> Result<u64, Problem> {
    Ok(Resource::shown_with_roles(rows, Principal::User(id))?.revision(rows, account)?)
}
