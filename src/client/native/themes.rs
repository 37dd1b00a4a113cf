//! The themes of the hosted pages.

use std::collections::BTreeMap;
use std::fmt::Display;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{Account, Answer, Call, Page, Read, Target, Write};

/// The themes of an account.
#[derive(Clone, Debug)]
pub struct Themes(Account);

/// The look and the words of the hosted pages.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Theme {
    /// Its name.
    pub name: String,
    /// All of it but its files.
    #[serde(flatten)]
    pub settings: ThemeSettings,
    /// Its files, ordered by name.
    pub files: Vec<ThemeFile>,
    /// What will not look as it was meant.
    pub warnings: Vec<String>,
}

/// The settings of a theme. `None` falls back to the account's theme, and then to its brand.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ThemeSettings {
    /// The name, the color and the images.
    pub brand: Option<ThemeBrand>,
    /// `centered`, `split` or `left`.
    pub layout: Option<String>,
    /// `auto`, `light` or `dark`.
    pub color_scheme: Option<String>,
    /// The name of an image among its files.
    pub background: Option<String>,
    /// The color around the form, like `#f3ede2`.
    pub background_color: Option<String>,
    /// The name of a WOFF2 font among its files.
    pub font: Option<String>,
    /// The radius of corners, in pixels.
    pub radius: Option<u8>,
    /// A style sheet of at most 64 KiB.
    pub css: Option<String>,
    /// Headings, labels and hints: by language, then by the name of the text.
    pub texts: Option<BTreeMap<String, BTreeMap<String, String>>>,
}

/// The brand of a theme, which emails get too.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ThemeBrand {
    /// The display name.
    pub name: Option<String>,
    /// The accent color, like `#1f5f4a`.
    pub color: Option<String>,
    /// The name of an image among the theme's files.
    pub logo: Option<String>,
    /// The same for the icon of the browser's tab.
    pub favicon: Option<String>,
}

/// An image or a font of a theme.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ThemeFile {
    /// Its name.
    pub name: String,
    /// Its media type.
    pub content_type: String,
    /// Its size in bytes.
    pub size: u32,
    /// The SHA-256 hash of its content, in hexadecimal.
    pub sha256: String,
    /// Its content in base64. Only [`Themes::file`] returns it.
    pub content: Option<String>,
}

/// The theme in the OIDC settings.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccountTheme {
    /// Its name.
    pub theme: Option<String>,
}

impl Account {
    /// The themes of the hosted pages.
    #[must_use]
    pub fn themes(&self) -> Themes {
        Themes(self.clone())
    }
}

impl Themes {
    /// Lists all themes, ordered by name.
    pub fn list(&self) -> Call<Answer<Page<Theme>>, Read> {
        self.0.get(self.0.below("themes"))
    }

    /// Shows a theme.
    pub fn get(&self, name: impl Display) -> Call<Answer<Theme>, Read> {
        self.0.get(self.one(name))
    }

    /// Creates a theme, or replaces all of it but its files. Upload the files that it names first.
    pub fn set(&self, name: impl Display, settings: &ThemeSettings) -> Call<Answer<Theme>, Write> {
        self.0.write(Method::PUT, self.one(name)).json(settings)
    }

    /// Deletes a theme that no application uses, and its files.
    pub fn delete(&self, name: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(name))
    }

    /// Shows a file, with its content.
    pub fn file(&self, theme: impl Display, name: impl Display) -> Call<Answer<ThemeFile>, Read> {
        self.0.get(self.one(theme).word("files").name(name))
    }

    /// Adds or replaces a PNG, JPEG, WebP or WOFF2 file of at most 192 KiB. It creates the theme if necessary.
    pub fn upload(
        &self,
        theme: impl Display,
        name: impl Display,
        content: &[u8],
    ) -> Call<Answer<ThemeFile>, Write> {
        let body = json!({"content": STANDARD.encode(content)});
        self.0.write(Method::PUT, self.one(theme).word("files").name(name)).json(&body)
    }

    /// Deletes a file that no field names.
    pub fn delete_file(&self, theme: impl Display, name: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one(theme).word("files").name(name))
    }

    /// Shows the theme of applications that have none of their own.
    pub fn of_account(&self) -> Call<Answer<AccountTheme>, Read> {
        self.0.get(self.0.below("openid"))
    }

    /// Sets or removes that theme.
    pub fn set_for_account(&self, name: Option<&str>) -> Call<Answer<AccountTheme>, Write> {
        self.0.write(Method::PATCH, self.0.below("openid")).json(&json!({"theme": name}))
    }

    fn one(&self, name: impl Display) -> Target {
        self.0.below("themes").name(name)
    }
}
