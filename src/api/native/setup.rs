//! Setup of a new cluster: an operator creates a link, and the person who opens it becomes the first administrator.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::{Answer, Api, Call, Operation, bad_id, route};
use crate::api::names::given;
use crate::api::reply;
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::app::setup::SETUP_LIFETIME;
use crate::domain::policy::PasswordPolicy;
use crate::domain::{AccountId, Email, UserName, user};
use crate::secret::Secret;

pub(super) fn operations() -> Vec<Operation> {
    let example = json!({"secret": "...", "username": "grace", "password": "a long and unusual sentence"});
    vec![
        route!(POST "/v1/cluster/setup", operator => offer)
            .local("offerSetup", "Creates a setup link")
            .about("It works once, within 30 minutes, and replaces earlier links.")
            .stamped()
            .hands_out::<Offer>()
            .refuses(&[409, 503]),
        route!(POST "/v1/setup", open => set_up)
            .write("setUp", "Creates the first administrator of the account `default`")
            .about("Requires the secret of a setup link, which works once.")
            .takes::<Setup>(example)
            .gives_new::<FirstAdmin>()
            .refuses(&[401]),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = SetupOffer)]
struct Offer {
    /// The setup link. Open it in a browser, which does not send the part after `#`.
    url: String,
    /// When the link expires (RFC 3339).
    #[schema(format = DateTime)]
    expires_at: String,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Setup {
    /// The part of the setup link after `#`.
    #[schema(value_type = String, format = Password)]
    secret: Secret<String>,
    /// The administrator's username.
    username: String,
    /// The administrator's email address.
    email: Option<String>,
    /// The administrator's password, which must satisfy the password policy.
    #[schema(value_type = String, format = Password)]
    password: Secret<String>,
}

#[derive(Serialize, ToSchema)]
struct FirstAdmin {
    /// The administrator's user ID.
    #[schema(format = Uuid)]
    id: String,
    /// The name that the user signs in with.
    username: String,
    /// The account ID: 12 digits, or `default`.
    account: String,
}

async fn offer(api: &Api, call: &Call) -> Answer {
    let request = call.request("", "operator")?;
    let (secret, done) = api.app.offer_setup(&request).await?;
    let base = &api.app.settings().base_url;
    let expires_at = reply::time(done.at.plus(SETUP_LIFETIME));
    let offer = Offer { url: format!("{base}/setup#{}", secret.expose()), expires_at };
    Ok(reply::at(done.revision, StatusCode::CREATED, &offer))
}

async fn set_up(api: &Api, call: &Call) -> Answer {
    let body: Setup = call.json()?;
    let person = Person {
        name: Some(UserName::parse(&body.username)?),
        email: given(body.email.as_deref(), Email::parse)?,
        first_name: None,
        last_name: None,
        password: WantedPassword::parse(body.password, PasswordPolicy::MODERN)?,
    };
    let account = AccountId::DEFAULT;
    let request = call.request(account.as_str(), "")?;
    let (id, done) = api.app.set_up(&body.secret, person, &request).await?;
    let stored = user::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    let body = FirstAdmin { id: id.to_string(), username: body.username, account: account.to_string() };
    Ok(reply::tagged(done.revision, stored.revision, StatusCode::CREATED, &body))
}
