//! The tile of an application in My apps: its description and its icon.

use askama::Template;
use askama::filters::HtmlSafe;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value};

use super::detail::{Context, show};
use super::edit::done;
use super::existing;
use super::form::SettingsForm;
use super::kind::Kind;
use super::tab::Tab;
use crate::api::Answer;
use crate::branding::explain_rejection;
use crate::controls::Input::{File, Text};
use crate::controls::{Controls, FLAG, Field, Values};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::brand::Logo;
use crate::domain::openid::client::ClientSetting;
use crate::domain::openid::launcher::LauncherSetting;
use crate::domain::openid::options::{self, ClientOption};
use crate::domain::{Action, level};
use crate::http::problem::Problem;
use crate::http::query::split_off;
use crate::page::Page;

/// The members of `launcher`, except for the icon.
pub(super) const FIELDS: [Field; 2] = [
    Field::new("description", "Description", Text(""), "Shown below the name of the application."),
    Field::new("hidden", "Hide in My apps", FLAG, "This does not restrict access."),
];
const MAX_ICON_BYTES: usize = 8 * 1_024;
const ICON: Field = Field::new(
    "logo",
    "Icon file",
    File("image/png,image/webp", MAX_ICON_BYTES),
    "A square PNG or WebP file of at most 8 KiB.",
)
.required();

#[derive(Template)]
#[template(path = "application_tile.html", config = "pages/askama.toml")]
pub(super) struct TileForms {
    here: String,
    /// The idempotency key of the forms.
    once: String,
    settings: SettingsForm,
    upload: Controls,
    /// The icon as a `data:` URL.
    icon: Option<String>,
    has_url: bool,
    may_edit: bool,
}

impl HtmlSafe for TileForms {}

impl TileForms {
    /// `None` on other tabs, and for an application that users do not open.
    pub(super) fn new(context: &Context<'_>) -> Result<Option<Self>, Problem> {
        let options = options::of(context.rows, context.page.account, &context.client.id)?;
        let has_url = context.client.home_page.is_some()
            || options.proxy.is_some()
            || options.saml.is_some_and(|saml| saml.is_idp_initiated);
        let is_opened = has_url || !matches!(context.kind, Kind::Machine | Kind::Api);
        if context.tab != Tab::Settings || !is_opened || level::of(context.rows)? < level::CLIENT_OPTIONS {
            return Ok(None);
        }

        let icon = options.launcher.icon.as_ref().and_then(|icon| {
            Some(format!("data:{};base64,{}", icon.content_type()?, STANDARD.encode(icon.bytes())))
        });
        let rejected = context.rejected.filter(|rejected| rejected.has(&ICON));
        Ok(Some(Self {
            here: context.here(),
            once: context.once()?,
            settings: SettingsForm::further(context, "Tile in My apps", &FIELDS)?,
            upload: Controls::new(&[ICON], &Values::default(), rejected).disabled_unless(context.may_edit),
            icon,
            has_url,
            may_edit: context.may_edit,
        }))
    }
}

/// Adds the members of `launcher` to the values of a client's form.
pub(super) fn add_values(values: &mut Values, client: &Value) {
    let own = Values::of_json(&FIELDS, client.get("launcher").unwrap_or(&Value::Null));
    for field in FIELDS {
        values.set(field.name, own.text(field.name));
    }
}

/// Moves the fields of a form into the member `launcher` of its patch.
pub(super) fn nest(patch: &mut Map<String, Value>) {
    let members: Map<String, Value> =
        FIELDS.iter().filter_map(|field| patch.remove_entry(field.name)).collect();
    if !members.is_empty() {
        patch.insert("launcher".to_owned(), Value::Object(members));
    }
}

pub(super) async fn upload_icon(page: &Page<'_>) -> Answer {
    let (files, _) = split_off(page.call.form_text()?, ICON.name);
    let bytes = files.first().and_then(|file| STANDARD.decode(file).ok()).unwrap_or_default();
    let why = explain_rejection(&bytes, MAX_ICON_BYTES);
    let Ok(icon) = Logo::new(bytes) else {
        let error = format!("{why} An icon is a PNG or WebP file of at most 8 KiB.");
        let rejected = Values::typed(&[ICON], "").invalid(ICON.name, error);
        return show(page, page.view, Tab::Settings, Some(&rejected)).await;
    };
    set_icon(page, Some(icon)).await
}

pub(super) async fn remove_icon(page: &Page<'_>) -> Answer {
    set_icon(page, None).await
}

async fn set_icon(page: &Page<'_>, icon: Option<Logo>) -> Answer {
    let rows = page.rows()?;
    let id = existing(&page.permit_at(&rows)?, page.call)?.value.id;

    let settings = vec![ClientSetting::Option(ClientOption::Launcher(LauncherSetting::Icon(icon)))];
    let action = Action::OpenId(OpenIdCommand::UpdateClient { client: id.clone(), settings });
    let saved = page.execute(action).await?;
    done(page, &id, Tab::Settings, &saved, &rows)
}
