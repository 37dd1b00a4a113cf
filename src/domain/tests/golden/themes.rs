//! Samples of themes.

use std::collections::BTreeMap;

use super::samples::label;
use super::{one, variants_of};
use crate::openid::settings::OpenIdSetting;
use crate::openid::theme::{
    ColorScheme, Design, FileKind, FileName, Layout, Style, Theme, ThemeCommand, ThemeFile, ThemeName,
};

pub(super) fn name() -> ThemeName {
    ThemeName::parse("shop").unwrap()
}

fn file() -> FileName {
    FileName::parse("logo.png").unwrap()
}

fn style() -> Style {
    Style {
        brand_name: Some(label()),
        color: Some([1, 2, 3]),
        logo: Some(file()),
        favicon: FileName::parse("icon.png").ok(),
        layout: Some(Layout::Split),
        color_scheme: Some(ColorScheme::Dark),
        background: FileName::parse("hills.webp").ok(),
        background_color: Some([4, 5, 6]),
        font: FileName::parse("inter.woff2").ok(),
        radius: Some(12),
    }
}

pub(super) fn texts() -> BTreeMap<String, String> {
    [("login".to_owned(), "Email".to_owned())].into()
}

pub(super) fn theme() -> Theme {
    let logo = ThemeFile { kind: FileKind::WebP, size: 300, digest: [9; 32] };
    Theme {
        name: name(),
        style: style(),
        css: Some([7; 32]),
        texts: Some([8; 32]),
        files: [(file(), logo)].into(),
    }
}

pub(super) fn commands() -> Vec<ThemeCommand> {
    let design = Design { style: style(), css: "a{}".to_owned(), texts: [("en".to_owned(), texts())].into() };
    vec![
        ThemeCommand::Set { theme: name(), design: Box::new(design) },
        ThemeCommand::Delete { theme: name() },
        ThemeCommand::PutFile { theme: name(), file: file(), bytes: b"wOF2".to_vec() },
        ThemeCommand::DeleteFile { theme: name(), file: file() },
    ]
}

pub(super) fn enum_lines(text: &mut String) {
    variants_of("ThemeCommand", &commands(), text);
    one("OpenIdSetting::Theme", &OpenIdSetting::Theme(Some(name())), text);
    variants_of("ThemeLayout", &Layout::ALL, text);
    variants_of("ColorScheme", &ColorScheme::ALL, text);
    variants_of("ThemeFileKind", &[FileKind::Png, FileKind::Jpeg, FileKind::WebP, FileKind::Woff2], text);
}
