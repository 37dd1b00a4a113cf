//! Attributes of users: values that administrators write, and that applications get as claims.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;

use super::factors::named;
use super::{Operation, route};
use crate::app::permit::ReadUsers;
use crate::call::bad_id;
use crate::domain::user::UserCommand;
use crate::domain::user::attributes::{self, Attributes};
use crate::domain::{Action, Principal, Rejection, Resource};
use crate::handler::{Json, Tagged};
use crate::http::problem::Problem;
use crate::signed::{AssignRoles, ReaderOf, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/attributes" => show)
            .read("getUserAttributes", "Shows the attributes of a user"),
        route!(PUT "/v1/accounts/{account}/users/{user}/attributes" => replace, user)
            .write("setUserAttributes", "Replaces the attributes of a user")
            .about(
                "Applications base decisions on attributes, so this also requires `iam:users:write` and all \
                 permissions of the user. Changing your own requires `*`. `{}` removes all attributes.",
            )
            .guarded()
            .example(json!({"department": "Finance", "cost_center": 4200})),
    ]
}

/// The attributes of a user: any JSON object of at most 8 KiB, not counting whitespace.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(value_type = Object)]
pub(super) struct UserAttributes(Value);

impl UserAttributes {
    pub(super) fn new(attributes: &Attributes) -> Result<Self, Rejection> {
        serde_json::from_str(attributes.as_str()).map_err(|_| Rejection::Damaged)
    }
}

/// The stored form. The keys of a [`Map`] are sorted at every depth, so equal objects have equal texts.
pub fn parse(object: Map<String, Value>) -> Result<Attributes, Rejection> {
    Attributes::new(Value::Object(object).to_string())
}

async fn show(by: ReaderOf<ReadUsers>) -> Result<Tagged<UserAttributes>, Problem> {
    let ReaderOf { signed, about, permit } = &by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let stored = attributes::of(permit.rows(), permit.account(), *user)?;
    let tag = Resource::Attributes(*user).revision(permit.rows(), permit.account())?;
    Ok(Tagged::new(signed.rows.revision(), tag, &UserAttributes::new(&stored)?))
}

async fn replace(
    by: Writer<AssignRoles>,
    text: &str,
    body: Json<'_, UserAttributes>,
) -> Result<Tagged<UserAttributes>, Problem> {
    let body = body.parse()?;
    // A `Map` would read `null` as an empty object, and so remove all attributes.
    let attributes = Attributes::new(body.0.to_string())?;
    let user = named(&by, text).await?;

    let action = Action::User(UserCommand::SetAttributes { user, attributes });
    let resource = Resource::Attributes(user);
    let done = by.execute_on(resource.clone(), action).await?;

    let tag = resource.revision(&done.view, by.account())?;
    Ok(Tagged::new(done.revision, tag, &body))
}
