//! The facts of a theme. Hashes stand for its CSS, its texts and its files.

use super::{Facts, Value};
use crate::openid::theme::write_color;
use crate::openid::theme::{ColorScheme, Layout, Style, Theme};

impl Facts {
    pub(in crate::governance::audit) fn of_theme(theme: &Theme) -> Self {
        let Theme { name: _, style, css, texts, files } = theme;
        let Style {
            brand_name,
            color,
            logo,
            favicon,
            layout,
            color_scheme,
            background,
            background_color,
            font,
            radius,
        } = style;

        let facts = Self::default()
            .with_optional("brand.name", brand_name.as_ref())
            .with_optional("brand.color", color.map(write_color))
            .with_optional("brand.logo", logo.as_ref())
            .with_optional("brand.favicon", favicon.as_ref())
            .with_optional("layout", layout.map(Layout::name))
            .with_optional("color_scheme", color_scheme.map(ColorScheme::name))
            .with_optional("background", background.as_ref())
            .with_optional("background_color", background_color.map(write_color))
            .with_optional("font", font.as_ref())
            .with_optional("radius", *radius)
            .with_value("css", css.map(|digest| Value::fingerprint(&digest)))
            .with_value("texts", texts.map(|digest| Value::fingerprint(&digest)));
        files.iter().fold(facts, |facts, (name, file)| {
            facts.with_value(&format!("files.{name}"), Some(Value::fingerprint(&file.digest)))
        })
    }
}
