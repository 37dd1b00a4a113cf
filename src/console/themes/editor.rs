//! The page of a theme: its form, beside a preview of every hosted page.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;

use super::form::{ThemeForm, text_field};
use super::{existing, url_of};
use crate::api::Answer;
use crate::api::openid::texts::{ALL, Texts, choose};
use crate::api::openid::theme::list_warnings;
use crate::api::openid::theme::preview::{Preview, list_pages};
use crate::api::openid::theme::texts::CHANGEABLE;
use crate::assets;
use crate::domain::authority::permission;
use crate::domain::openid::theme::{self, Design, FileKind, MAX_FILE_BYTES, Theme, ThemeCommand, ThemeTexts};
use crate::domain::{Action, Rejection, Resource};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::mail::preview::{allow_frame, show_error};
use crate::page::{Page, Saved};

#[derive(Template)]
#[template(path = "theme.html", config = "pages/askama.toml")]
struct ThemePage {
    frame: Frame,
    here: String,
    style: &'static str,
    script: &'static str,
    form: ThemeForm,
    errors: FieldError,
    file_error: Option<String>,
    /// Whether somebody else has saved the theme since the form was opened.
    is_stale: bool,
    warnings: Vec<String>,
    files: Vec<FileLine>,
    images: Vec<(String, String)>,
    fonts: Vec<(String, String)>,
    texts: Vec<TextLine>,
    /// The languages, each with whether it has texts of its own.
    languages: Vec<(&'static Texts, bool)>,
    is_default: bool,
    clients: Vec<String>,
    may_write: bool,
}

/// The field that was rejected, and why.
#[derive(Default)]
struct FieldError(Option<(String, String)>);

struct FileLine {
    name: String,
    is_font: bool,
    size_kib: u32,
}

struct TextLine {
    field: String,
    name: &'static str,
    built_in: &'static str,
}

#[derive(Deserialize)]
struct Language {
    language: Option<String>,
}

const LAYOUTS: [(&str, &str); 3] = [("centered", "Centered"), ("split", "Split"), ("left", "Left")];
const COLOR_SCHEMES: [(&str, &str); 3] = [("auto", "Automatic"), ("light", "Light"), ("dark", "Dark")];

impl FieldError {
    fn at(&self, field: &str) -> Option<&str> {
        self.0.as_ref().filter(|(own, _)| own == field).map(|(_, text)| text.as_str())
    }
}

impl ThemePage {
    /// Without `typed`, the form has the saved values.
    fn new(page: &Page<'_>, rows: &View, typed: Option<ThemeForm>) -> Result<Self, Problem> {
        let stored = existing(page, rows)?;
        let own = &stored.value;
        let design = theme::read_design(rows, page.account, own)?;
        let Language { language } = page.call.query()?;
        let form = typed.unwrap_or_else(|| {
            ThemeForm::of_design(&design, choose(&[language.as_deref()]), stored.revision)
        });
        let t = form.texts();

        let files = own.files.iter().map(|(name, file)| FileLine {
            name: name.to_string(),
            is_font: file.kind == FileKind::Woff2,
            size_kib: file.size.div_ceil(1_024),
        });
        let files: Vec<_> = files.collect();
        let choices = |are_fonts| {
            files
                .iter()
                .filter(|file| file.is_font == are_fonts)
                .map(|file| (file.name.clone(), file.name.clone()))
                .collect()
        };
        let texts = CHANGEABLE.iter().map(|one| TextLine {
            field: text_field(t, one.name),
            name: one.name,
            built_in: (one.built_in)(t),
        });

        Ok(Self {
            frame: Frame::new(page, Section::Themes, own.name.as_str())?,
            here: url_of(page, &own.name),
            style: assets::THEME_STYLE.path(),
            script: assets::THEME_SCRIPT.path(),
            errors: FieldError::default(),
            file_error: None,
            is_stale: false,
            warnings: list_warnings(own, &design),
            images: choices(false),
            fonts: choices(true),
            texts: texts.collect(),
            languages: ALL.map(|one| (one, design.texts.contains_key(one.tag))).into(),
            is_default: theme::of_account(rows, page.account)?.as_ref() == Some(&own.name),
            clients: theme::list_clients(rows, page.account, &own.name)?
                .iter()
                .map(ToString::to_string)
                .collect(),
            may_write: page.holds(permission::WRITE_SETTINGS)?,
            files,
            form,
        })
    }

    /// Whether the texts are unfolded.
    fn shows_texts(&self) -> bool {
        self.form.texts().tag != "en"
            || self.errors.0.as_ref().is_some_and(|(field, _)| field.starts_with("texts"))
    }

    fn show(&self, page: &Page<'_>, status: StatusCode) -> Answer {
        page.render(status, self).map(allow_frame)
    }
}

pub(super) async fn open(page: &Page<'_>) -> Answer {
    ThemePage::new(page, page.view, None)?.show(page, StatusCode::OK)
}

pub(super) fn show_file_error(page: &Page<'_>, error: String) -> Answer {
    ThemePage { file_error: Some(error), ..ThemePage::new(page, page.view, None)? }
        .show(page, StatusCode::UNPROCESSABLE_ENTITY)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let rows = page.rows()?;
    let own = existing(page, &rows)?.value;
    let mut form = ThemeForm::of_text(page.call.form_text()?);
    let design = match parse(&form, &own, theme::read_design(&rows, page.account, &own)?.texts) {
        Ok(design) => Box::new(design),
        Err(Rejection::Invalid { field, rule }) => {
            let errors = FieldError(Some((field, format!("Invalid value: {rule}."))));
            return ThemePage { errors, ..ThemePage::new(page, &rows, Some(form))? }
                .show(page, StatusCode::UNPROCESSABLE_ENTITY);
        }
        Err(other) => return Err(other.into()),
    };

    let resource = Resource::Theme(own.name.clone());
    let action = Action::Theme(ThemeCommand::Set { theme: own.name.clone(), design });
    match page.save(resource.clone(), form.get("revision").parse().unwrap_or_default(), action).await? {
        Saved::Done(_) => {
            let query = if form.texts().tag == "en" {
                String::new()
            } else {
                format!("?language={}", form.texts().tag)
            };
            page.done(&format!("{}{query}", url_of(page, &own.name)), "The theme was saved.", None)
        }
        Saved::Conflict(now) => {
            form.set_revision(resource.revision(&now, page.account)?);
            ThemePage { is_stale: true, ..ThemePage::new(page, &now, Some(form))? }
                .show(page, StatusCode::PRECONDITION_FAILED)
        }
        Saved::Failed(failure) => Err(page.problem(failure)),
    }
}

pub(super) async fn preview_saved(page: &Page<'_>) -> Answer {
    let own = existing(page, page.view)?.value;
    let design = theme::read_design(page.view, page.account, &own)?;
    show_preview(page, &own, &design, &ThemeForm::of_text(page.call.query_text()))
}

pub(super) async fn preview_typed(page: &Page<'_>) -> Answer {
    let own = existing(page, page.view)?.value;
    let form = ThemeForm::of_text(page.call.form_text()?);
    match parse(&form, &own, ThemeTexts::new()) {
        Ok(design) => show_preview(page, &own, &design, &form),
        Err(rejection) => show_error(Problem::from(rejection).detail().to_owned()),
    }
}

/// `form` chooses the page.
fn show_preview(page: &Page<'_>, own: &Theme, design: &Design, form: &ThemeForm) -> Answer {
    let shown =
        list_pages().map(|(name, _)| name).find(|name| *name == form.get("page")).unwrap_or("sign-in");
    let preview = Preview {
        theme: &own.name,
        design,
        page: shown,
        t: form.texts(),
        has_errors: !form.get("errors").is_empty(),
    };
    preview.show(page.view, page.account, &page.issuer.endpoints)
}

fn parse(form: &ThemeForm, own: &Theme, stored: ThemeTexts) -> Result<Design, Rejection> {
    let design = form.parse(stored)?;
    own.with(&design)?;
    Ok(design)
}
