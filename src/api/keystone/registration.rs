//! Self-registration of users.

use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::account;
use super::error::command_problem;
use super::fields::Fields;
use super::user_view::UserView;
use super::{Answer, Api, Call, Operation, passwords, route};
use crate::app::accounts::Person;
use crate::call::bad_id;
use crate::domain::{Label, Rejection, user};
use crate::fields::{EmailText, KeystoneNameText, LabelText, PasswordText};
use crate::handler::Added;
use crate::http::problem::Problem;
use crate::reply;

pub(super) fn operations() -> Vec<Operation> {
    let person = json!({
        "username": "jane.doe",
        "email": "jane.doe@example.com",
        "password": "SecurePassword123!",
        "firstName": "Jane",
        "lastName": "Doe",
    });
    vec![
        route!(POST "/api/v1/users/register", open => register)
            .write("keystoneRegister", "Registers a user")
            .about(
                "The account's setting `registration` must be open. It also lists the roles that the user is \
                assigned.",
            )
            .takes::<Registration>(person)
            .returns::<Added<UserView>>()
            .refuses(&[403, 409]),
    ]
}

/// A new user.
#[derive(Deserialize, ToSchema)]
#[schema(as = KeystoneRegistration)]
#[serde(rename_all = "camelCase")]
pub(super) struct Registration {
    /// The username: 3 to 50 ASCII letters, digits and `_ - .`.
    pub(super) username: KeystoneNameText,
    /// The email address, unique in the account.
    pub(super) email: EmailText,
    /// The user's password, which must satisfy the password policy.
    pub(super) password: PasswordText,
    /// The user's first name: at most 200 characters.
    #[serde(alias = "first_name")]
    pub(super) first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    #[serde(alias = "last_name")]
    pub(super) last_name: Option<LabelText>,
}

impl Registration {
    /// The person to register. Every fault is recorded in `fields`.
    pub(super) fn parse(self, api: &Api, mut fields: Fields) -> Result<Person, Problem> {
        let name = fields.username(&self.username);
        let email = fields.email(&self.email);
        // An empty name counts as missing.
        let mut label = |member, text: Option<LabelText>| {
            fields.label(member, text.as_deref()).filter(|label: &Label| !label.as_str().is_empty())
        };
        let (first_name, last_name) =
            (label("firstName", self.first_name), label("lastName", self.last_name));
        let password = fields.password("password", self.password);
        let password = passwords::wanted(api, fields.done_with(password)?);
        Ok(Person { name, email, first_name, last_name, password })
    }
}

async fn register(api: &Api, call: &Call) -> Answer {
    let body: Registration = call.json()?;
    let account = account(call)?.ok_or(Rejection::RegistrationClosed)?;
    let request = call.request(account.as_str(), "")?;
    let person = body.parse(api, Fields::default())?;
    let (id, done) = api.app.register(account, person, &request).await.map_err(command_problem)?;
    let stored = user::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    let body = UserView::new(&done.view, account, &stored.value)?;
    Ok(reply::tagged(done.revision, stored.revision, StatusCode::CREATED, &body))
}
