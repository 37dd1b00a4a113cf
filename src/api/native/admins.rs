//! Administrators of the default account, made by operators of this machine.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::call::bad_id;
use crate::domain::policy::PasswordPolicy;
use crate::domain::{AccountId, Email, UserName, user};
use crate::fields::{EmailText, PasswordText, UserNameText, UuidText};
use crate::handler::{Added, Json};
use crate::http::problem::Problem;
use crate::names::given;

pub(super) fn operations() -> Vec<Operation> {
    let admin = json!({"username": "grace", "password": "a long and unusual sentence"});
    vec![
        route!(POST "/v1/cluster/admins" => create)
            .write("createAdmin", "Creates an administrator of the account `default`")
            .about("This user has the role `admin`. There can be several.")
            .example(admin)
            .refuses(&[409]),
    ]
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewAdmin {
    /// The administrator's username.
    username: UserNameText,
    /// The administrator's email address.
    email: Option<EmailText>,
    /// The administrator's password, which must satisfy the password policy.
    password: PasswordText,
}

/// The new administrator.
#[derive(Serialize, ToSchema)]
#[schema(as = Admin)]
struct AdminView {
    /// The administrator's user ID.
    id: UuidText,
    /// The name that the user signs in with.
    username: String,
    /// The account ID: 12 digits, or `default`.
    account: String,
}

async fn create(
    _: Operator,
    api: &Api,
    call: &Call,
    body: Json<'_, NewAdmin>,
) -> Result<Added<AdminView>, Problem> {
    let body = body.parse()?;
    let person = Person {
        name: Some(UserName::parse(&body.username)?),
        email: given(body.email.as_deref(), Email::parse)?,
        first_name: None,
        last_name: None,
        password: WantedPassword::parse(body.password.into(), PasswordPolicy::MODERN)?,
    };

    let account = AccountId::DEFAULT;
    let (id, done) = api.app.create_admin(person, &call.request(account.as_str(), "operator")?).await?;

    let stored = user::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    let body =
        AdminView { id: UuidText::new(id), username: body.username.into(), account: account.to_string() };
    Ok(Added::new(done.revision, stored.revision, &body))
}
