//! Setup of a new cluster: an operator creates a link, and the person who opens it becomes the first administrator.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Api, Call, Operation, bad_id, route};
use crate::access::{Anonymous, Operator};
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::app::setup::{NewOrganization, SETUP_LIFETIME};
use crate::domain::policy::PasswordPolicy;
use crate::domain::slug::Slug;
use crate::domain::{AccountId, Email, UserName, user};
use crate::fields::{EmailText, PasswordText, Rfc3339, SlugText, Title, UserNameText, UuidText};
use crate::handler::{Added, Issued, Json};
use crate::http::problem::Problem;
use crate::names::given;

pub(super) fn operations() -> Vec<Operation> {
    let example = json!({
        "secret": "...",
        "username": "maya",
        "password": "a long and unusual sentence",
        "organization": {"name": "Fernway", "slug": "fernway", "url": "https://id.example.com"},
    });
    vec![
        route!(POST "/v1/cluster/setup" => offer)
            .local("offerSetup", "Creates a setup link")
            .about("It works once, within 30 minutes, and replaces earlier links.")
            .refuses(&[409, 503]),
        route!(POST "/v1/setup" => set_up)
            .write("setUp", "Creates the first administrator of the account `default`")
            .about(
                "Requires the secret of a setup link, which works once. With `organization`, the same command sets the \
                 cluster's URL, makes `default` the main account, closes tenant creation and self-registration, and disables users who \
                 registered earlier. Without it, the cluster stays open.",
            )
            .example(example)
            .refuses(&[401, 409]),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = SetupOffer)]
struct Offer {
    /// The setup link. Open it in a browser, which does not send the part after `#`.
    url: String,
    /// When the link expires (RFC 3339).
    expires_at: Rfc3339,
}

#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Setup {
    /// The part of the setup link after `#`.
    secret: PasswordText,
    /// The administrator's username.
    username: UserNameText,
    /// The administrator's email address.
    email: Option<EmailText>,
    /// The administrator's password, which must satisfy the password policy.
    password: PasswordText,
    /// Sets the cluster up for this organization, and closes it. Without it, only the administrator is created.
    organization: Option<Organization>,
}

/// The organization that the cluster is set up for.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Organization {
    /// The name on hosted pages, in emails and in the console.
    name: Title,
    /// A name that works in URLs in place of the account ID.
    slug: Option<SlugText>,
    /// The URL at which browsers and applications reach the cluster. Default: `public_url`. If the cluster already has a URL,
    /// it stays, and another one is rejected.
    url: Option<String>,
}

impl Organization {
    fn parse(&self) -> Result<NewOrganization, Problem> {
        let slug = given(self.slug.as_deref(), Slug::parse);
        Ok(NewOrganization {
            name: NewOrganization::parse_name(&self.name)?,
            slug: slug.map_err(|rule| Problem::from(rule).with("field", "organization.slug"))?,
            url: given(self.url.as_deref(), NewOrganization::parse_url)?,
        })
    }
}

#[derive(Serialize, ToSchema)]
struct FirstAdmin {
    /// The administrator's user ID.
    id: UuidText,
    /// The name that the user signs in with.
    username: String,
    /// The account ID: 12 digits, or `default`.
    account: String,
    /// Only with `organization`: a link that signs the administrator in to the console. It works once, within 5 minutes.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    link: Option<String>,
}

async fn offer(_: Operator, api: &Api, call: &Call) -> Result<Issued<Offer>, Problem> {
    let request = call.request("", "operator")?;

    let (secret, done) = api.app.offer_setup(&request).await?;

    let base = &api.app.settings().base_url;
    let expires_at = Rfc3339::from(done.at.plus(SETUP_LIFETIME));
    let offer = Offer { url: format!("{base}/setup#{}", secret.expose()), expires_at };
    Ok(Issued::new(done.revision, &offer))
}

async fn set_up(
    _: Anonymous,
    api: &Api,
    call: &Call,
    body: Json<'_, Setup>,
) -> Result<Added<FirstAdmin>, Problem> {
    let body = body.parse()?;
    let person = Person {
        name: Some(UserName::parse(&body.username)?),
        email: given(body.email.as_deref(), Email::parse)?,
        first_name: None,
        last_name: None,
        password: WantedPassword::parse(body.password.into(), PasswordPolicy::MODERN)?,
    };
    let organization = body.organization.as_ref().map(Organization::parse).transpose()?;
    let account = AccountId::DEFAULT;
    let request = call.request(account.as_str(), "")?;

    let (id, done) = api.app.set_up(&body.secret, person, organization.as_ref(), &request).await?;

    let link = organization.map(|_| api.app.setup_sign_in_link(id, &done, &request)).transpose()?;
    let link = link.map(|link| link.url.expose().clone());
    let stored = user::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    let body = FirstAdmin {
        id: UuidText::new(id),
        username: body.username.into(),
        account: account.to_string(),
        link,
    };
    Ok(Added::new(done.revision, stored.revision, &body))
}
