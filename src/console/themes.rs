//! `/console/{account}/themes`: the list of themes, and their files. [`editor`] has the page of each.

mod editor;
mod form;

use askama::Template;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave_cluster::state::View;
use serde::Deserialize;

use crate::api::call::bad_id;
use crate::api::native::themes::theme_name;
use crate::api::{Answer, Route};
use crate::app::Failure;
use crate::app::permit::ReadSettings;
use crate::domain::authority::permission;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::settings::OpenIdSetting;
use crate::domain::openid::theme::{self, FileName, Layout, Theme, ThemeCommand, ThemeName};
use crate::domain::{Action, Rejection, Resource, Stored};
use crate::forms::{ask_first, by_api, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::overview::counted;
use crate::page::{Page, page};
use crate::upload::{METADATA_LIMIT, SMALL_FILE};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/themes", permission::READ_SETTINGS => list),
        page!(POST "/console/{account}/themes", permission::WRITE_SETTINGS => create),
        page!(GET "/console/{account}/themes/{theme}", permission::READ_SETTINGS => editor::open),
        page!(POST "/console/{account}/themes/{theme}", permission::WRITE_SETTINGS => editor::save).body_limit(METADATA_LIMIT),
        page!(GET "/console/{account}/themes/{theme}/preview", permission::READ_SETTINGS => editor::preview_saved),
        page!(POST "/console/{account}/themes/{theme}/preview", permission::READ_SETTINGS => editor::preview_typed)
            .body_limit(METADATA_LIMIT),
        page!(POST "/console/{account}/themes/{theme}/files", permission::WRITE_SETTINGS => upload_file)
            .upload(SMALL_FILE)
            .body_limit(METADATA_LIMIT),
        page!(POST "/console/{account}/themes/{theme}/files/{file}/delete", permission::WRITE_SETTINGS => delete_file),
        page!(POST "/console/{account}/themes/{theme}/default", permission::WRITE_SETTINGS => set_default),
        page!(GET "/console/{account}/themes/{theme}/delete", permission::WRITE_SETTINGS => ask_to_delete),
        page!(POST "/console/{account}/themes/{theme}/delete", permission::WRITE_SETTINGS => delete),
    ]
}

#[derive(Template)]
#[template(path = "themes.html", config = "pages/askama.toml")]
struct ThemeList {
    frame: Frame,
    lines: Vec<ThemeLine>,
    may_create: bool,
    typed: String,
    error: Option<String>,
}

struct ThemeLine {
    name: String,
    /// Such as `Fernway Shop · split`.
    about: String,
    is_default: bool,
    /// Such as `2 applications`.
    used_by: String,
}

#[derive(Deserialize)]
struct NewTheme {
    name: Option<String>,
}

#[derive(Deserialize)]
struct Upload {
    /// In base64.
    theme_file: Option<String>,
    theme_file_name: Option<String>,
}

#[derive(Deserialize)]
struct DefaultChoice {
    is_default: Option<String>,
}

async fn list(page: &Page<'_>) -> Answer {
    page.show(&list_page(page)?)
}

fn list_page(page: &Page<'_>) -> Result<ThemeList, Problem> {
    let default = theme::of_account(page.view, page.account)?;
    let mut lines = Vec::new();
    for Stored { value: one, .. } in theme::list(page.view, page.account)? {
        let layout = format!("{} layout", one.style.layout.map_or("centered", Layout::name));
        let parts = [
            one.style.brand_name.as_ref().map(ToString::to_string),
            Some(layout),
            one.css.map(|_| "CSS".to_owned()),
        ];
        lines.push(ThemeLine {
            name: one.name.to_string(),
            about: Vec::from_iter(parts.into_iter().flatten()).join(" · "),
            is_default: default.as_ref() == Some(&one.name),
            used_by: counted(
                theme::list_clients(page.view, page.account, &one.name)?.len(),
                "application",
                "applications",
            ),
        });
    }

    Ok(ThemeList {
        frame: Frame::new(page, Section::Themes, "Themes")?,
        lines,
        may_create: page.holds(permission::WRITE_SETTINGS)?,
        typed: String::new(),
        error: None,
    })
}

async fn create(page: &Page<'_>) -> Answer {
    let typed = page.form::<NewTheme>()?.name.unwrap_or_default();
    let error = match ThemeName::parse(&typed) {
        Err(rejection) => rule(rejection),
        Ok(name) if theme::find(&page.rows()?, page.account, &name)?.is_some() => {
            "Another theme has this name.".to_owned()
        }
        Ok(name) => {
            let command = ThemeCommand::Set { theme: name.clone(), design: Box::default() };
            page.execute_if(Resource::Theme(name.clone()), 0, Action::Theme(command)).await?;
            return page.done(&url_of(page, &name), "The theme was created. No page uses it yet.", None);
        }
    };
    page.invalid(&ThemeList { typed, error: Some(error), ..list_page(page)? })
}

async fn upload_file(page: &Page<'_>) -> Answer {
    let name = existing(page, page.view)?.value.name;
    let Upload { theme_file, theme_file_name } = page.form()?;
    let bytes = STANDARD.decode(theme_file.unwrap_or_default()).unwrap_or_default();
    if bytes.is_empty() {
        return editor::show_file_error(page, "Choose a file first.".to_owned());
    }

    let file = to_file_name(&theme_file_name.unwrap_or_default())?;
    let message = format!("{file} was uploaded. Choose it in a field, or name it in the CSS.");
    change_files(page, ThemeCommand::PutFile { theme: name.clone(), file, bytes }, (&name, &message)).await
}

async fn delete_file(page: &Page<'_>) -> Answer {
    let name = existing(page, page.view)?.value.name;
    let file = FileName::parse(page.call.parameter("file")).map_err(|_| bad_id())?;
    let message = format!("{file} was deleted.");
    change_files(page, ThemeCommand::DeleteFile { theme: name.clone(), file }, (&name, &message)).await
}

async fn change_files(page: &Page<'_>, command: ThemeCommand, (name, message): (&ThemeName, &str)) -> Answer {
    match page.submit(&page.request()?, Action::Theme(command)).await {
        Ok(_) => page.done(&url_of(page, name), message, None),
        Err(Failure::Rejected(rejection @ (Rejection::Invalid { .. } | Rejection::LimitReached { .. }))) => {
            editor::show_file_error(page, Problem::from(rejection).detail().to_owned())
        }
        Err(failure) => Err(page.problem(failure)),
    }
}

async fn set_default(page: &Page<'_>) -> Answer {
    let name = existing(page, page.view)?.value.name;
    let chosen = page.form::<DefaultChoice>()?.is_default.map(|_| name.clone());
    let message = if chosen.is_some() {
        "All pages now use this theme, unless their application has its own."
    } else {
        "The account has no theme now."
    };

    page.execute(Action::OpenId(OpenIdCommand::ChangeSettings(vec![OpenIdSetting::Theme(chosen)]))).await?;
    page.done(&url_of(page, &name), message, None)
}

async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let name = existing(page, page.view)?.value.name;
    let frame = Frame::new(page, Section::Themes, format!("Delete the theme {}?", quoted(name.as_str())))?;
    let same = by_api(&frame, "DELETE", &format!("themes/{name}"));
    ask_first(
        page,
        frame,
        "Its files, texts and CSS are deleted with it.",
        "Delete theme",
        url_of(page, &name),
        same,
    )
}

async fn delete(page: &Page<'_>) -> Answer {
    let theme = existing(page, &page.rows()?)?.value.name;
    let message = format!("The theme {} was deleted.", quoted(theme.as_str()));

    page.execute(Action::Theme(ThemeCommand::Delete { theme })).await?;
    page.done(&format!("/console/{}/themes", page.account), &message, None)
}

/// The theme in the path.
fn existing(page: &Page<'_>, rows: &View) -> Result<Stored<Theme>, Problem> {
    let permit = page.permit_at::<ReadSettings>(rows)?;
    let missing = || Problem::not_found("This theme does not exist, or was deleted.");
    theme::find(permit.rows(), permit.account(), &theme_name(page.call.parameter("theme"))?)?
        .ok_or_else(missing)
}

fn url_of(page: &Page<'_>, name: &ThemeName) -> String {
    format!("/console/{}/themes/{name}", page.account)
}

/// People name their files `Logo (final).png`, and CSS needs a name without quotes.
fn to_file_name(given: &str) -> Result<FileName, Rejection> {
    let own = given.rsplit(['/', '\\']).next().unwrap_or_default();
    let words = own
        .split(|letter: char| !letter.is_ascii_alphanumeric() && !"._".contains(letter))
        .filter(|word| !word.is_empty());
    let name = Vec::from_iter(words).join("-").replace("-.", ".");
    let name = name.get(name.len().saturating_sub(60)..).unwrap_or_default();

    FileName::parse(name).or_else(|_| FileName::parse(&format!("file{name}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_file_gets_a_name_that_css_can_use() {
        for (given, name) in [
            ("C:\\a\\Logo (final).png", "Logo-final.png"),
            ("ロゴ.webp", "file.webp"),
            ("", "file"),
            ("a-b_c.woff2", "a-b_c.woff2"),
        ] {
            assert_eq!(to_file_name(given).unwrap().as_str(), name);
        }
    }
}
