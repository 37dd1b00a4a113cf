//! The forms that create and change an SSO connection. They ask only for what the chosen provider requires, and become requests
//! of the API.

use askama::Template;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::context::{Context, Frame, named};
use super::form::Form;
use super::guides::Vendor;
use super::provider_fields::{self as fields, METADATA_URL, NAME, TENANT};
use super::providers::{self, OurValue};
use super::view::{Html, Tab};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::organizations::providers::{ProviderChange, build_creation, build_update};
use crate::api::native::providers::request::ProviderRequest;
use crate::api::openid::redirect;
use crate::app::Failure;
use crate::controls::{Controls, Field, Input, ON, Rejected, Values};
use crate::domain::federation::{OAuthKind, Provider, ProviderId, ProviderKind};
use crate::domain::organization::{domains, sso};
use crate::domain::{ProviderUid, Rejection};
use crate::http::json;
use crate::http::problem::Problem;
use crate::upload::METADATA_FILE;

#[derive(Template)]
#[template(path = "sso_setup.html", config = "organizations/pages/askama.toml")]
struct SetupPage<'p> {
    frame: &'p Frame,
    /// The URL and the label of each protocol, and whether it is chosen.
    protocols: [(String, &'static str, bool); 2],
    steps: &'static str,
    values: Vec<OurValue>,
    form: Html,
}

/// The ID that the form has shown in the values to paste.
#[derive(Deserialize)]
struct ShownId {
    id: String,
}

/// An organization's administrators choose no ID: a provider gets the first of these that is free.
const IDS: [&str; sso::MAX_PROVIDERS] = ["sso", "sso-2"];

/// Both forms ask for step-up before they are shown: the page that asks later cannot keep a typed secret.
pub(super) async fn show_new(context: &Context<'_>) -> Answer {
    let Context { rows, account, .. } = context;
    let taken = sso::list_providers(rows, *account, context.id())?;
    let free = IDS.into_iter().find(|id| taken.iter().all(|row| row.value.id.local_name() != *id));

    let may_add =
        taken.len() < sso::MAX_PROVIDERS && !domains::list_verified(rows, *account, context.id())?.is_empty();
    let Some(id) = free.filter(|_| may_add) else { return redirect(&context.url(Tab::Sso)) };
    context.page.require_recent_factor()?;
    show_setup(context, id, None)
}

pub(super) async fn create(context: &Context<'_>) -> Answer {
    let Context { page, rows, account, t, .. } = context;
    let (_, kind) = read_choice(context)?;
    let ShownId { id } = page.form()?;
    let request = page.request()?;

    let fields = fields::list(t, kind, true);
    let typed = Values::typed(&fields, page.call.form_text()?);
    let mut body = match to_body(context, &fields, &typed, true) {
        Ok(body) => body,
        Err(rejected) => return show_setup(context, &id, Some(&rejected)),
    };
    body.extend([("id".to_owned(), json!(id)), ("kind".to_owned(), json!(kind.name()))]);

    let uid = ProviderUid::new(page.app.draw_id(&request)?);
    let built = async { build_creation(page.app, (rows, *account), context.id(), uid, parse(&body)?).await };
    match submit(context, &fields, &typed, built.await).await? {
        Ok(change) => {
            page.app.complete_saml(*account, &change.action, &request).await;
            done(context, &change, &named(t.connected, typed.text(NAME).trim()))
        }
        Err(rejected) => show_setup(context, &id, Some(&rejected)),
    }
}

fn show_setup(context: &Context<'_>, id: &str, rejected: Option<&Rejected>) -> Answer {
    let t = context.t;
    let (vendor, kind) = read_choice(context)?;
    let is_saml = kind == ProviderKind::Saml;
    let url = |protocol| format!("{}/new-sso/{}/{protocol}", context.frame.base, vendor.name());

    let mut form = Form::new(context, Tab::Sso, t.connect);
    form.controls = Some(Controls::new(&fields::list(t, kind, true), &fields::suggest(t, vendor), rejected));
    form.hidden = vec![("id", id.to_owned())];
    form.has_file = is_saml;

    let template = SetupPage {
        frame: &context.frame,
        protocols: [(url("oidc"), t.oidc, !is_saml), (url("saml"), t.saml, is_saml)],
        steps: vendor.steps(t, is_saml),
        values: providers::list_our_values(context, &ProviderId::of_organization(context.id(), id)?, is_saml),
        form: Html::of(&form)?,
    };
    let title = if vendor == Vendor::Other {
        t.connect_other.to_owned()
    } else {
        named(t.connect_title, vendor.label(t))
    };
    context.show_below(Tab::Sso, &title, rejected.is_some(), &template)
}

/// The vendor in the path, and the kind of provider that it is with the protocol there.
fn read_choice(context: &Context<'_>) -> Result<(Vendor, ProviderKind), Problem> {
    let call = context.page.call;
    let vendor = Vendor::named(call.parameter("vendor")).ok_or_else(bad_id)?;

    let kind = match (call.parameter("protocol"), vendor) {
        ("saml", _) => ProviderKind::Saml,
        ("oidc", Vendor::Entra) => ProviderKind::OAuth(OAuthKind::Entra),
        ("oidc", Vendor::Google) => ProviderKind::OAuth(OAuthKind::Google),
        ("oidc", Vendor::Okta | Vendor::Other) => ProviderKind::OAuth(OAuthKind::Oidc),
        _ => return Err(bad_id()),
    };
    Ok((vendor, kind))
}

pub(super) async fn show_edit(context: &Context<'_>) -> Answer {
    let provider = providers::existing(context)?;
    context.page.require_recent_factor()?;
    show_changes(context, &provider, None)
}

pub(super) async fn update(context: &Context<'_>) -> Answer {
    let Context { page, rows, account, t, .. } = context;
    let before = providers::existing(context)?;

    let fields = fields::list(t, before.kind(), false);
    let typed = Values::typed(&fields, page.call.form_text()?);
    let body = match to_body(context, &fields, &typed, false) {
        Ok(body) => body,
        Err(rejected) => return show_changes(context, &before, Some(&rejected)),
    };

    let built =
        async { build_update(page.app, (rows, *account), context.id(), &before, parse(&body)?).await };
    match submit(context, &fields, &typed, built.await).await? {
        Ok(change) => done(context, &change, t.saved),
        Err(rejected) => show_changes(context, &before, Some(&rejected)),
    }
}

fn show_changes(context: &Context<'_>, provider: &Provider, rejected: Option<&Rejected>) -> Answer {
    let t = context.t;
    let mut form = Form::new(context, Tab::Sso, t.save);
    form.controls =
        Some(Controls::new(&fields::list(t, provider.kind(), false), &fields::values_of(provider), rejected));
    form.has_file = provider.saml().is_some();
    form.back = Some(providers::page_of(context, &provider.id));
    context.show_below(Tab::Sso, t.edit_connection, rejected.is_some(), &form)
}

/// The members of the API's request. An empty field keeps its value.
fn to_body(
    context: &Context<'_>,
    fields: &[Field],
    typed: &Values,
    is_new: bool,
) -> Result<Map<String, Value>, Rejected> {
    let mut body = typed.parse_changes(fields, &Values::default(), Ok)?;
    for field in fields.iter().filter(|field| matches!(field.input, Input::Switch(..))) {
        body.insert(field.name.to_owned(), json!(typed.text(field.name) == ON));
    }

    if body.remove(TENANT).is_some() {
        let tenant = typed
            .text(TENANT)
            .trim()
            .parse::<Uuid>()
            .map_err(|_| typed.invalid(TENANT, context.t.bad_tenant))?;
        body.insert("issuer".to_owned(), json!(format!("https://login.microsoftonline.com/{tenant}/v2.0")));
        body.insert("tenants".to_owned(), json!([tenant]));
    }

    let is_saml = fields.iter().any(|field| field.name == METADATA_URL);
    if let Some(xml) = body.remove(METADATA_FILE) {
        // The certificates at the URL would otherwise return within a day.
        body.extend([("metadata".to_owned(), xml), (METADATA_URL.to_owned(), Value::Null)]);
    } else if is_saml && !body.contains_key(METADATA_URL) {
        if is_new {
            return Err(typed.invalid(METADATA_URL, context.t.metadata_missing));
        }
        body.insert(METADATA_URL.to_owned(), Value::Null);
    }
    Ok(body)
}

fn parse(body: &Map<String, Value>) -> Result<ProviderRequest, Problem> {
    json::from_members(body)
}

/// Runs the change, if it could be built. The inner error is the form with what it must correct.
async fn submit(
    context: &Context<'_>,
    fields: &[Field],
    typed: &Values,
    built: Result<ProviderChange, Problem>,
) -> Result<Result<ProviderChange, Rejected>, Problem> {
    let page = context.page;
    let change = match built {
        Ok(change) => change,
        Err(problem) if problem.status().is_client_error() => {
            return Ok(Err(typed.invalid_in(fields, &problem)));
        }
        Err(problem) => return Err(problem),
    };

    Ok(match page.submit(&page.request()?, change.action.clone()).await {
        Ok(_) => Ok(change),
        Err(Failure::Rejected(Rejection::IdTaken)) => Err(typed.invalid("", context.t.connection_raced)),
        Err(Failure::Rejected(rejection @ Rejection::Invalid { .. })) => {
            Err(typed.invalid_in(fields, &rejection.into()))
        }
        Err(failure) => Err(typed.invalid("", context.explain(failure)?)),
    })
}

/// The message travels in a cookie, so it has only the first warning.
fn done(context: &Context<'_>, change: &ProviderChange, message: &str) -> Answer {
    let message =
        change.warnings.first().map_or_else(|| message.to_owned(), |warning| format!("{message} {warning}"));
    context.page.done(&providers::page_of(context, &change.id), &message, None)
}
