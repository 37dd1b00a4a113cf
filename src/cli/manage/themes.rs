//! `conclave theme`.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Confirmation, Connection, get};
use super::fields::{Body, SetArgs};
use super::objects::list_all;
use super::print::{Columns, list, member, plain, text};
use crate::config::text::read as read_text;
use crate::domain::openid::theme::{FileName, MAX_FILE_BYTES, ThemeFile};
use crate::http::json::set as set_member;
use crate::terminal::{note, printable};
use crate::{BadInput, Failure};

pub(super) const EXAMPLES: &str = "Examples:
  conclave theme upload shop logo.png hills.webp
  conclave theme set shop --set brand.logo=logo.png --set background=hills.webp --set layout=split
  conclave theme set shop --css shop.css
  conclave app update shop --set theme=shop";

#[derive(Debug, Subcommand)]
pub(crate) enum ThemeCommand {
    /// List themes.
    #[command(alias = "ls")]
    List,
    /// Show a theme.
    #[command(alias = "view")]
    Show {
        /// Name of the theme.
        name: String,
    },
    /// Create a theme, or change some of its fields.
    Set(SetThemeArgs),
    /// Add or replace images and fonts. This creates the theme if necessary.
    Upload {
        /// Name of the theme.
        name: String,
        /// PNG, JPEG, WebP or WOFF2 files of at most 192 KiB. Each keeps its name.
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
    },
    /// Delete a file that no field names.
    DeleteFile {
        /// Name of the theme.
        name: String,
        /// Name of the file.
        file: String,
    },
    /// Delete a theme that is not in use, with its files.
    Delete {
        /// Name of the theme.
        name: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Debug, Args)]
pub(crate) struct SetThemeArgs {
    /// Name of the theme.
    name: String,
    /// File with the style sheet.
    #[arg(long, value_name = "FILE")]
    css: Option<PathBuf>,
    #[command(flatten)]
    fields: SetArgs,
}

const COLLECTION: &str = "themes";
const COLUMNS: Columns = &[
    ("NAME", |theme| text(theme, "name")),
    ("BRAND", |theme| text(member(theme, "brand"), "name")),
    ("LAYOUT", |theme| text(theme, "layout")),
    ("FILES", |theme| list(theme, "files").len().to_string()),
];

pub(super) async fn run(api: &mut Connection, command: ThemeCommand) -> Result<(), Failure> {
    match command {
        ThemeCommand::List => list_all(api, get(&[COLLECTION]), COLUMNS).await,
        ThemeCommand::Show { name } => {
            let found = api.find(get(&[COLLECTION, name.as_str()])).await?;
            let theme = found.ok_or_else(|| api.unknown("theme", &name))?;
            api.show(&if api.prints_json { theme } else { abridge(theme) })
        }
        ThemeCommand::Set(args) => set(api, &args).await,
        ThemeCommand::Upload { name, files } => upload(api, &name, &files).await,
        ThemeCommand::DeleteFile { name, file } => {
            let request = Request::new(Method::DELETE, &[COLLECTION, name.as_str(), "files", file.as_str()]);
            api.change(request, &format!("Deleted {file} of theme {name}")).await
        }
        ThemeCommand::Delete { name, confirmation } => {
            api.peek("theme", &name).await?;
            api.confirm(confirmation, &format!("Delete the theme {name}")).await?;
            let request = Request::new(Method::DELETE, &[COLLECTION, name.as_str()]);
            api.change(request, &format!("Deleted theme {name}")).await
        }
    }
}

/// Neither the files nor the CSS fit into a line.
fn abridge(mut theme: Value) -> Value {
    let names: Value = list(&theme, "files").iter().map(|file| text(file, "name")).collect();
    set_member(&mut theme, "files", names);
    if let Some(css) = theme.get_mut("css") {
        *css = format!("{} bytes, which --json shows", css.as_str().map_or(0, str::len)).into();
    }
    theme
}

/// The API replaces a theme as a whole, so the request begins with the current one.
async fn set(api: &mut Connection, SetThemeArgs { name, css, fields }: &SetThemeArgs) -> Result<(), Failure> {
    let css = css
        .as_deref()
        .map(|file| read_text(file).map_err(|error| BadInput::unreadable(file, &error)))
        .transpose()?;
    let current = api.find(get(&[COLLECTION, name.as_str()])).await?;
    let verb = if current.is_some() { "Updated" } else { "Created" };

    let body = Body::from(current.as_ref().and_then(Value::as_object).cloned().unwrap_or_default());
    let body = body
        .with("name", Some(name.as_str()))
        .with("css", css.as_ref().map(|css| css.as_str()))
        .finish(fields)?;
    let saved = api.send(Request::new(Method::PUT, &[COLLECTION, name.as_str()]).json(body)).await?;
    api.report(&saved, &format!("{verb} theme {name}"))?;

    for warning in list(&saved, "warnings") {
        note(&printable(&plain(warning)));
    }
    Ok(())
}

async fn upload(api: &mut Connection, theme: &str, files: &[PathBuf]) -> Result<(), Failure> {
    // A bad file is found before anything changes.
    let contents = files.iter().map(|file| read_file(file)).collect::<Result<Vec<_>, _>>()?;

    for (file, content) in files.iter().zip(contents) {
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let request = Request::new(Method::PUT, &[COLLECTION, theme, "files", &name]);
        let saved = api.send(request.json(json!({"content": STANDARD.encode(content)}))).await?;
        api.report(&saved, &format!("Uploaded {name} to theme {theme}"))?;
    }
    Ok(())
}

fn read_file(file: &Path) -> Result<Vec<u8>, BadInput> {
    let mut bytes = Vec::new();
    let read = File::open(file).and_then(|open| open.take(MAX_FILE_BYTES as u64 + 1).read_to_end(&mut bytes));
    read.map_err(|error| BadInput::unreadable(file, &error))?;

    FileName::parse(&file.file_name().unwrap_or_default().to_string_lossy())
        .and_then(|_| ThemeFile::describe(&bytes))
        .map_err(|error| BadInput(format!("{}: {error}", printable(&file.to_string_lossy()))))?;
    Ok(bytes)
}
