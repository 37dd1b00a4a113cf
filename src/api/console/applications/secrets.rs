//! Secrets of applications. Each is shown only once, with the other values that a developer must copy.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::{existing, page_of};
use crate::api::call::{Call, bad_id};
use crate::api::console::forms::{ask_first, by_api, execute, fields_of};
use crate::api::console::frame::{Frame, Section, done, show};
use crate::api::console::members::quoted;
use crate::api::console::settings::rule_of;
use crate::api::console::signed_in::SignedIn;
use crate::api::console::time::Moment;
use crate::api::console::undo::{must_hold, rows_for};
use crate::api::names::given;
use crate::api::{Answer, Api};
use crate::app::openid::clients::MintedSecret;
use crate::app::permit::ReadClients;
use crate::domain::authority::permission;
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
struct Handed<'k> {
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
pub(super) fn hand_out(
    api: &Api,
    call: &Call,
    signed: &SignedIn,
    client: &Client,
    secret: Option<&MintedSecret>,
    title: String,
) -> Answer {
    let first = [("Issuer", signed.place.issuer.as_str()), ("Client ID", client.id.as_str())];
    let secret = secret.map(|minted| ("Client secret", minted.secret.expose().as_str()));
    let uris = client.redirect_uris.iter().map(|uri| ("Redirect URI", uri.as_str()));
    let all = first.into_iter().chain(secret).chain(uris).enumerate();
    let page = Handed {
        frame: Frame::new(api, call, signed, Section::Applications, title)?,
        values: all.map(|(at, (name, value))| (name, format!("value-{at}"), value)).collect(),
        has_secret: secret.is_some(),
        back: page_of(signed.account, &client.id),
    };
    show(signed, call, StatusCode::OK, &page)
}

pub(super) async fn add(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_CLIENTS)?;
    let permit = signed.caller.authorize::<ReadClients>(&signed.view, &signed.view)?;
    let client = existing(&permit, call)?.value;
    let Terms { label, days } = fields_of(call)?;
    let lifetime = days.map(|days| Lifetime::from_secs(days.clamp(1, MAX_DAYS) * 86_400));
    let terms = SecretTerms { label: given(label.as_deref(), Label::parse)?, lifetime };
    let request = signed.request(call)?;
    let made = api.app.add_client_secret(&signed.caller, client.id.clone(), terms, &request).await;
    let (minted, _) = made.map_err(|failure| match rule_of(&failure) {
        Some(rule) => Problem::conflict("secret_refused", rule),
        None => signed.refused(call, failure),
    })?;
    let title = format!("New secret of {}", quoted(client.name.as_str()));
    hand_out(api, call, signed, &client, Some(&minted), title)
}

/// The secret in the path, if it belongs to the application.
fn secret_in(signed: &SignedIn, call: &Call, client: &Client) -> Result<ClientSecret, Problem> {
    let id = ClientSecretId(call.parameter("secret").parse().map_err(|_| bad_id())?);
    let found = secret::list(&signed.view, signed.account, &client.id)?.into_iter().find(|one| one.id == id);
    found.ok_or_else(|| Problem::not_found("There is no such secret any more."))
}

pub(super) async fn ask(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    must_hold(signed, permission::WRITE_CLIENTS)?;
    let permit = signed.caller.authorize::<ReadClients>(&signed.view, &signed.view)?;
    let client = existing(&permit, call)?.value;
    let ClientSecret { id, label, .. } = secret_in(signed, call, &client)?;
    let label = label.map_or(String::new(), |label| format!(" {}", quoted(label.as_str())));
    let name = quoted(client.name.as_str());
    let frame = Frame::new(api, call, signed, Section::Applications, format!("Revoke the secret{label}?"))?;
    let text = format!("Nobody can sign in wherever {name} still uses it. Its other secrets stay good.");
    let same = by_api(&frame, "DELETE", &format!("clients/{}/secrets/{id}", client.id));
    ask_first(signed, call, frame, text, "Revoke secret", page_of(signed.account, &client.id), same)
}

pub(super) async fn revoke(api: &Api, call: &Call, signed: &SignedIn) -> Answer {
    let rows = rows_for(api, signed, &signed.request(call)?);
    let client = existing(&signed.caller.authorize::<ReadClients>(&signed.view, &rows)?, call)?.value;
    let secret = ClientSecretId(call.parameter("secret").parse().map_err(|_| bad_id())?);
    let page = page_of(signed.account, &client.id);
    let action = Action::OpenId(OpenIdCommand::RevokeSecret { client: client.id, secret });
    execute(api, call, signed, Vec::new(), action).await?;
    done(signed, &page, "The secret is revoked, on all nodes.", None)
}
