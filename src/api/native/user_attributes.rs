//! Attributes of users: values that administrators write, and that applications get as claims.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::factors::named;
use super::{Answer, Api, Call, Operation, route};
use crate::app::permit::ReadUsers;
use crate::call::bad_id;
use crate::domain::user::UserCommand;
use crate::domain::user::attributes::{self, Attributes};
use crate::domain::{Action, Principal, Rejection, Resource};
use crate::reply;
use crate::signed::{AssignRoles, ReaderOf, Writer, signed_command};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/users/{user}/attributes", ReaderOf<ReadUsers> => show)
            .read("getUserAttributes", "Shows the attributes of a user")
            .gives_tagged::<UserAttributes>(),
        route!(PUT "/v1/accounts/{account}/users/{user}/attributes", Writer<AssignRoles> => replace, user)
            .write("setUserAttributes", "Replaces the attributes of a user")
            .about(
                "Applications base decisions on attributes, so this also requires `iam:users:write` and all \
                 permissions of the user. Changing your own requires `*`. `{}` removes all attributes.",
            )
            .guarded()
            .takes::<UserAttributes>(json!({"department": "Finance", "cost_center": 4200}))
            .gives_tagged::<UserAttributes>(),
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

async fn show(_: &Api, _: &Call, by: &ReaderOf<ReadUsers>) -> Answer {
    let ReaderOf { signed, about, permit } = by;
    let Principal::User(user) = about else { return Err(bad_id()) };
    let stored = attributes::of(permit.rows(), permit.account(), *user)?;
    let tag = Resource::Attributes(*user).revision(permit.rows(), permit.account())?;
    Ok(reply::tagged(signed.rows.revision(), tag, StatusCode::OK, &UserAttributes::new(&stored)?))
}

async fn replace(api: &Api, call: &Call, by: &Writer<AssignRoles>, text: &str) -> Answer {
    let crate::signed::AnyWriter { caller, request, .. } = &**by;
    let body: UserAttributes = call.json()?;
    // A `Map` would read `null` as an empty object, and so remove all attributes.
    let attributes = Attributes::new(body.0.to_string())?;
    let user = named(api, call, caller, text).await?;
    let action = Action::User(UserCommand::SetAttributes { user, attributes });
    let resource = Resource::Attributes(user);
    let command = signed_command(call, caller, request, Some(resource.clone()), action)?;
    let done = api.app.execute(&command, request).await?;
    let tag = resource.revision(&done.view, caller.account())?;
    Ok(reply::tagged(done.revision, tag, StatusCode::OK, &body))
}
