//! Client secrets. Each is shown only once, with the other values that a developer must copy.

use std::cmp::Reverse;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::kind::{Endpoint, Kind};
use super::ldap::LdapSetup;
use super::{existing, page_of};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::names::given;
use crate::app::openid::clients::MintedSecret;
use crate::domain::openid::client::{Client, ClientId, ClientKeys};
use crate::domain::openid::secret::{self, ClientSecret, ClientSecretId, SecretTerms};
use crate::domain::openid::{OpenIdCommand, federated};
use crate::domain::{AccountId, Action, Label, Lifetime, Rejection, Timestamp};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;
use crate::settings::rule_of;
use crate::time::Moment;

/// A secret in the list.
pub(super) struct SecretRow {
    pub(super) id: ClientSecretId,
    pub(super) label: String,
    pub(super) created: Moment,
    pub(super) expires: Option<Moment>,
    pub(super) is_valid: bool,
    pub(super) expires_soon: bool,
}

/// The values that an application is configured with.
#[derive(Template)]
#[template(path = "application_credentials.html", config = "pages/askama.toml")]
struct Credentials<'c> {
    frame: Frame,
    client: &'c Client,
    kind: Kind,
    secret: Option<&'c str>,
    endpoints: Vec<Endpoint>,
    ldap_setup: Option<LdapSetup>,
    token_url: String,
    /// Whether the application is new, and not only the secret.
    is_new: bool,
    back: String,
}

#[derive(Template)]
#[template(path = "application_secret.html", config = "pages/askama.toml")]
struct SecretForm {
    frame: Frame,
    id: ClientId,
    back: String,
}

#[derive(Deserialize)]
struct Terms {
    label: Option<String>,
    days: Option<u64>,
}

/// Ten years.
const MAX_DAYS: u64 = 3_650;
/// How long before its expiry a secret is marked.
const SOON: Lifetime = Lifetime::from_secs(14 * 86_400);

impl SecretRow {
    /// The valid secrets of a client, newest first, and then the expired ones.
    pub(super) fn list(
        rows: &View,
        account: AccountId,
        client: &ClientId,
        now: Timestamp,
    ) -> Result<Vec<Self>, Rejection> {
        let mut secrets = secret::list(rows, account, client)?;
        secrets.sort_by_key(|secret| (!secret.is_good(now), Reverse(secret.created_at)));
        let row = |secret: ClientSecret| Self {
            id: secret.id,
            is_valid: secret.is_good(now),
            expires_soon: !secret.is_good(now.plus(SOON)),
            created: Moment::new(secret.created_at, now),
            expires: secret.expires_at.map(|at| Moment::new(at, now)),
            label: secret.label.map_or_else(|| "Client secret".to_owned(), String::from),
        };
        Ok(secrets.into_iter().map(row).collect())
    }
}

/// Whether the client gets no tokens without a secret: it has neither keys (`private_key_jwt`) nor federated credentials.
pub(crate) fn needs_secret(rows: &View, account: AccountId, client: &Client) -> bool {
    client.keys == ClientKeys::None && !federated::has_any(rows, account, &client.id)
}

/// The response to the form contains the secret. It can be seen again only by sending the same form again.
pub(super) fn show_credentials(
    page: &Page<'_>,
    rows: &View,
    client: &Client,
    secret: Option<&MintedSecret>,
    is_new: bool,
) -> Answer {
    let kind = Kind::of(rows, page.account, client)?;
    let template = Credentials {
        frame: Frame::new(
            page,
            Section::Applications,
            if is_new { "Application created" } else { "Secret created" },
        )?,
        client,
        kind,
        secret: secret.map(|minted| minted.secret.expose().as_str()),
        endpoints: kind.endpoints(page.issuer),
        ldap_setup: LdapSetup::of(page, rows, &client.id)?.filter(|_| kind == Kind::Ldap),
        token_url: format!("{}/token", page.issuer.endpoints),
        is_new,
        back: page_of(page.account, &client.id),
    };
    page.show(&template)
}

pub(super) async fn form(page: &Page<'_>) -> Answer {
    let id = existing(&page.permit()?, page.call)?.value.id;
    let frame = Frame::new(page, Section::Applications, "New client secret")?;
    page.show(&SecretForm { frame, back: page_of(page.account, &id), id })
}

pub(super) async fn add(page: &Page<'_>) -> Answer {
    let client = existing(&page.current_permit()?, page.call)?.value;
    let Terms { label, days } = page.form()?;
    let lifetime = days.map(|days| Lifetime::from_secs(days.clamp(1, MAX_DAYS) * 86_400));
    let terms = SecretTerms { label: given(label.as_deref(), Label::parse)?, lifetime };
    let request = page.request()?;
    let added = page.app.add_client_secret(page.caller, client.id.clone(), terms, &request).await;
    let (minted, _) = added.map_err(|failure| match rule_of(&failure) {
        Some(rule) => Problem::conflict("secret_refused", rule),
        None => page.problem(failure),
    })?;
    show_credentials(page, page.view, &client, Some(&minted), false)
}

/// The secret in the path, if it belongs to the application.
fn secret_in(page: &Page<'_>, client: &Client) -> Result<ClientSecret, Problem> {
    let id = ClientSecretId(page.call.parameter("secret").parse().map_err(|_| bad_id())?);
    let found = secret::list(page.view, page.account, &client.id)?.into_iter().find(|one| one.id == id);
    found.ok_or_else(|| Problem::not_found("This secret does not exist. It may have been revoked."))
}

pub(super) async fn ask(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let ClientSecret { id, label, .. } = secret_in(page, &client)?;
    let label = label.map_or(String::new(), |label| format!(" {}", quoted(label.as_str())));
    let name = quoted(client.name.as_str());
    let frame = Frame::new(page, Section::Applications, format!("Revoke the secret{label}?"))?;
    let text = format!(
        "{name} gets no more tokens wherever it still uses this secret. Its other secrets stay valid."
    );
    let same = by_api(&frame, "DELETE", &format!("clients/{}/secrets/{id}", client.id));
    ask_first(page, frame, text, "Revoke secret", page_of(page.account, &client.id), same)
}

pub(super) async fn revoke(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let secret = ClientSecretId(page.call.parameter("secret").parse().map_err(|_| bad_id())?);
    let path = page_of(page.account, &client.id);
    let action = Action::OpenId(OpenIdCommand::RevokeSecret { client: client.id, secret });
    page.execute(action).await?;
    page.done(&path, "The secret was revoked.", None)
}
