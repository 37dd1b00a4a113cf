//! Creates an application: its type is chosen first, and the form has only the fields that this type needs.

mod catalog;
pub(super) mod controls;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::fields::{ALLOW_HTTP, AUTHENTICATION, CLIENT_SECRET, FEDERATED, ID, NAME, ROLES, SERVICE_ACCOUNT};
use super::first_rule::{self, ALLOW};
use super::kind::Kind;
use super::{ldap, page_of, proxy, recipes, saml, secrets};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::client_changes;
use crate::api::recipes::Recipe;
use crate::app::Failure;
use crate::controls::{Field, ON, Rejected, Values, field_error, words};
use crate::domain::openid::client::{self, ClientId, ClientSetting, NewClient};
use crate::domain::openid::options::ClientOption;
use crate::domain::openid::{cli_client, pattern};
use crate::domain::{Rejection, RoleName, UserName, level, service};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::{find_role, quoted};
use crate::page::Page;
use crate::secret::Secret;
use controls::{NewControls, RARE};

#[derive(Template)]
#[template(path = "application_form.html", config = "pages/askama.toml")]
struct NewApplication {
    frame: Frame,
    kind: Kind,
    controls: NewControls,
    /// The body of the equivalent API request.
    example: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Selected {
    r#type: String,
    /// The search for a product.
    q: String,
    /// The form of earlier releases has this instead.
    public: bool,
}

/// The service account of a machine client.
enum Identity {
    Existing(ClientSetting),
    New(UserName, Vec<RoleName>),
}

pub(super) async fn form(page: &Page<'_>) -> Answer {
    let selected: Selected = page.call.query()?;
    if let Some(recipe) = Recipe::named(&selected.r#type) {
        return recipes::form(page, recipe, None);
    }
    match Kind::named(&selected.r#type) {
        Some(kind) => show(page, kind, None),
        None => catalog::show(page, selected.q),
    }
}

pub(super) fn show(page: &Page<'_>, kind: Kind, rejected: Option<&Rejected>) -> Answer {
    let example = match kind {
        Kind::Web => json!({"redirect_uris": ["https://orders.example.com/callback"]}),
        Kind::Browser => json!({"type": "public", "redirect_uris": ["https://orders.example.com/callback"]}),
        Kind::Machine => json!({"service_account": "orders", "grant_types": kind.grant_types()}),
        Kind::Api => json!({"resources": ["https://api.example.com"], "grant_types": kind.grant_types()}),
        Kind::Device => json!({"type": "public", "grant_types": kind.grant_types()}),
        Kind::Saml => json!({
            "type": "public",
            "saml": {"metadata_url": "https://orders.example.com/saml/metadata"},
            "access": {"users": ["me"]},
        }),
        Kind::Ldap => json!({"id": "orders", "ldap": {}, "access": {"everyone": true}}),
        Kind::Proxy => {
            json!({"proxy": {"origins": ["https://orders.example.com"]}, "access": {"everyone": true}})
        }
    };

    let mut initial = saml::connection::blank();
    initial.set(AUTHENTICATION.name, "secret");
    initial.set(ALLOW.name, kind.rule().default_choice());
    // The ID of an LDAP application is part of every DN, so it should be readable.
    let folded: &[Field] = if kind == Kind::Ldap { &[] } else { &RARE };
    let template = NewApplication {
        frame: Frame::new(page, Section::Applications, "New application")?,
        kind,
        controls: NewControls::new(page, &kind.new_fields(), folded, &initial, rejected)?,
        example: example.to_string().replacen('{', "{\"name\":\"Orders\",", 1),
    };
    page.render(Rejected::status(rejected), &template)
}

/// The form of earlier releases.
pub(super) async fn create_untyped(page: &Page<'_>) -> Answer {
    let selected: Selected = page.form()?;
    create_as(page, if selected.public { Kind::Browser } else { Kind::Web }).await
}

pub(super) async fn create(page: &Page<'_>, kind: &str) -> Answer {
    if let Some(recipe) = Recipe::named(kind) {
        return recipes::create(page, recipe).await;
    }
    create_as(page, Kind::named(kind).ok_or_else(bad_id)?).await
}

/// Creates `conclave-cli` in an account that lacks it.
pub(super) async fn enable_cli(page: &Page<'_>) -> Answer {
    let created =
        page.app.create_client_with_secret(page.caller, cli_client::new()?, None, &page.request()?).await;
    created.map_err(|failure| page.problem(failure))?;
    let (url, account) = (page.app.openid_address().unwrap_or_default(), page.account);
    let message = format!("The CLI is enabled. Sign in with: conclave login {url} --account {account}");
    page.done(&format!("/console/{account}/applications"), &message, None)
}

async fn create_as(page: &Page<'_>, kind: Kind) -> Answer {
    let (request, rows) = (page.request()?, page.rows()?);
    let typed = kind.rule().read_form(page, &kind.new_fields())?;
    let mut settings = match settings(page, &rows, kind, &typed) {
        Ok(settings) => settings,
        Err(rejected) => return show(page, kind, Some(&rejected)),
    };
    let is_federated = typed.text(AUTHENTICATION.name) == FEDERATED;
    let mut new_service = None;
    if kind == Kind::Machine {
        if !is_federated && level::of(&rows)? >= level::SHARED_SESSIONS {
            settings.push(ClientSetting::Option(ClientOption::SharesSessions(true)));
        }
        match identity(page, &rows, &typed)? {
            Ok(Identity::Existing(setting)) => settings.push(setting),
            Ok(Identity::New(name, roles)) => new_service = Some((name, roles)),
            Err(rejected) => return show(page, kind, Some(&rejected)),
        }
    }
    let id = match typed.text(ID.name) {
        "" => ClientId::parse(&page.app.draw_id(&request.step(2))?.simple().to_string())?,
        id => ClientId::parse(id)?,
    };
    let new = NewClient { id: id.clone(), client_type: kind.client_type(), settings, secret: None };
    let chosen = Some(typed.text(CLIENT_SECRET.name).trim()).filter(|text| !text.is_empty());
    let chosen = chosen.map(|text| Secret::new(text.to_owned()));
    let created = match new_service {
        service if is_federated => {
            let created =
                page.app.create_workload_client(page.caller, new, service, Vec::new(), &request).await;
            created.map(|done| (None, done))
        }
        Some(service) => page.app.create_machine_client(page.caller, new, service, &request).await,
        None => page.app.create_client_with_secret(page.caller, new, chosen, &request).await,
    };
    match created {
        Ok(_) if is_federated => {
            let form = format!("{}/add-federated-credential", page_of(page.account, &id));
            page.done(
                &form,
                "The application was created without a secret. Now add its federated credential.",
                None,
            )
        }
        Ok(_) if kind == Kind::Proxy => {
            let tab = format!("{}?tab=proxy", page_of(page.account, &id));
            page.done(&tab, "The application was created. Now configure your proxy.", None)
        }
        Ok((secret, done)) => {
            let client = client::find(&done.view, page.account, &id)?.ok_or_else(bad_id)?.value;
            secrets::show_credentials(page, &done.view, &client, secret.as_ref(), true)
        }
        Err(Failure::Rejected(Rejection::NameTaken)) => {
            show(page, kind, Some(&typed.invalid(ID.name, "Another application has this client ID.")))
        }
        Err(failure) => match typed.failed(&failure) {
            Some(rejected) => show(page, kind, Some(&rejected)),
            None => Err(page.problem(failure)),
        },
    }
}

/// The typed settings, with those that follow from the type.
fn settings(
    page: &Page<'_>,
    rows: &View,
    kind: Kind,
    typed: &Values,
) -> Result<Vec<ClientSetting>, Rejected> {
    let access = kind.rule().parse(page, rows, typed)?;
    let others = [AUTHENTICATION.name, ROLES.name, CLIENT_SECRET.name, SERVICE_ACCOUNT.name];
    let is_of_client = |field: &Field| !others.contains(&field.name) && !first_rule::is_field(field);
    let fields: Vec<Field> = kind.new_fields().into_iter().filter(is_of_client).collect();

    typed.parse_changes(&fields, &Values::default(), |mut patch: Map<String, Value>| {
        if let Some(Value::String(id)) = patch.remove(ID.name) {
            ClientId::parse(&id)?;
        }
        patch.insert("grant_types".to_owned(), kind.grant_types());
        if level::of(rows)? >= level::CLIENT_SESSIONS {
            patch.insert("groups_claim".to_owned(), json!("groups"));
        }
        patch.extend(access.clone().map(|rule| ("access".to_owned(), rule)));
        if kind == Kind::Proxy {
            patch = proxy::of_new(patch);
        }
        if kind == Kind::Ldap {
            ldap::add_to_new(&mut patch);
        }
        let settings =
            client_changes(&Value::Object(patch), typed.text(ALLOW_HTTP.name) == ON, rows, page.caller)?;
        pattern::check_settings(&settings, None)?;
        Ok(settings)
    })
}

fn identity(page: &Page<'_>, rows: &View, typed: &Values) -> Result<Result<Identity, Rejected>, Problem> {
    let mut roles = Vec::new();
    for word in words(typed.text(ROLES.name)) {
        match find_role(page, rows, word)? {
            Ok(role) => roles.push(role.value.name),
            Err(unknown) => return Ok(Err(typed.invalid(ROLES.name, unknown.sentence()))),
        }
    }
    let invalid = |error: String| Ok(Err(typed.invalid(SERVICE_ACCOUNT.name, error)));
    let entered = typed.text(SERVICE_ACCOUNT.name);
    let name = if entered.is_empty() { service_name(typed.text(NAME.name)) } else { entered.to_owned() };
    let name = match UserName::parse(&name).and_then(|name| name.check_new().map(|()| name)) {
        Ok(name) => name,
        Err(_) if entered.is_empty() => return invalid("Enter a name for its service account.".to_owned()),
        Err(rejection) => return invalid(field_error(&rejection.into())),
    };
    match service::find_by_name(rows, page.account, name.as_str())? {
        None => Ok(Ok(Identity::New(name, roles))),
        Some(id) if !entered.is_empty() && roles.is_empty() => {
            Ok(Ok(Identity::Existing(ClientSetting::ActsAs(Some(id)))))
        }
        Some(_) => invalid(format!(
            "The service account {} exists already. Enter another name, or enter this one and select no roles to use it as it is.",
            quoted(name.as_str())
        )),
    }
}

/// `Billing worker` becomes `billing-worker`.
fn service_name(application: &str) -> String {
    let words = application.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-").to_lowercase()
}
