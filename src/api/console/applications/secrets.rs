//! Secrets of applications. Each is shown only once, with the other values that a developer must copy.

use askama::Template;
use serde::Deserialize;

use super::{existing, page_of};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::console::forms::{ask_first, by_api};
use crate::api::console::frame::{Frame, Section};
use crate::api::console::members::quoted;
use crate::api::console::page::Page;
use crate::api::console::settings::rule_of;
use crate::api::console::time::Moment;
use crate::api::names::given;
use crate::app::openid::clients::MintedSecret;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::Client;
use crate::domain::openid::secret::{self, ClientSecret, ClientSecretId, SecretTerms};
use crate::domain::{Action, Label, Lifetime, Timestamp};
use crate::http::problem::Problem;

/// A secret in the list.
pub(super) struct SecretRow {
    pub(super) id: ClientSecretId,
    pub(super) label: String,
    pub(super) created: Moment,
    pub(super) ends: Option<Moment>,
    pub(super) is_good: bool,
}

/// The values that the OpenID Connect library of an application needs.
#[derive(Template)]
#[template(path = "application_keys.html", config = "src/api/console/pages/askama.toml")]
struct Credentials<'k> {
    frame: Frame,
    /// The label, the HTML id, and the value to copy.
    values: Vec<(&'static str, String, &'k str)>,
    has_secret: bool,
    back: String,
}

#[derive(Deserialize)]
struct Terms {
    label: Option<String>,
    days: Option<u64>,
}

/// Ten years.
const MAX_DAYS: u64 = 3_650;

impl SecretRow {
    pub(super) fn new(secret: ClientSecret, now: Timestamp) -> Self {
        Self {
            id: secret.id,
            is_good: secret.is_good(now),
            created: Moment::new(secret.created_at, now),
            ends: secret.expires_at.map(|at| Moment::new(at, now)),
            label: secret.label.map(String::from).unwrap_or_default(),
        }
    }
}

/// The response to the form contains the secret. It can be seen again only by sending the same form again.
pub(super) fn show_credentials(
    page: &Page<'_>,
    client: &Client,
    secret: Option<&MintedSecret>,
    title: String,
) -> Answer {
    let first = [("Issuer", page.issuer.issuer.as_str()), ("Client ID", client.id.as_str())];
    let secret = secret.map(|minted| ("Client secret", minted.secret.expose().as_str()));
    let uris = client.redirect_uris.iter().map(|uri| ("Redirect URI", uri.as_str()));
    let all = first.into_iter().chain(secret).chain(uris).enumerate();
    let template = Credentials {
        frame: Frame::new(page, Section::Applications, title)?,
        values: all.map(|(at, (name, value))| (name, format!("value-{at}"), value)).collect(),
        has_secret: secret.is_some(),
        back: page_of(page.account, &client.id),
    };
    page.show(&template)
}

pub(super) async fn add(page: &Page<'_>) -> Answer {
    let client = existing(&page.current_permit()?, page.call)?.value;
    let Terms { label, days } = page.form()?;
    let lifetime = days.map(|days| Lifetime::from_secs(days.clamp(1, MAX_DAYS) * 86_400));
    let terms = SecretTerms { label: given(label.as_deref(), Label::parse)?, lifetime };
    let request = page.request()?;
    let made = page.app.add_client_secret(page.caller, client.id.clone(), terms, &request).await;
    let (minted, _) = made.map_err(|failure| match rule_of(&failure) {
        Some(rule) => Problem::conflict("secret_refused", rule),
        None => page.problem(failure),
    })?;
    let title = format!("New secret of {}", quoted(client.name.as_str()));
    show_credentials(page, &client, Some(&minted), title)
}

/// The secret in the path, if it belongs to the application.
fn secret_in(page: &Page<'_>, client: &Client) -> Result<ClientSecret, Problem> {
    let id = ClientSecretId(page.call.parameter("secret").parse().map_err(|_| bad_id())?);
    let found = secret::list(page.view, page.account, &client.id)?.into_iter().find(|one| one.id == id);
    found.ok_or_else(|| Problem::not_found("There is no such secret any more."))
}

pub(super) async fn ask(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let ClientSecret { id, label, .. } = secret_in(page, &client)?;
    let label = label.map_or(String::new(), |label| format!(" {}", quoted(label.as_str())));
    let name = quoted(client.name.as_str());
    let frame = Frame::new(page, Section::Applications, format!("Revoke the secret{label}?"))?;
    let text = format!("Nobody can sign in wherever {name} still uses it. Its other secrets stay good.");
    let same = by_api(&frame, "DELETE", &format!("clients/{}/secrets/{id}", client.id));
    ask_first(page, frame, text, "Revoke secret", page_of(page.account, &client.id), same)
}

pub(super) async fn revoke(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let secret = ClientSecretId(page.call.parameter("secret").parse().map_err(|_| bad_id())?);
    let path = page_of(page.account, &client.id);
    let action = Action::OpenId(OpenIdCommand::RevokeSecret { client: client.id, secret });
    page.execute(action).await?;
    page.done(&path, "The secret is revoked, on all nodes.", None)
}
