//! Themes of the hosted pages, and their files.

mod body;

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

pub use body::{ThemeBrand, ThemeSettings};

use super::{Operation, location, route};
use crate::app::permit::ReadSettings;
use crate::body::BodyLimit;
use crate::call::{Call, bad_id};
use crate::domain::openid::theme::{self, FileName, Theme, ThemeCommand, ThemeFile, ThemeName};
use crate::domain::{AccountId, Action, Noun, Rejection, Reply, Resource, Stored};
use crate::handler::{Created, Json, Listed, NewOrExisting, NoContent, Shown, Tagged};
use crate::http::problem::Problem;
use crate::openid::theme::list_warnings;
use crate::signed::{Reader, WriteSettings, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/themes" => list)
            .read("listThemes", "Lists the themes")
            .about("They are ordered by name. There are at most 20, in one page."),
        route!(GET "/v1/accounts/{account}/themes/{theme}" => show, theme).read("getTheme", "Shows a theme"),
        route!(PUT "/v1/accounts/{account}/themes/{theme}" => set, theme)
            .body_limit(BodyLimit::WITH_METADATA)
            .write("setTheme", "Creates a theme, or replaces all of it but its files")
            .about(
                "Upload the files that it names first. To change `css`, `texts` or `font`, you must manage all roles and groups, and \
                 have recent MFA.",
            )
            .guarded()
            .example(json!({"brand": {"name": "Fernway Shop", "color": "#1f5f4a"}, "layout": "split"}))
            .if_existing("The theme existed already.")
            .refuses(&[422]),
        route!(DELETE "/v1/accounts/{account}/themes/{theme}" => remove, theme)
            .write("deleteTheme", "Deletes a theme with its files")
            .about("The status is 409 `theme_in_use` while a client or the OIDC settings name it.")
            .guarded()
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/themes/{theme}/files/{file}" => show_file, theme, file)
            .read("getThemeFile", "Shows a file of a theme, with its content"),
        route!(PUT "/v1/accounts/{account}/themes/{theme}/files/{file}" => upload_file, theme, file)
            .body_limit(BodyLimit::WITH_METADATA)
            .write("uploadThemeFile", "Adds an image or a font to a theme, or replaces it")
            .about(
                "It creates the theme if necessary. In place of JSON, the body may be the file itself, as `curl -T` sends it. A \
                 theme has at most 12 files, and an account 4 MiB. If the theme has `css`, or the file is its `font`, this requires the same as a change of those.",
            )
            .example(json!({"content": "iVBORw0KGgo="}))
            .refuses(&[422]),
        route!(DELETE "/v1/accounts/{account}/themes/{theme}/files/{file}" => remove_file, theme, file)
            .write("deleteThemeFile", "Deletes a file that no field of its theme names")
            .refuses(&[400]),
    ]
}

/// The look and the words of the hosted pages.
#[derive(Serialize, ToSchema)]
#[schema(as = Theme)]
struct ThemeView {
    /// Its name, which cannot be changed.
    name: String,
    /// The name, the color and the images.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    brand: Option<ThemeBrand>,
    /// `centered`, `split` or `left`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    layout: Option<String>,
    /// `auto`, `light` or `dark`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    color_scheme: Option<String>,
    /// The name of its background image.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    background: Option<String>,
    /// The color around the form.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    background_color: Option<String>,
    /// The name of its font file.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    font: Option<String>,
    /// The radius of corners, in pixels.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    radius: Option<u8>,
    /// Its style sheet.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    css: Option<String>,
    /// Its texts, by language and then by name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    texts: Option<BTreeMap<String, BTreeMap<String, String>>>,
    /// Its files, ordered by name.
    files: Vec<FileView>,
    /// What will not look as it was meant, such as URLs in `css` that pages cannot fetch.
    warnings: Vec<String>,
}

/// An image or a font of a theme.
#[derive(Serialize, ToSchema)]
#[schema(as = ThemeFile)]
struct FileView {
    /// Its name, by which fields and `css` refer to it.
    name: String,
    /// `image/png`, `image/jpeg`, `image/webp` or `font/woff2`.
    content_type: &'static str,
    /// Its size in bytes.
    size: u32,
    /// The SHA-256 hash of its content, in hexadecimal.
    sha256: String,
    /// Its content in base64, only when one file is read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    content: Option<String>,
}

/// A file to upload.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewThemeFile {
    /// A PNG, JPEG, WebP or WOFF2 file of at most 192 KiB, in base64.
    content: String,
}

impl ThemeView {
    fn new(rows: &View, account: AccountId, theme: &Theme) -> Result<Self, Rejection> {
        let design = theme::read_design(rows, account, theme)?;
        let warnings = list_warnings(theme, &design);
        let ThemeSettings {
            brand,
            layout,
            color_scheme,
            background,
            background_color,
            font,
            radius,
            css,
            texts,
        } = ThemeSettings::new(design);

        Ok(Self {
            name: theme.name.to_string(),
            files: theme.files.iter().map(|(name, file)| FileView::new(name, file)).collect(),
            warnings,
            brand,
            layout,
            color_scheme,
            background,
            background_color,
            font,
            radius,
            css,
            texts,
        })
    }
}

impl FileView {
    fn new(name: &FileName, file: &ThemeFile) -> Self {
        let content_type = file.kind.content_type();
        Self {
            name: name.to_string(),
            content_type,
            size: file.size,
            sha256: crate::app::record::hex(&file.digest),
            content: None,
        }
    }
}

/// The theme in a path; an invalid name counts as one that does not exist.
pub fn theme_name(text: &str) -> Result<ThemeName, Problem> {
    ThemeName::parse(text).map_err(|_| bad_id())
}

/// Decodes a file. Tools such as `base64` break long lines.
pub(super) fn decode_file(text: &str, field: &str) -> Result<Vec<u8>, Rejection> {
    let joined: String = text.split_ascii_whitespace().collect();
    STANDARD.decode(joined).map_err(|_| Rejection::invalid(field, "must be a file in base64"))
}

fn existing(rows: &View, account: AccountId, name: &ThemeName) -> Result<Stored<Theme>, Rejection> {
    theme::find(rows, account, name)?.ok_or(Rejection::NotFound(Noun::Theme))
}

async fn list(by: Reader<ReadSettings>) -> Result<Listed<ThemeView>, Problem> {
    let Reader { signed, permit } = &by;
    let all = theme::list(permit.rows(), permit.account())?;
    let items = all.iter().map(|row| ThemeView::new(permit.rows(), permit.account(), &row.value));
    Ok(Listed::whole(signed.rows.revision(), items.collect::<Result<_, _>>()?))
}

async fn show(by: Reader<ReadSettings>, name: &str) -> Result<Tagged<ThemeView>, Problem> {
    let Reader { signed, permit } = &by;
    let stored = existing(permit.rows(), permit.account(), &theme_name(name)?)?;
    let view = ThemeView::new(permit.rows(), permit.account(), &stored.value)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &view))
}

async fn set(
    by: Writer<WriteSettings>,
    call: &Call,
    name: &str,
    _: Json<'_, ThemeSettings>,
) -> Result<NewOrExisting<Created<ThemeView>, Tagged<ThemeView>>, Problem> {
    // A response can be sent back, with the members that only it has.
    let serde_json::Value::Object(mut sent) = call.json()? else {
        return Err(Problem::bad_request("invalid_request", "The body must be a JSON object."));
    };
    let name_in_body = sent.remove("name");
    sent.retain(|member, _| member != "files" && member != "warnings");
    super::networks::check_same_name(name_in_body.as_ref().and_then(|name| name.as_str()), name)?;
    let settings: ThemeSettings = crate::http::json::from_members(&sent)?;
    let name = ThemeName::parse(name)?;

    let action =
        Action::Theme(ThemeCommand::Set { theme: name.clone(), design: Box::new(settings.parse()?) });
    let done = by.execute_on(Resource::Theme(name.clone()), action).await?;

    let stored = existing(&done.view, by.account(), &name)?;
    let view = ThemeView::new(&done.view, by.account(), &stored.value)?;
    Ok(if done.reply == Reply::Done {
        let path = location(by.account(), "themes", &name);
        NewOrExisting::New(Created::new(done.revision, stored.revision, &path, &view))
    } else {
        NewOrExisting::Existing(Tagged::new(done.revision, stored.revision, &view))
    })
}

async fn remove(by: Writer<WriteSettings>, name: &str) -> Result<NoContent, Problem> {
    let theme = theme_name(name)?;
    let done =
        by.execute_on(Resource::Theme(theme.clone()), Action::Theme(ThemeCommand::Delete { theme })).await?;
    Ok(NoContent(done.revision))
}

async fn show_file(by: Reader<ReadSettings>, name: &str, file: &str) -> Result<Shown<FileView>, Problem> {
    let Reader { signed, permit } = &by;
    let theme = existing(permit.rows(), permit.account(), &theme_name(name)?)?.value;
    let (name, file) =
        theme.files.iter().find(|(name, _)| name.as_str() == file).ok_or(Rejection::NotFound(Noun::File))?;

    let content = STANDARD.encode(theme::read_file(permit.rows(), permit.account(), &theme.name, name)?);
    Ok(Shown::new(signed.rows.revision(), &FileView { content: Some(content), ..FileView::new(name, file) }))
}

async fn upload_file(
    by: Writer<WriteSettings>,
    call: &Call,
    name: &str,
    file: &str,
    body: Json<'_, NewThemeFile>,
) -> Result<Shown<FileView>, Problem> {
    let is_json = call
        .headers()
        .get("content-type")
        .and_then(|value| value.to_str().ok())
        .is_some_and(|kind| kind.contains("json"));
    let bytes =
        if is_json { decode_file(&body.parse()?.content, "content")? } else { call.raw_body().to_vec() };
    let (theme, file) = (ThemeName::parse(name)?, FileName::parse(file)?);
    let view = FileView::new(&file, &ThemeFile::describe(&bytes)?);

    let done = by.execute(Action::Theme(ThemeCommand::PutFile { theme, file, bytes })).await?;
    Ok(Shown::new(done.revision, &view))
}

async fn remove_file(by: Writer<WriteSettings>, name: &str, file: &str) -> Result<NoContent, Problem> {
    let file = FileName::parse(file).map_err(|_| bad_id())?;
    let done = by.execute(Action::Theme(ThemeCommand::DeleteFile { theme: theme_name(name)?, file })).await?;
    Ok(NoContent(done.revision))
}
