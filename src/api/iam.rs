//! `/iam/v1`: the API of the engine with root users and IAM users.
//!
//! # Compatibility choices
//! The engine's own description leaves some points open. This API has `users` in every KRN, both `status` and `isDeleted`, and
//! account ids of digits. It prefers the token in the header to `rootToken`. Resources of another account and deleted users give
//! 404; the e-mail address of a deleted user is free again. The verbs may begin with a small letter.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::access::{Access, Authorized};
use super::call::{Call, bad_id, no_token};
use super::docs::{Operation, Section, routes_of};
use super::names::{NamePatch, given};
use super::reply;
use super::signed::{Signed, Varied, Writer};
use super::{Answer, Api, Route, route};
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::app::sign_in::Who;
use crate::app::tokens::Tokens;
use crate::app::{Caller, Done, Failure};
use crate::auth::password::Password;
use crate::domain::policy::PasswordPolicy;
use crate::domain::user::{User, UserStatus};
use crate::domain::{AccountId, Action, Email, Label, Principal, Resource, Stored, UserId, user};
use crate::fields::{EmailText, LabelText, PasswordText, Rfc3339, StoredEmailText, UuidText};
use crate::handler::{Added, Shown, Tagged};
use crate::http::Patch;
use crate::http::failures::without_factors;
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::secret::Secret;

/// The password policy for accounts that have none of their own.
const PASSWORDS: PasswordPolicy = PasswordPolicy::ENGINE;

/// All routes below `/iam`.
pub fn routes() -> Vec<Route> {
    routes_of(&[operations()])
}

/// The real clients write the verbs with a small first letter.
pub(super) fn operations() -> Section {
    let twice =
        |operation: fn(Route, &'static str) -> Operation, routes: [Route; 2], ids: [&'static str; 2]| {
            routes.into_iter().zip(ids).map(move |(route, id)| operation(route, id)).collect::<Vec<_>>()
        };
    let mut operations = [
        twice(
            sign_up_root_operation,
            [
                route!(POST "/iam/v1/SignUpAsRootUser", open => sign_up_root),
                route!(POST "/iam/v1/signUpAsRootUser", open => sign_up_root),
            ],
            ["iamSignUpAsRootUser", "iamSignUpAsRootUserToo"],
        ),
        twice(
            sign_in_root_operation,
            [
                route!(POST "/iam/v1/SignInAsRootUser", open => sign_in_root),
                route!(POST "/iam/v1/signInAsRootUser", open => sign_in_root),
            ],
            ["iamSignInAsRootUser", "iamSignInAsRootUserToo"],
        ),
        twice(
            sign_up_iam_operation,
            [
                route!(POST "/iam/v1/SignUpAsIAMUser", Root => sign_up_iam),
                route!(POST "/iam/v1/signUpAsIAMUser", Root => sign_up_iam),
            ],
            ["iamSignUpAsIamUser", "iamSignUpAsIamUserToo"],
        ),
        twice(
            sign_in_iam_operation,
            [
                route!(POST "/iam/v1/SignInAsIAMUser", open => sign_in_iam),
                route!(POST "/iam/v1/signInAsIAMUser", open => sign_in_iam),
            ],
            ["iamSignInAsIamUser", "iamSignInAsIamUserToo"],
        ),
    ]
    .concat();
    operations.extend([
        route!(GET "/iam/v1/users/{user}", Signed => get_user, user)
            .read("iamGetUser", "Shows a user, by UUID or KRN")
            .about("Users can read themselves; the root user can read every user of the account.")
            .returns::<Tagged<UserRecord>>(),
        route!(PUT "/iam/v1/users/{user}", Writer<Varied> => put_user, user)
            .write("iamUpdateUser", "Changes a user, by UUID or KRN")
            .about("Users change their own `password` here only with a token from a sign-in at `/iam/v1`.")
            .guarded()
            .takes::<Changes>(json!({"firstName": "Alice"}))
            .returns::<Tagged<UserRecord>>()
            .refuses(&[409]),
        route!(DELETE "/iam/v1/users/{user}", Writer<Varied> => delete_user, user)
            .write("iamDeleteUser", "Deletes a user, by UUID or KRN")
            .about(
                "This needs the root user's token. **A root user who deletes itself closes the whole account**: \
                 nobody can sign in, and all tokens are invalid. For 30 days, an operator can reopen it with all \
                 its data (`conclave account reopen`).",
            )
            .guarded()
            .returns::<Shown<Message>>(),
    ]);
    let about = "Root and IAM users under `/iam/v1`. The first letter of the paths can be lower case.";
    Section { tag: "IAM v1", about, operations }
}

fn sign_up_root_operation(route: Route, id: &'static str) -> Operation {
    let example = json!({"email": "admin@example.com", "password": "SecurePass123", "firstName": "Alice"});
    route
        .write(id, "Creates an account with its root user")
        .about("The root user has all permissions in the account. No other root user can have the same email address.")
        .takes::<NewRoot>(example)
        .returns::<Added<UserRecord>>()
        .refuses(&[403, 409])
}

fn sign_in_root_operation(route: Route, id: &'static str) -> Operation {
    let example = json!({"email": "admin@example.com", "password": "SecurePass123"});
    route
        .write(id, "Signs a root user in")
        .about("The email address identifies the account. This API does not support MFA.")
        .takes::<RootCredentials>(example)
        .returns::<Shown<SignedIn<'_>>>()
        .refuses(&[401, 403])
}

fn sign_up_iam_operation(route: Route, id: &'static str) -> Operation {
    let example = json!({"accountId": "123456789012", "email": "dev@example.com", "password": "DevPass456"});
    route
        .write(id, "Creates an IAM user")
        .about("This needs the root user's token, as a header or as `rootToken`. If both are there, the header counts.")
        .takes::<NewIamUser>(example)
        .returns::<Added<UserRecord>>()
        .refuses(&[409])
}

fn sign_in_iam_operation(route: Route, id: &'static str) -> Operation {
    let example = json!({"accountId": "123456789012", "email": "dev@example.com", "password": "DevPass456"});
    route
        .write(id, "Signs an IAM user in")
        .about("Requires the account ID. This API does not support MFA.")
        .takes::<IamCredentials>(example)
        .returns::<Shown<SignedIn<'_>>>()
        .refuses(&[401, 403])
}

#[derive(Deserialize, ToSchema)]
#[schema(as = IamNewRoot)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewRoot {
    /// The root user's email address. No other root user may have it.
    email: EmailText,
    /// The root user's password.
    password: PasswordText,
    /// The user's first name: at most 200 characters.
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    last_name: Option<LabelText>,
}

async fn sign_up_root(api: &Api, call: &Call) -> Answer {
    let body: NewRoot = call.json()?;
    let person = person(&body.email, body.password, body.first_name.as_deref(), body.last_name.as_deref())?;
    let (account, id, done) = api.app.sign_up(person, &call.request("", "")?).await?;
    record(StatusCode::CREATED, &done, account, id)
}

#[derive(Deserialize, ToSchema)]
#[schema(as = IamRootCredentials)]
#[serde(deny_unknown_fields)]
struct RootCredentials {
    /// The root user's email address.
    email: String,
    /// The user's password.
    password: PasswordText,
}

async fn sign_in_root(api: &Api, call: &Call) -> Answer {
    let body: RootCredentials = call.json()?;
    let password = Password::parse(body.password).map_err(Failure::from)?;
    let request = call.request("", "")?;
    let Ok(email) = Email::stored(&body.email) else {
        return signed_in(api.app.sign_in_nobody(password, &request).await);
    };
    let terms = api.app.iam_terms();
    signed_in(api.app.sign_in(&Who::Root(email), password, &terms, &request).await)
}

#[derive(Deserialize, ToSchema)]
#[schema(as = IamNewUser)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct NewIamUser {
    /// The account ID: 12 digits, or `default`.
    account_id: String,
    /// The new user's email address, unique in the account.
    email: EmailText,
    /// The new user's password.
    password: PasswordText,
    /// The user's first name: at most 200 characters.
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    last_name: Option<LabelText>,
    /// The root user's access token, instead of the `Authorization` header.
    #[expect(dead_code, reason = "who asks was read from it before: see `Root`")]
    root_token: Option<PasswordText>,
}

/// The root user of an account, by a token in the header or, without one, as `rootToken` in the body.
struct Root(Caller);

impl Authorized for Root {
    const ACCESS: Access = Access::BearerOrBody;

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        #[derive(Deserialize)]
        struct Proof {
            #[serde(rename = "rootToken")]
            token: Secret<String>,
        }
        let caller = match call.bearer_if_any()? {
            Some(token) => api.known(call, token).await?,
            None => match call.json::<Proof>() {
                Ok(proof) => api.known(call, proof.token.expose()).await?,
                // Only authenticated callers learn what else is wrong with the body.
                Err(_) => return Err(no_token()),
            },
        };
        if !caller.is_root() {
            return Err(not_root());
        }
        must_pass_policies(api, call, &caller).await?;
        Ok(Self(caller))
    }
}

/// For a write of the root user. A denial needs a linearizable read, because this node may be behind.
async fn must_pass_policies(api: &Api, call: &Call, caller: &Caller) -> Result<(), Problem> {
    let is_withheld = caller.is_withheld(&api.app.cluster.view())?;
    if is_withheld {
        caller.must_pass_policies(&api.app.view(Consistency::Linearizable, call.context.deadline).await?)?;
    }
    Ok(())
}

fn not_root() -> Problem {
    Problem::forbidden(
        "not_root",
        "Only the account's root user may do this: send an access token of that user.",
    )
}

async fn sign_up_iam(api: &Api, call: &Call, Root(caller): &Root) -> Answer {
    let body: NewIamUser = call.json()?;
    let person = person(&body.email, body.password, body.first_name.as_deref(), body.last_name.as_deref())?;
    if AccountId::parse(&body.account_id)? != caller.account() {
        return Err(not_root());
    }
    let request = call.request(caller.account().as_str(), &caller.principal().to_string())?;
    let (id, done) = api.app.create_user(caller, person, Vec::new(), &request).await?;
    record(StatusCode::CREATED, &done, caller.account(), id)
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct IamCredentials {
    /// The account ID: 12 digits, or `default`.
    account_id: String,
    /// The user's email address.
    email: String,
    /// The user's password.
    password: PasswordText,
}

async fn sign_in_iam(api: &Api, call: &Call) -> Answer {
    let body: IamCredentials = call.json()?;
    let password = Password::parse(body.password).map_err(Failure::from)?;
    let request = call.request("", "")?;
    let Ok(account) = AccountId::parse(&body.account_id) else {
        return signed_in(api.app.sign_in_nobody(password, &request).await);
    };
    let who = Who::NotRoot(account, body.email);
    let terms = api.app.iam_terms();
    signed_in(api.app.sign_in(&who, password, &terms, &request).await)
}

async fn get_user(_: &Api, _: &Call, signed: &Signed, id: &str) -> Answer {
    let Signed { caller, now, rows } = signed;
    let id = reachable(caller, id)?;
    if caller.principal() != Principal::User(id) {
        caller.must_pass_policies(now)?;
    }

    let found = user::find(rows, caller.account(), id)?;
    let stored = found.filter(|row| row.value.status != UserStatus::Deleted).ok_or_else(bad_id)?;
    let body = UserRecord::new(caller.account(), &stored.value);
    Ok(reply::tagged(rows.revision(), stored.revision, StatusCode::OK, &body))
}

/// The changes. `null` changes nothing; with `application/merge-patch+json` it removes the value. A password cannot be
/// removed, nor can the email address of a user without a name.
#[derive(Deserialize, ToSchema)]
#[schema(as = IamUserChanges)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
struct Changes {
    /// The user's first name: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<LabelText>)]
    first_name: Patch<String>,
    /// The user's last name: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<LabelText>)]
    last_name: Patch<String>,
    /// A new email address, unique in the account.
    #[serde(default)]
    #[schema(value_type = Option<EmailText>)]
    email: Patch<String>,
    /// A new password.
    #[serde(default)]
    #[schema(value_type = Option<PasswordText>)]
    password: Patch<Secret<String>>,
}

async fn put_user(api: &Api, call: &Call, by: &Writer<Varied>, id: &str) -> Answer {
    let caller = &by.caller;
    let id = reachable(caller, id)?;
    if caller.principal() != Principal::User(id) {
        must_pass_policies(api, call, caller).await?;
    }

    let body: Changes = call.json_changes(&[])?;
    let names = NamePatch {
        name: Patch::Keep,
        email: body.email.as_deref(),
        first_name: body.first_name.as_deref(),
        last_name: body.last_name.as_deref(),
    };
    let changes = names.parse()?;
    let password = body.password.kept("password")?;
    if password.is_some() && api.app.needs_current_password(caller, id, &by.request).await? {
        return Err(Problem::forbidden(
            "current_password_needed",
            "Only tokens from a sign-in at /iam/v1 change their own password here. Send the current and the new password to PUT \
             /v1/accounts/{account}/users/me/password.",
        ));
    }
    let password = password.map(|text| WantedPassword::parse(text, PASSWORDS)).transpose()?;
    let expect = by.expect_revision(Some(Resource::User(id)))?;
    let done = api.app.update_user(caller, id, changes, password, expect, &by.request).await?;
    record(StatusCode::OK, &done, caller.account(), id)
}

async fn delete_user(_: &Api, _: &Call, by: &Writer<Varied>, id: &str) -> Answer {
    let caller = &by.caller;
    let id = reachable(caller, id)?;
    if !caller.is_root() {
        return Err(Problem::forbidden("not_root", "Only the account's root user deletes users."));
    }
    let done = by.execute_on(Resource::User(id), Action::DeleteUser { user: id }).await?;
    Ok(reply::at(done.revision, StatusCode::OK, &Message { message: "User deactivated" }))
}

/// The user that a path names by uuid or KRN. The root user may access every user of its account, other users only
/// themselves. Anything else gives 404.
fn reachable(caller: &Caller, text: &str) -> Result<UserId, Problem> {
    let id = user_named(text, caller.account()).ok_or_else(bad_id)?;
    if caller.is_root() || caller.principal() == Principal::User(id) { Ok(id) } else { Err(bad_id()) }
}

/// The user that a uuid or a KRN of this account names.
pub fn user_named(text: &str, account: AccountId) -> Option<UserId> {
    match text.strip_prefix("krn:") {
        None => text.parse().ok(),
        Some(krn) => match krn.split(':').collect::<Vec<_>>().as_slice() {
            ["iam", of, "users" | "user", id] if *of == account.as_str() => id.parse().ok(),
            _ => None,
        },
    }
}

fn person(
    email: &str,
    password: PasswordText,
    first_name: Option<&str>,
    last_name: Option<&str>,
) -> Result<Person, Problem> {
    Ok(Person {
        name: None,
        email: Some(Email::parse(email)?),
        first_name: given(first_name, Label::parse)?,
        last_name: given(last_name, Label::parse)?,
        password: WantedPassword::parse(password.into(), PASSWORDS)?,
    })
}

/// The result of a sign-in, with fields in both naming styles that its clients use.
#[derive(Serialize, ToSchema)]
#[schema(as = IamTokens)]
struct SignedIn<'t> {
    /// The access token, a JWT. Send it as `Authorization: Bearer`.
    access_token: &'t str,
    /// The refresh token, if the session has one.
    refresh_token: Option<&'t str>,
    /// Always `Bearer`.
    token_type: &'static str,
    /// Seconds until the access token expires.
    expires_in: u64,
    /// The account ID: 12 digits, or `default`.
    #[serde(rename = "accountId")]
    account_id: &'t str,
    /// A human-readable confirmation.
    message: &'static str,
    /// Always 0: this API does not support MFA.
    #[serde(rename = "mfaEnabled")]
    mfa_enabled: u8,
}

#[derive(Serialize, ToSchema)]
#[schema(as = IamMessage)]
struct Message {
    /// A human-readable confirmation.
    message: &'static str,
}

fn signed_in(tokens: Result<Tokens, Failure>) -> Answer {
    // Clients of this API know only one error for a failed sign-in.
    let tokens = tokens.map_err(|failure| without_factors(failure, "bad_credentials", "sign-in"))?;
    let body = SignedIn {
        access_token: tokens.access.expose(),
        refresh_token: tokens.refresh.as_ref().map(|token| token.expose().as_str()),
        token_type: "Bearer",
        expires_in: tokens.expires_in,
        account_id: tokens.account.as_str(),
        message: "Signed in",
        mfa_enabled: 0,
    };
    Ok(reply::at(tokens.revision, StatusCode::OK, &body))
}

fn record(status: StatusCode, done: &Done, account: AccountId, id: UserId) -> Answer {
    let stored: Stored<User> = user::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    Ok(reply::tagged(done.revision, stored.revision, status, &UserRecord::new(account, &stored.value)))
}

/// A user record, without its password.
#[derive(Serialize, ToSchema)]
#[schema(as = IamUser)]
#[serde(rename_all = "camelCase")]
struct UserRecord {
    /// The user's ID, a UUID that never changes.
    uuid: UuidText,
    /// The account ID: 12 digits, or `default`.
    account_id: String,
    /// The user's email address, if there is one.
    email: Option<StoredEmailText>,
    /// The user's first name: at most 200 characters.
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    last_name: Option<LabelText>,
    /// The user's resource name: `krn:iam:ACCOUNT:users:UUID`.
    krn: String,
    /// `active` or `inactive`.
    status: &'static str,
    /// Whether the user is deleted.
    is_deleted: bool,
    /// Whether this is the account's root user, who has all permissions.
    is_root: bool,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

impl UserRecord {
    fn new(account: AccountId, user: &User) -> Self {
        Self {
            uuid: UuidText::new(user.id),
            account_id: account.to_string(),
            email: user.email.as_ref().map(StoredEmailText::new),
            first_name: user.first_name.as_ref().map(LabelText::new),
            last_name: user.last_name.as_ref().map(LabelText::new),
            krn: format!("krn:iam:{account}:users:{}", user.id),
            status: if user.is_active() { "active" } else { "inactive" },
            is_deleted: user.status == UserStatus::Deleted,
            is_root: user.is_root,
            created_at: Rfc3339::from(user.created_at),
            updated_at: Rfc3339::from(user.updated_at),
        }
    }
}
