//! `/console/{account}/branding`: the name, logo, color, links and default language of the hosted pages.

use askama::Template;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave_cluster::state::View;
use warp::http::StatusCode;

use super::assets;
use super::controls::{Controls, Rejected, Values};
use super::frame::{Frame, Section};
use super::numbers::grouped;
use super::page::{Page, page};
use super::settings::{self, Known, Part};
use crate::api::openid::brand::style_of;
use crate::api::{Answer, Route};
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::brand::{Brand, Logo, MAX_LOGO_BYTES};
use crate::domain::openid::client::parse_name;
use crate::domain::openid::settings::OpenIdSetting;
use crate::domain::{Action, Reply, Resource, level};
use crate::http::problem::Problem;
use crate::http::query::split_off;
use crate::upload::{METADATA_LIMIT, SMALL_FILE};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/branding", permission::READ_SETTINGS => open),
        page!(POST "/console/{account}/branding", permission::WRITE_SETTINGS => settings::save, "branding")
            .upload(SMALL_FILE)
            .body_limit(METADATA_LIMIT),
        page!(GET "/console/{account}/branding/preview.css", permission::READ_SETTINGS => preview_style),
        // The page of release 0.5.0 sends these two forms.
        page!(POST "/console/{account}/branding/logo", permission::WRITE_SETTINGS => upload_logo)
            .upload(SMALL_FILE)
            .body_limit(METADATA_LIMIT),
        page!(POST "/console/{account}/branding/remove-logo", permission::WRITE_SETTINGS => remove_logo),
    ]
}

/// The name of the file field.
const LOGO: &str = "logo";
/// What to do about a file that cannot be a logo.
pub(super) const LOGO_RULE: &str =
    "A logo is a PNG, JPEG or WebP file of at most 192 KiB. About 200 pixels in height are enough.";
const DURING_UPGRADE: &str = "Until all nodes are upgraded, a logo is a PNG or WebP file of at most 8 KiB.";

#[derive(Template)]
#[template(path = "branding.html", config = "pages/askama.toml")]
struct BrandingPage {
    frame: Frame,
    controls: Controls,
    revision: u64,
    has_logo: bool,
    logo_script: &'static str,
    logo_error: Option<String>,
    /// The file of a rejected form, in base64: a page cannot fill in a file field.
    unsaved_logo: Option<String>,
    removes_logo: bool,
    /// The labels of the links below the hosted pages.
    links: Vec<&'static str>,
    /// The query of the style sheet with the brand's color.
    color: Option<u64>,
    may_write: bool,
}

/// What a form does to the logo.
pub(super) enum LogoChange {
    Keep,
    Remove,
    Replace(Logo),
}

impl LogoChange {
    /// The inner error is the form with the reason why its file cannot be a logo.
    pub(super) fn read(page: &Page<'_>, typed: &Values) -> Result<Result<Self, Rejected>, Problem> {
        let form = page.call.form_text()?;
        let field = |name: &str| split_off(form, name).0.into_iter().next();
        let Some(text) = field(LOGO).or_else(|| field("unsaved_logo")) else {
            return Ok(Ok(if field("remove_logo").is_some() { Self::Remove } else { Self::Keep }));
        };

        let bytes = STANDARD.decode(text).unwrap_or_default();
        let why = explain_rejection(&bytes, MAX_LOGO_BYTES);
        let is_upgrading = level::of(page.view)? < level::LARGE_LOGOS;
        Ok(match Logo::for_brand(bytes) {
            Ok(logo) if is_upgrading && logo.needs_own_rows() => Err(typed.invalid(LOGO, DURING_UPGRADE)),
            Ok(logo) => Ok(Self::Replace(logo)),
            Err(_) => Err(typed.invalid(LOGO, format!("{why} {LOGO_RULE}"))),
        })
    }

    /// Adds this to the command for the other fields. That contains a first brand, because the name is required.
    pub(super) fn add_to(self, action: &mut Action, before: &Known) {
        let logo = match self {
            Self::Keep => return,
            Self::Remove => None,
            Self::Replace(logo) => Some(logo),
        };
        let Action::OpenId(OpenIdCommand::ChangeSettings(changes)) = action else { return };

        for change in &mut *changes {
            if let OpenIdSetting::Brand(Some(brand)) = change {
                brand.logo = logo;
                return;
            }
        }
        changes.push(OpenIdSetting::Brand(before.openid.brand.clone().map(|brand| Brand { logo, ..brand })));
    }
}

async fn open(page: &Page<'_>) -> Answer {
    show(page, page.view, None)
}

pub(super) fn show(page: &Page<'_>, rows: &View, rejected: Option<&Rejected>) -> Answer {
    let (known, may_write) = (Known::of(rows, page.account)?, page.holds(permission::WRITE_SETTINGS)?);
    let (frame, brand) = (Frame::new(page, Section::Branding, "Branding")?, known.openid.brand.as_ref());
    let revision = Resource::OpenIdSettings.revision(rows, page.account)?;
    let mut stored = Part::Branding.values(&known);
    if brand.is_none() {
        stored.set("name", frame.site.as_str());
    }
    let links = [("help", "Help"), ("privacy", "Privacy"), ("terms", "Terms")];

    let mut controls = Controls::new(&Part::Branding.fields(), &stored, rejected).disabled_unless(may_write);
    let logo_error = rejected.filter(|form| form.has_error_at(LOGO)).and_then(|_| controls.take_error());
    let unsaved = if rejected.is_some() { LogoChange::read(page, &stored)?.ok() } else { None };

    let template = BrandingPage {
        frame,
        controls,
        revision,
        has_logo: brand.is_some_and(|brand| brand.logo.is_some()),
        logo_script: assets::LOGO_SCRIPT.path(),
        logo_error,
        unsaved_logo: match &unsaved {
            Some(LogoChange::Replace(logo)) => Some(STANDARD.encode(logo.bytes())),
            Some(LogoChange::Keep | LogoChange::Remove) | None => None,
        },
        removes_logo: matches!(unsaved, Some(LogoChange::Remove)),
        links: links
            .into_iter()
            .filter(|(name, _)| !stored.text(name).is_empty())
            .map(|(_, label)| label)
            .collect(),
        color: brand.and_then(|brand| brand.color).map(|_| revision),
        may_write,
    };
    page.render(Rejected::status(rejected), &template)
}

/// The colors of the hosted pages, for the preview alone. The content policy allows no inline styles.
async fn preview_style(page: &Page<'_>) -> Answer {
    let color = Known::of(page.view, page.account)?.openid.brand.and_then(|brand| brand.color);
    let rules = color.map_or_default(style_of).replace(":root", ".mockup");
    Ok(crate::http::response(StatusCode::OK, "text/css; charset=utf-8", bytes::Bytes::from(rules)))
}

async fn upload_logo(page: &Page<'_>) -> Answer {
    let typed = Values::default();
    let rejected = match LogoChange::read(page, &typed)? {
        Ok(LogoChange::Replace(logo)) => return set_logo(page, Some(logo), "The logo was uploaded.").await,
        Ok(LogoChange::Keep | LogoChange::Remove) => {
            typed.invalid(LOGO, format!("Choose a file first. {LOGO_RULE}"))
        }
        Err(rejected) => rejected,
    };
    show(page, page.view, Some(&rejected))
}

async fn remove_logo(page: &Page<'_>) -> Answer {
    set_logo(page, None, "The logo was removed.").await
}

async fn set_logo(page: &Page<'_>, logo: Option<Logo>, message: &str) -> Answer {
    let rows = page.rows()?;
    let before = Known::of(&rows, page.account)?;
    let brand = if let Some(brand) = before.openid.brand.clone() {
        Brand { logo, ..brand }
    } else {
        let name = parse_name(&Frame::new(page, Section::Branding, "")?.site)?;
        Brand { name, logo, color: None, help: None, privacy: None, terms: None }
    };
    let action = Action::OpenId(OpenIdCommand::ChangeSettings(vec![OpenIdSetting::Brand(Some(brand))]));
    let revision = Resource::OpenIdSettings.revision(&rows, page.account)?;
    let saved = page.execute_if(Resource::OpenIdSettings, revision, action).await?;
    let undo = settings::undo(page, &saved, Part::Branding, &before)
        .filter(|_| saved.reply != Reply::Changed(false));
    page.done(&format!("/console/{}/branding", page.account), message, undo)
}

/// What is wrong with a file, in case it is rejected as an image.
pub(super) fn explain_rejection(bytes: &[u8], max_bytes: usize) -> String {
    let start = String::from_utf8_lossy(bytes.get(..1_024).unwrap_or(bytes));
    if bytes.is_empty() {
        "Choose a file first.".to_owned()
    } else if start.contains("<svg") || start.starts_with("<?xml") {
        "This file is an SVG, which could contain scripts.".to_owned()
    } else if bytes.len() > max_bytes {
        format!("This file is too large: it has {} bytes.", grouped(bytes.len() as u64))
    } else {
        "This file is not in a supported format.".to_owned()
    }
}
