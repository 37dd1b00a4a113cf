//! The color and the logo of an account, as files that its pages load.

use warp::http::StatusCode;

use super::pages::SHEET;
use super::{CSS, cached, issuer_urls, own_file};
use crate::call::{Call, bad_id};
use crate::domain::openid::settings;
use crate::domain::openid::theme::write_color;
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::{Answer, Api};

type Color = [u8; 3];

const WHITE: Color = [0xff; 3];
const BLACK: Color = [0; 3];
/// The backgrounds in `base.css` (`--sunken`) that have the lowest contrast to their content.
const LIGHT_GROUND: Color = [0xf0, 0xf2, 0xf1];
const DARK_GROUND: Color = [0x22, 0x28, 0x26];
/// `--surface` in dark mode.
const DARK_SURFACE: Color = [0x14, 0x18, 0x17];

/// The contrast that WCAG 2.2 requires for text.
const CONTRAST: f64 = 4.5;

/// The style sheet of all pages with the colors of the account. It is a single file, because each request takes time.
pub(super) async fn style(api: &Api, call: &Call, account: &str) -> Answer {
    let colors = colors_of(api, call, account).await?;
    Ok(own_file(call, [SHEET.as_str(), &colors].concat(), CSS))
}

/// The colors alone, for `/me`, which has another style sheet.
pub(super) async fn colors(api: &Api, call: &Call, account: &str) -> Answer {
    Ok(own_file(call, colors_of(api, call, account).await?, CSS))
}

async fn colors_of(api: &Api, call: &Call, account: &str) -> Result<String, Problem> {
    let (view, account, _) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let color = settings::of(&view, account)?.brand.and_then(|brand| brand.color);
    Ok(color.map_or_default(style_of))
}

pub(super) async fn logo(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, _) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let brand = settings::with_logo(&view, account)?.brand;
    let logo = brand.and_then(|brand| brand.logo).ok_or_else(bad_id)?;
    let content_type = logo.content_type().ok_or_else(bad_id)?;
    Ok(cached(crate::http::response(StatusCode::OK, content_type, logo.bytes().to_vec().into())))
}

/// The colors for `base.css`, derived from the color of a brand.
pub fn style_of(color: Color) -> String {
    format!(
        "{}@media screen and (prefers-color-scheme:dark){{{}}}",
        style_in(color, false),
        style_in(color, true)
    )
}

/// The same for one color scheme.
pub(super) fn style_in(color: Color, is_dark: bool) -> String {
    let [accent, strong, subtle, on] = palette_in(color, is_dark).map(write_color);
    format!(":root{{--accent:{accent};--accent-strong:{strong};--accent-subtle:{subtle};--on-accent:{on}}}")
}

/// The color as pages use it.
pub(super) fn accent_of(color: Color, is_dark: bool) -> Color {
    let [accent, ..] = palette_in(color, is_dark);
    accent
}

fn palette_in(color: Color, is_dark: bool) -> [Color; 4] {
    let [light, dark] = palettes(color);
    if is_dark { dark } else { light }
}

/// `--accent`, `--accent-strong`, `--accent-subtle` and `--on-accent`, for light and for dark mode.
fn palettes(color: Color) -> [[Color; 4]; 2] {
    let palette = |towards: Color, ground: Color, surface: Color, on: Color| {
        let accent = readable(color, towards, ground);
        let subtle = mixed(surface, accent, 2);
        // Links also stand on the subtle color.
        let accent = readable(accent, towards, subtle);
        [accent, mixed(accent, towards, 5), subtle, on]
    };
    [palette(BLACK, LIGHT_GROUND, WHITE, WHITE), palette(WHITE, DARK_GROUND, DARK_SURFACE, BLACK)]
}

/// The color, made darker or lighter until it is readable on that background.
fn readable(color: Color, towards: Color, ground: Color) -> Color {
    let steps = (0..=STEPS).map(|step| mixed(color, towards, step));
    steps.into_iter().find(|color| contrast(*color, ground) >= CONTRAST).unwrap_or(towards)
}

const STEPS: u16 = 20;

/// Mixes two colors: `step` of 20 parts come from the second one.
fn mixed([r, g, b]: Color, [red, green, blue]: Color, step: u16) -> Color {
    let mix = |from: u8, to: u8| {
        u8::try_from((u16::from(from) * (STEPS - step) + u16::from(to) * step) / STEPS).unwrap_or(to)
    };
    [mix(r, red), mix(g, green), mix(b, blue)]
}

/// The contrast as WCAG defines it: 1 for the same color, 21 for black on white.
fn contrast(one: Color, other: Color) -> f64 {
    let (one, other) = (luminance(one) + 0.05, luminance(other) + 0.05);
    one.max(other) / one.min(other)
}

fn luminance(color: Color) -> f64 {
    let [red, green, blue] = color.map(|part| {
        let part = f64::from(part) / 255.0;
        if part <= 0.04045 { part / 12.92 } else { ((part + 0.055) / 1.055).powf(2.4) }
    });
    0.2126 * red + 0.7152 * green + 0.0722 * blue
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_color_can_be_read() {
        assert!((contrast(BLACK, WHITE) - 21.0).abs() < 0.001);
        for color in
            (0..=0xff_u8).step_by(0x11).flat_map(|a| [[a, 0, 0], [a, a, 0], [a, 0xff, a], [0, a, 0xff]])
        {
            let muted = [[0x58, 0x63, 0x5d], [0x9f, 0xab, 0xa5]];
            let modes = palettes(color).into_iter().zip([LIGHT_GROUND, DARK_GROUND]).zip(muted);
            for (([accent, strong, subtle, on], ground), muted) in modes {
                for (one, other) in
                    [(accent, ground), (accent, subtle), (on, accent), (on, strong), (muted, subtle)]
                {
                    assert!(contrast(one, other) >= CONTRAST, "{color:?}: {one:?} on {other:?}");
                }
            }
        }
        let good = [0x1f, 0x5f, 0x4a];
        assert_eq!(readable(good, BLACK, LIGHT_GROUND), good, "a color that can be read stays");
        assert!(style_of(good).starts_with(":root{--accent:#1f5f4a;"));
    }

    #[test]
    fn the_backgrounds_are_those_of_the_style_sheet() {
        for (token, color) in [("sunken", LIGHT_GROUND), ("sunken", DARK_GROUND), ("surface", DARK_SURFACE)] {
            assert!(SHEET.contains(&format!("--{token}: {};", write_color(color))), "{token}");
        }
    }
}
