//! The style sheets of a theme. Each is a single file, because each request takes time.

use std::sync::LazyLock;

use sha2::{Digest, Sha256};

use super::{Themed, write_version};
use crate::domain::Rejection;
use crate::domain::openid::settings;
use crate::domain::openid::theme::write_color;
use crate::domain::openid::theme::{Color, ColorScheme, Design, Theme};
use crate::openid::brand;
use crate::openid::pages::SHEET;
use crate::ui;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sheet {
    /// The built-in rules of the hosted pages, with the theme's settings.
    Hosted,
    /// The same in a cascade layer, so that the theme's CSS wins without `!important`. Old phones lack layers, so only this
    /// sheet has one.
    WithCss,
    /// Only colors, font and corners, after the sheet of My account.
    Portal,
}

static LAYOUTS: LazyLock<String> = LazyLock::new(|| ui::minify(include_str!("layouts.css")));
/// It stands for the release in the version of a sheet.
static BUILT_IN: LazyLock<Sha256> = LazyLock::new(|| {
    Sha256::new().chain_update(&*SHEET).chain_update(&*LAYOUTS).chain_update(crate::openid::pages::RELEASE)
});

const DARK_MODE: &str = "@media screen and (prefers-color-scheme: dark)";

impl Sheet {
    pub(super) const ALL: [Self; 3] = [Self::Hosted, Self::WithCss, Self::Portal];

    /// No file of a theme begins with an underscore.
    pub(super) const fn file_name(self) -> &'static str {
        match self {
            Self::Hosted => "_pages.css",
            Self::WithCss => "_custom.css",
            Self::Portal => "_portal.css",
        }
    }
}

impl Themed<'_> {
    /// A hash of all that the sheets are made of.
    pub(super) fn version_of_sheets(&self) -> Result<String, Rejection> {
        let parts = (self.look.themes().collect::<Vec<_>>(), self.find_color()?);
        let bytes = serde_json::to_vec(&parts).map_err(|_| Rejection::Damaged)?;
        Ok(write_version(BUILT_IN.clone().chain_update(bytes)))
    }

    /// `css` counts only for [`Sheet::WithCss`].
    pub(super) fn write_sheet(&self, sheet: Sheet, css: &str) -> Result<String, Rejection> {
        let variables = self.write_variables()?;
        let hosted = || [SHEET.as_str(), &LAYOUTS, &variables, &self.write_background()].concat();

        Ok(match sheet {
            Sheet::Hosted => hosted(),
            Sheet::WithCss => format!("@layer conclave{{{}}}\n{css}", hosted()),
            Sheet::Portal => variables,
        })
    }

    fn find_color(&self) -> Result<Option<Color>, Rejection> {
        match self.look.pick(|style| style.color) {
            Some(color) => Ok(Some(color)),
            None => Ok(settings::of(self.rows, self.account)?.brand.and_then(|brand| brand.color)),
        }
    }

    fn write_variables(&self) -> Result<String, Rejection> {
        let scheme = self.look.pick(|style| style.color_scheme).unwrap_or_default();
        let color = self.find_color()?;
        let mut rules = match scheme {
            ColorScheme::Auto => vec![color.map_or_default(brand::style_of)],
            ColorScheme::Light => {
                vec![
                    find_root_rule(&SHEET).to_owned(),
                    color.map_or_default(|color| brand::style_in(color, false)),
                ]
            }
            ColorScheme::Dark => {
                let dark = find_root_rule(SHEET.split_once(DARK_MODE).unwrap_or_default().1);
                vec![format!(
                    "@media screen{{{dark}{}}}",
                    color.map_or_default(|color| brand::style_in(color, true))
                )]
            }
        };

        if scheme != ColorScheme::Auto {
            rules.push(format!("@media screen{{:root{{color-scheme:{}}}}}", scheme.name()));
        }
        if let Some(radius) = self.look.pick(|style| style.radius) {
            rules.push(format!(
                ":root{{--radius:{radius}px;--card-radius:{}px}}",
                (u16::from(radius) * 5 / 2).min(32)
            ));
        }
        if let Some(url) = self.path_of(|style| &style.font) {
            rules.push(format!(
                "@font-face{{font-family:Theme;src:url({url});font-weight:100 900;font-display:swap}}"
            ));
            rules.push(":root{font-family:Theme,system-ui,sans-serif}".to_owned());
        }
        Ok(rules.concat())
    }

    fn write_background(&self) -> String {
        let image =
            self.path_of(|style| &style.background).map(|url| format!("url({url}) center/cover no-repeat"));
        let color = self.look.pick(|style| style.background_color).map(write_color);

        match (image, color) {
            (None, None) => String::new(),
            (image, color) => {
                let color = color.as_deref().unwrap_or("var(--accent-subtle)");
                format!(":root{{--backdrop:{} {color}}}", image.unwrap_or_default())
            }
        }
    }
}

/// What will not look as its author has meant it.
pub fn list_warnings(theme: &Theme, design: &Design) -> Vec<String> {
    let mut warnings = Vec::new();
    let scheme = design.style.color_scheme.unwrap_or_default();
    let is_dark = scheme == ColorScheme::Dark;
    if let Some(color) = design.style.color
        && let shown = brand::accent_of(color, is_dark)
        && shown != color
    {
        let [given, shown] = [color, shown].map(write_color);
        warnings.push(format!(
            "The color {given} has too little contrast for text, so {} pages use {shown}.",
            if is_dark { "dark" } else { "light" }
        ));
    }

    let css = ui::minify(&design.css);
    if css.to_ascii_lowercase().contains("@import") {
        warnings.push("Pages ignore `@import`. Paste that sheet into the CSS.".to_owned());
    }
    let mut foreign: Vec<&str> =
        list_urls(&css).filter(|url| theme.files.keys().all(|name| name.as_str() != *url)).collect();
    foreign.sort_unstable();
    foreign.dedup();
    warnings.extend(foreign.into_iter().take(5).map(|url| {
        let start = url.get(..url.floor_char_boundary(60)).unwrap_or_default();
        format!("Pages cannot fetch `{start}`. Upload it as a file of this theme, and write only its name.")
    }));
    warnings
}

/// Only for warnings: the content policy decides what is fetched.
fn list_urls(css: &str) -> impl Iterator<Item = &str> {
    let arguments = css.split("url(").skip(1).filter_map(|rest| rest.split(')').next());
    arguments.map(|url| url.trim().trim_matches(['"', '\'']).trim_start_matches("./"))
}

/// The first rule for `:root`, which has the variables of one color scheme.
fn find_root_rule(sheet: &str) -> &str {
    let rest = sheet.find(":root").and_then(|start| sheet.get(start..)).unwrap_or_default();
    rest.split_inclusive('}').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_built_in_sheet_has_a_rule_for_each_color_scheme() {
        let light = find_root_rule(&SHEET);
        let dark = find_root_rule(SHEET.split_once(DARK_MODE).unwrap().1);
        assert!(light.contains("--surface: #fff") && dark.contains("--surface: #141817"), "{light}{dark}");
    }

    #[test]
    fn urls_are_found_in_every_spelling() {
        let css = "a{b:url( 'x.png' ),url(\"./y.png\");c:url(https://fonts.example/z)}";
        assert_eq!(Vec::from_iter(list_urls(css)), ["x.png", "y.png", "https://fonts.example/z"]);
    }
}
