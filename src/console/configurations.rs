//! The page of configuration as code: which objects each configuration has applied, and the export.

use askama::Template;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};

use super::frame::{Frame, Section};
use super::page::{Page, page};
use crate::api::native::config::{ExportQuery, OwnedObject, export, in_background, list_owned};
use crate::api::{Answer, Route};
use crate::app::read_budget::BudgetClass;
use crate::domain::access_policy::{NetworkName, PolicyName};
use crate::domain::authority::permission;
use crate::domain::configuration::{self, Object};
use crate::domain::federation::{ProviderId, provider};
use crate::domain::mail::text::TextKind;
use crate::domain::openid::client::ClientId;
use crate::domain::{Label, Rejection, RoleName};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/config", permission::READ_SETTINGS => show),
        page!(POST "/console/{account}/config/export", permission::READ_SETTINGS => download)
            .budget(BudgetClass::LargeRead),
    ]
}

#[derive(Template)]
#[template(path = "configurations.html", config = "pages/askama.toml")]
struct Overview {
    frame: Frame,
    /// The name of each configuration, and its objects by kind.
    configurations: Vec<(Label, Vec<KindRow>)>,
}

struct KindRow {
    label: &'static str,
    /// The name and the path of the first objects.
    objects: Vec<(String, String)>,
    more: usize,
}

/// The most objects of a kind that are named.
const SHOWN: usize = 30;

async fn show(page: &Page<'_>) -> Answer {
    let rows = page.view.clone();
    let owned =
        in_background(page.api, page.caller, move |app, caller| list_owned(app, caller, &rows)).await?;
    page.show(&Overview {
        frame: Frame::new(page, Section::Settings, "Configuration as code")?,
        configurations: owned.into_iter().map(|(name, objects)| (name, by_kind(objects))).collect(),
    })
}

async fn download(page: &Page<'_>) -> Answer {
    let rows = page.view.clone();
    let config = in_background(page.api, page.caller, move |app, caller| {
        export(app, caller, (&rows, &rows), &ExportQuery::default())
    })
    .await?;
    let text = format!("{:#}\n", serde_json::Value::from(config));
    let mut response = crate::http::response(StatusCode::OK, "application/json", text.into());
    response
        .headers_mut()
        .insert(CONTENT_DISPOSITION, HeaderValue::from_static("attachment; filename=\"conclave.json\""));
    Ok(response)
}

/// The configuration that has applied the object in the path of any page.
pub(super) fn owner(page: &Page<'_>) -> Result<Option<String>, Rejection> {
    let Some(object) = object_in_path(page) else { return Ok(None) };
    Ok(configuration::owner_of(page.view, page.account, &object)?.map(String::from))
}

fn object_in_path(page: &Page<'_>) -> Option<Object> {
    let value = |name| page.call.parameter(name);
    Some(match page.call.route.split('/').nth(3)? {
        "roles" => Object::Role(RoleName::parse(value("role")).ok()?),
        "groups" => Object::Group(value("group").parse().ok()?),
        "service-accounts" => Object::ServiceAccount(value("service").parse().ok()?),
        "applications" if page.call.route.contains("/provisioning") => {
            Object::Provisioning(ClientId::parse(value("client")).ok()?)
        }
        "applications" => Object::Client(ClientId::parse(value("client")).ok()?),
        "identity-providers" => {
            let found = provider::find(page.view, page.account, &ProviderId::parse(value("provider")).ok()?);
            Object::Provider(found.ok()??.value.reference())
        }
        "directories" => Object::Directory(value("directory").parse().ok()?),
        "conditions" => {
            Object::Condition(crate::domain::condition::ConditionName::parse(value("condition")).ok()?)
        }
        "hooks" => Object::Hook(crate::domain::hook::HookName::parse(value("hook")).ok()?),
        "themes" => Object::Theme(crate::domain::openid::theme::ThemeName::parse(value("theme")).ok()?),
        "networks" => Object::Network(NetworkName::parse(value("network")).ok()?),
        "access-policies" => Object::AccessPolicy(PolicyName::parse(value("policy")).ok()?),
        "webhooks" => Object::Webhook(value("webhook").parse().ok()?),
        "mail" => {
            Object::EmailTemplate(TextKind::parse(value("kind")).ok()?, Label::parse(value("language")).ok()?)
        }
        _ => return None,
    })
}

/// The objects are ordered by kind.
fn by_kind(objects: Vec<OwnedObject>) -> Vec<KindRow> {
    let mut rows: Vec<KindRow> = Vec::new();
    for OwnedObject { name, object } in objects {
        let (label, path) = match object {
            Object::Role(_) => ("Roles", format!("roles/{name}")),
            Object::Group(id) => ("Groups", format!("groups/{id}")),
            Object::ServiceAccount(id) => ("Service accounts", format!("service-accounts/{id}")),
            Object::Client(_) => ("Applications", format!("applications/{name}")),
            Object::Provider(_) => ("Identity providers", format!("identity-providers/{name}")),
            Object::Directory(id) => ("SCIM clients", format!("directories/{id}")),
            Object::Condition(_) => ("Conditions", format!("conditions/{name}")),
            Object::Hook(_) => ("Hooks", format!("hooks/{name}")),
            Object::Theme(_) => ("Themes", format!("themes/{name}")),
            Object::Network(_) => ("Networks", format!("networks/{name}")),
            Object::AccessPolicy(_) => ("Access policies", format!("access-policies/{name}")),
            Object::Webhook(id) => ("Webhooks", format!("webhooks/{id}")),
            Object::EmailTemplate(..) => ("Email templates", format!("mail/texts/{name}")),
            Object::Provisioning(id) => ("Provisioning", format!("applications/{id}?tab=provisioning")),
        };
        match rows.last_mut().filter(|row| row.label == label) {
            Some(row) if row.objects.len() == SHOWN => row.more += 1,
            Some(row) => row.objects.push((name, path)),
            None => rows.push(KindRow { label, objects: vec![(name, path)], more: 0 }),
        }
    }
    rows
}
