//! The settings of a theme, as the API, configuration files and the console's form have them.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::domain::Rejection;
use crate::domain::openid::client::parse_name;
use crate::domain::openid::theme::write_color;
use crate::domain::openid::theme::{Color, ColorScheme, Design, FileName, Layout, Style, ThemeTexts};
use crate::native::openid::color_of;
use crate::openid::theme::texts::parse_texts;

/// The settings of a theme. An unset field falls back to the account's theme, and then to its brand.
#[derive(Clone, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ThemeSettings {
    /// The name, the color and the images, which emails get too.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub brand: Option<ThemeBrand>,
    /// `centered` (the default), `split` with the background beside the form, or `left` with the form on a card above it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^(centered|split|left)$")]
    pub layout: Option<String>,
    /// `auto` (the default) follows the user's device; `light` and `dark` do not.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^(auto|light|dark)$")]
    pub color_scheme: Option<String>,
    /// The name of an image among its files.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub background: Option<String>,
    /// The color around the form, like `#f3ede2`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^#?[0-9A-Fa-f]{6}$")]
    pub background_color: Option<String>,
    /// The name of a WOFF2 font among its files. A variable font also has the bolder weights.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub font: Option<String>,
    /// The radius of the corners of buttons and fields, in pixels. Default: 8.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 24)]
    pub radius: Option<u8>,
    /// A style sheet of at most 64 KiB. It can fetch only the theme's files, as in `url(hills.webp)`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub css: Option<String>,
    /// Headings, labels and hints as plain text: by language, then by the name of the text.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<std::collections::BTreeMap<String, std::collections::BTreeMap<String, String>>>)]
    pub texts: Option<ThemeTexts>,
}

/// The brand of a theme.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ThemeBrand {
    /// The display name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The accent color, like `#1f5f4a`. It is darkened or lightened where contrast requires it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^#?[0-9A-Fa-f]{6}$")]
    pub color: Option<String>,
    /// The name of an image among the theme's files.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub logo: Option<String>,
    /// The same for the icon of the browser's tab.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub favicon: Option<String>,
}

impl ThemeSettings {
    pub fn new(Design { style, css, texts }: Design) -> Self {
        let name_of = |file: Option<FileName>| file.map(|file| file.to_string());
        let brand = ThemeBrand {
            name: style.brand_name.map(|name| name.to_string()),
            color: style.color.map(write_color),
            logo: name_of(style.logo),
            favicon: name_of(style.favicon),
        };

        Self {
            brand: (brand != ThemeBrand::default()).then_some(brand),
            layout: style.layout.map(|layout| layout.name().to_owned()),
            color_scheme: style.color_scheme.map(|scheme| scheme.name().to_owned()),
            background: name_of(style.background),
            background_color: style.background_color.map(write_color),
            font: name_of(style.font),
            radius: style.radius,
            css: (!css.is_empty()).then_some(css),
            texts: (!texts.is_empty()).then_some(texts),
        }
    }

    pub fn parse(self) -> Result<Design, Rejection> {
        let brand = self.brand.unwrap_or_default();
        let style = Style {
            brand_name: brand.name.map(|name| parse_name(&name).map_err(at("brand.name"))).transpose()?,
            color: parse_color(brand.color, "brand.color")?,
            logo: parse_file(brand.logo, "brand.logo")?,
            favicon: parse_file(brand.favicon, "brand.favicon")?,
            layout: parse_choice(self.layout, "layout", &Layout::ALL, Layout::name)?,
            color_scheme: parse_choice(
                self.color_scheme,
                "color_scheme",
                &ColorScheme::ALL,
                ColorScheme::name,
            )?,
            background: parse_file(self.background, "background")?,
            background_color: parse_color(self.background_color, "background_color")?,
            font: parse_file(self.font, "font")?,
            radius: self.radius,
        };

        // A byte-order mark would become part of the first selector, and browsers send the lines of a form with CRLF.
        let css = self.css.unwrap_or_default().trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let css = if css.trim().is_empty() { String::new() } else { css };
        Ok(Design { style, css, texts: parse_texts(self.texts.unwrap_or_default())? })
    }
}

fn parse_color(text: Option<String>, field: &str) -> Result<Option<Color>, Rejection> {
    text.map(|text| color_of(&text).map_err(at(field))).transpose()
}

fn parse_file(text: Option<String>, field: &str) -> Result<Option<FileName>, Rejection> {
    let rule = "must be the name of one of the theme's files, such as logo.png";
    text.map(|text| FileName::parse(&text).map_err(|_| Rejection::invalid(field, rule))).transpose()
}

fn parse_choice<T: Copy>(
    text: Option<String>,
    field: &str,
    all: &[T],
    name_of: fn(T) -> &'static str,
) -> Result<Option<T>, Rejection> {
    let Some(text) = text else { return Ok(None) };
    let names: Vec<&str> = all.iter().copied().map(name_of).collect();

    let found = all.iter().copied().find(|one| name_of(*one) == text);
    found.map(Some).ok_or_else(|| Rejection::invalid(field, &format!("must be one of {}", names.join(", "))))
}

/// Gives a rejection the field's name in a theme.
fn at(field: &str) -> impl Fn(Rejection) -> Rejection {
    move |rejection| {
        if let Rejection::Invalid { rule, .. } = &rejection {
            Rejection::invalid(field, rule)
        } else {
            rejection
        }
    }
}
