//! Themes: the look and the words of the hosted pages, for an account or for an application.
//!
//! All accounts share one origin, so a theme has no HTML, script or SVG. Its CSS is stored as it is: the content policy of each
//! page decides what that can fetch.
//!
//! # Why CSS, texts and files have rows of their own
//! Every themed page reads [`Theme`]. It keeps only their hashes, so its revision and its audit records still follow them.

mod command;
mod file;
mod look;

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

pub use crate::text::{FileName, ThemeName};
pub use command::ThemeCommand;
pub use file::{FileKind, MAX_FILE_BYTES, MAX_FILES, ThemeFile, read_file};
pub use look::Look;

use super::client::ClientId;
use crate::configuration::{self, Object};
use crate::rows::{encode, tables};
use crate::{AccountId, Context, Label, Noun, Read, Rejection, Reply, Stored};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Theme {
    pub name: ThemeName,
    pub style: Style,
    pub css: Option<Digest>,
    pub texts: Option<Digest>,
    pub files: BTreeMap<FileName, ThemeFile>,
}

/// An unset field falls back: see [`Look`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Style {
    pub brand_name: Option<Label>,
    pub color: Option<Color>,
    pub logo: Option<FileName>,
    pub favicon: Option<FileName>,
    pub layout: Option<Layout>,
    pub color_scheme: Option<ColorScheme>,
    pub background: Option<FileName>,
    pub background_color: Option<Color>,
    pub font: Option<FileName>,
    /// Of the corners of buttons and fields, in pixels.
    pub radius: Option<u8>,
}

/// All of a theme but its files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Design {
    pub style: Style,
    /// Empty if it has none.
    pub css: String,
    pub texts: ThemeTexts,
}

/// By language, then by the name of a text. The node that receives them checks both, because it knows the built-in texts.
pub type ThemeTexts = BTreeMap<String, BTreeMap<String, String>>;
/// Red, green and blue.
pub type Color = [u8; 3];
/// SHA-256.
pub type Digest = [u8; 32];

/// New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Layout {
    #[default]
    Centered,
    Split,
    Left,
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum ColorScheme {
    #[default]
    Auto,
    Light,
    Dark,
}

pub const MAX_THEMES: usize = 20;
pub const MAX_CSS_BYTES: usize = 64 * 1024;
/// In all languages together.
pub const MAX_TEXT_BYTES: usize = 64 * 1024;
pub const MAX_RADIUS: u8 = 24;

impl Layout {
    pub const ALL: [Self; 3] = [Self::Centered, Self::Split, Self::Left];

    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Centered => "centered",
            Self::Split => "split",
            Self::Left => "left",
        }
    }
}

impl ColorScheme {
    pub const ALL: [Self; 3] = [Self::Auto, Self::Light, Self::Dark];

    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Auto => "auto",
            Self::Light => "light",
            Self::Dark => "dark",
        }
    }
}

impl Theme {
    fn empty(name: ThemeName) -> Self {
        Self { name, style: Style::default(), css: None, texts: None, files: BTreeMap::new() }
    }

    /// The theme as it would be with this design.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] if the design exceeds a limit, or names a file that the theme lacks.
    pub fn with(&self, design: &Design) -> Result<Self, Rejection> {
        let texts = encode(&design.texts)?;
        if design.css.len() > MAX_CSS_BYTES {
            return Err(Rejection::invalid("css", "must have at most 64 KiB"));
        }
        if texts.len() > MAX_TEXT_BYTES {
            return Err(Rejection::invalid("texts", "must have at most 64 KiB in all languages together"));
        }
        if design.style.radius > Some(MAX_RADIUS) {
            return Err(Rejection::invalid("radius", &format!("must be 0 to {MAX_RADIUS} pixels")));
        }

        let theme = Self {
            style: design.style.clone(),
            css: (!design.css.is_empty()).then(|| hash(design.css.as_bytes())),
            texts: (!design.texts.is_empty()).then(|| hash(&texts)),
            ..self.clone()
        };
        theme.check_files()?;
        Ok(theme)
    }

    fn check_files(&self) -> Result<(), Rejection> {
        let Style { logo, favicon, background, font, .. } = &self.style;
        for (field, name) in
            [("brand.logo", logo), ("brand.favicon", favicon), ("background", background), ("font", font)]
        {
            let Some(name) = name else { continue };
            let rule = match self.files.get(name).map(|file| (field == "font", file.kind == FileKind::Woff2))
            {
                None => "which is no file of this theme",
                Some((true, false)) => "which is no WOFF2 font",
                Some((false, true)) => "which is no image",
                Some(_) => continue,
            };
            return Err(Rejection::invalid(field, &format!("names {name}, {rule}")));
        }
        Ok(())
    }
}

/// Like `#1f5f4a`.
pub fn write_color([red, green, blue]: Color) -> String {
    format!("#{red:02x}{green:02x}{blue:02x}")
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    name: &ThemeName,
) -> Result<Option<Stored<Theme>>, Rejection> {
    tables::THEME.get(rows, account, key_of(name))
}

/// Ordered by name.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Stored<Theme>>, Rejection> {
    Ok(tables::THEME.scan(rows, account, &[], None, usize::MAX)?.into_iter().map(|(_, row)| row).collect())
}

pub fn read_design(rows: &dyn Read, account: AccountId, theme: &Theme) -> Result<Design, Rejection> {
    let texts = tables::THEME_TEXTS.scan(rows, account, &key_below(&theme.name, ""), None, usize::MAX)?;
    let language = |key: &[u8]| {
        String::from_utf8_lossy(key.rsplit(|byte| *byte == 0).next().unwrap_or_default()).into_owned()
    };

    Ok(Design {
        style: theme.style.clone(),
        css: read_css(rows, account, &theme.name)?,
        texts: texts.into_iter().map(|(key, row)| (language(&key), row.value)).collect(),
    })
}

pub fn read_css(rows: &dyn Read, account: AccountId, name: &ThemeName) -> Result<String, Rejection> {
    Ok(tables::THEME_CSS.get(rows, account, key_of(name))?.map_or_default(|row| row.value))
}

/// The theme in the OIDC settings.
pub fn of_account(rows: &dyn Read, account: AccountId) -> Result<Option<ThemeName>, Rejection> {
    Ok(tables::ACCOUNT_THEME.get(rows, account, &[])?.map(|row| row.value))
}

pub fn of_client(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Option<ThemeName>, Rejection> {
    Ok(tables::CLIENT_THEME.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// The clients that name the theme, ordered by ID.
pub fn list_clients(
    rows: &dyn Read,
    account: AccountId,
    name: &ThemeName,
) -> Result<BTreeSet<ClientId>, Rejection> {
    super::options::clients_with(&tables::CLIENT_THEME, rows, account, |own| own == name)
}

/// Rejects a setting `theme` that names none.
pub(super) fn must_exist(rows: &dyn Read, account: AccountId, name: &ThemeName) -> Result<(), Rejection> {
    if tables::THEME.has(rows, account, key_of(name)) {
        Ok(())
    } else {
        Err(Rejection::invalid("theme", &format!("there is no theme {name}")))
    }
}

fn set(context: &mut Context<'_>, name: &ThemeName, design: &Design) -> Result<Reply, Rejection> {
    let before = find_or_add(context, name)?;
    let after = before.with(design)?;

    if after.css != before.css {
        tables::THEME_CSS.set(context.rows, context.account, key_of(name), after.css.map(|_| &design.css))?;
    }
    if after.texts != before.texts {
        store_texts(context, name, &design.texts)?;
    }
    save(context, &after)
}

fn delete(context: &mut Context<'_>, name: &ThemeName) -> Result<Reply, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let theme = existing(context, name)?;
    if of_account(rows, account)?.as_ref() == Some(name) {
        return Err(Rejection::ThemeInUse("the account".to_owned()));
    }
    if let Some(client) = list_clients(rows, account, name)?.first() {
        return Err(Rejection::ThemeInUse(format!("the application {client}")));
    }

    theme.files.keys().try_for_each(|file| file::store_parts(context, name, file, &[]))?;
    store_texts(context, name, &ThemeTexts::new())?;
    tables::THEME_CSS.set(context.rows, account, key_of(name), None)?;
    tables::THEME.delete(context.rows, account, key_of(name));
    configuration::forget(context, &Object::Theme(name.clone()))?;
    Ok(Reply::Done)
}

fn store_texts(context: &mut Context<'_>, name: &ThemeName, texts: &ThemeTexts) -> Result<(), Rejection> {
    let account = context.account;
    for (key, _) in tables::THEME_TEXTS.scan(context.rows, account, &key_below(name, ""), None, usize::MAX)? {
        tables::THEME_TEXTS.delete(context.rows, account, &key);
    }
    texts.iter().try_for_each(|(language, own)| {
        tables::THEME_TEXTS.put(context.rows, account, &key_below(name, language), own)
    })
}

fn existing(context: &Context<'_>, name: &ThemeName) -> Result<Theme, Rejection> {
    find(context.rows, context.account, name)?.map(|row| row.value).ok_or(Rejection::NotFound(Noun::Theme))
}

/// The stored theme, or an empty one if there is room for it.
fn find_or_add(context: &Context<'_>, name: &ThemeName) -> Result<Theme, Rejection> {
    match find(context.rows, context.account, name)? {
        Some(row) => Ok(row.value),
        None if tables::THEME.count(context.rows, context.account, &[], MAX_THEMES) < MAX_THEMES => {
            Ok(Theme::empty(name.clone()))
        }
        None => Err(Rejection::LimitReached { what: "themes".to_owned(), limit: MAX_THEMES as u64 }),
    }
}

/// Replies [`Reply::Done`] if the theme is new.
fn save(context: &mut Context<'_>, theme: &Theme) -> Result<Reply, Rejection> {
    let before = find(context.rows, context.account, &theme.name)?.map(|row| row.value);
    if before.as_ref() == Some(theme) {
        return Ok(Reply::Changed(false));
    }

    tables::THEME.put(context.rows, context.account, key_of(&theme.name), theme)?;
    Ok(if before.is_some() { Reply::Changed(true) } else { Reply::Done })
}

fn hash(bytes: &[u8]) -> Digest {
    Sha256::digest(bytes).into()
}

fn key_of(name: &ThemeName) -> &[u8] {
    name.as_str().as_bytes()
}

fn key_below(name: &ThemeName, rest: &str) -> Vec<u8> {
    [key_of(name), &[0], rest.as_bytes()].concat()
}
