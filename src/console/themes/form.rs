//! The form of a theme. It shows the texts of one language, and keeps the others.

use std::collections::BTreeMap;

use crate::api::native::themes::{ThemeBrand, ThemeSettings};
use crate::api::openid::texts::{Texts, choose};
use crate::api::openid::theme::texts::CHANGEABLE;
use crate::domain::Rejection;
use crate::domain::openid::theme::{Design, ThemeTexts};
use crate::http::query::all_pairs;

/// The values by the names of their fields, which are those of the API.
pub(super) struct ThemeForm(BTreeMap<String, String>);

impl ThemeForm {
    pub(super) fn of_text(form: &str) -> Self {
        Self(all_pairs(form).into_iter().collect())
    }

    pub(super) fn of_design(design: &Design, t: &Texts, revision: u64) -> Self {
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
        } = ThemeSettings::new(design.clone());
        let ThemeBrand { name, color, logo, favicon } = brand.unwrap_or_default();
        let fields = [
            ("brand.name", name),
            ("brand.color", color),
            ("brand.logo", logo),
            ("brand.favicon", favicon),
            ("layout", layout),
            ("color_scheme", color_scheme),
            ("background", background),
            ("background_color", background_color),
            ("font", font),
            ("radius", radius.map(|pixels| pixels.to_string())),
            ("css", css),
            ("language", Some(t.tag.to_owned())),
            ("revision", Some(revision.to_string())),
        ];

        let own = texts.unwrap_or_default().remove(t.tag).unwrap_or_default();
        let own = own.into_iter().map(|(name, text)| (text_field(t, &name), text));
        Self(
            fields
                .into_iter()
                .filter_map(|(name, value)| Some((name.to_owned(), value?)))
                .chain(own)
                .collect(),
        )
    }

    pub(super) fn get(&self, field: &str) -> &str {
        self.0.get(field).map_or("", String::as_str)
    }

    pub(super) fn has(&self, field: &str, value: impl AsRef<str>) -> bool {
        self.get(field) == value.as_ref()
    }

    pub(super) fn set_revision(&mut self, revision: u64) {
        self.0.insert("revision".to_owned(), revision.to_string());
    }

    /// The language of its texts.
    pub(super) fn texts(&self) -> &'static Texts {
        choose(&[Some(self.get("language"))])
    }

    /// `texts` are the stored ones, of all languages.
    pub(super) fn parse(&self, mut texts: ThemeTexts) -> Result<Design, Rejection> {
        let given = |field: &str| Some(self.get(field).to_owned()).filter(|value| !value.is_empty());
        let t = self.texts();
        let own =
            CHANGEABLE.iter().filter_map(|one| Some((one.name.to_owned(), given(&text_field(t, one.name))?)));
        texts.insert(t.tag.to_owned(), own.collect());

        let radius = given("radius")
            .map(|text| text.parse().map_err(|_| Rejection::invalid("radius", "must be 0 to 24 pixels")));
        let brand = ThemeBrand {
            name: given("brand.name"),
            color: given("brand.color"),
            logo: given("brand.logo"),
            favicon: given("brand.favicon"),
        };
        ThemeSettings {
            brand: Some(brand),
            layout: given("layout"),
            color_scheme: given("color_scheme"),
            background: given("background"),
            background_color: given("background_color"),
            font: given("font"),
            radius: radius.transpose()?,
            css: given("css"),
            texts: Some(texts),
        }
        .parse()
    }
}

pub(super) fn text_field(t: &Texts, name: &str) -> String {
    format!("texts.{}.{name}", t.tag)
}
