//! The colour and the logo of an account, as files that its pages load.

use super::pages::SHEET;
use super::{file, issuer_urls, own_file};
use crate::api::call::{Call, bad_id};
use crate::api::{Answer, Api};
use crate::domain::openid::settings;
use crate::replica::Consistency;

type Color = [u8; 3];

const WHITE: Color = [0xff; 3];
const BLACK: Color = [0; 3];
/// The backgrounds in `ui.css` that have the lowest contrast to their content.
const LIGHT_GROUND: Color = [0xf0, 0xf0, 0xed];
const DARK_GROUND: Color = [0x26, 0x28, 0x2b];

/// The contrast that WCAG 2.2 requires for text.
const CONTRAST: f64 = 4.5;

/// The style sheet of all pages with the colours of the account. It is a single file, because each request takes time.
pub(super) async fn style(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, _) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let color = settings::of(&view, account)?.brand.and_then(|brand| brand.color);
    let colors = color.map(style_of).unwrap_or_default();
    Ok(own_file(call, [SHEET, &colors].concat(), "text/css; charset=utf-8"))
}

pub(super) async fn logo(api: &Api, call: &Call, account: &str) -> Answer {
    let (view, account, _) = issuer_urls(api, call, account, Consistency::Linearizable).await?;
    let brand = settings::of(&view, account)?.brand;
    let logo = brand.and_then(|brand| brand.logo).ok_or_else(bad_id)?;
    let content_type = logo.content_type().ok_or_else(bad_id)?;
    Ok(file(logo.bytes().to_vec(), content_type))
}

/// The colours for `ui.css`, derived from the colour of a brand.
pub(in crate::api) fn style_of(color: Color) -> String {
    let rule = |accent: Color, more: Color, ground: Color, on: Color| {
        let [accent, strong, subtle, on] =
            [accent, mixed(accent, more, 5), mixed(ground, accent, 2), on].map(text);
        format!(
            ":root{{--accent:{accent};--accent-strong:{strong};--accent-subtle:{subtle};--on-accent:{on}}}"
        )
    };
    let light = rule(readable(color, BLACK, LIGHT_GROUND), BLACK, WHITE, WHITE);
    let dark = rule(readable(color, WHITE, DARK_GROUND), WHITE, DARK_GROUND, BLACK);
    format!("{light}@media(prefers-color-scheme:dark){{{dark}}}")
}

/// The colour, made darker or lighter until it is readable on that background.
fn readable(color: Color, towards: Color, ground: Color) -> Color {
    let steps = (0..=STEPS).map(|step| mixed(color, towards, step));
    steps.into_iter().find(|color| contrast(*color, ground) >= CONTRAST).unwrap_or(towards)
}

const STEPS: u16 = 20;

/// Mixes two colours: `step` of 20 parts come from the second one.
fn mixed([r, g, b]: Color, [red, green, blue]: Color, step: u16) -> Color {
    let mix = |from: u8, to: u8| {
        u8::try_from((u16::from(from) * (STEPS - step) + u16::from(to) * step) / STEPS).unwrap_or(to)
    };
    [mix(r, red), mix(g, green), mix(b, blue)]
}

/// The contrast as WCAG defines it: 1 for the same colour, 21 for black on white.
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

fn text([red, green, blue]: Color) -> String {
    format!("#{red:02x}{green:02x}{blue:02x}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_colour_can_be_read() {
        assert!((contrast(BLACK, WHITE) - 21.0).abs() < 0.001);
        for color in
            (0..=0xff_u8).step_by(0x11).flat_map(|a| [[a, 0, 0], [a, a, 0], [a, 0xff, a], [0, a, 0xff]])
        {
            assert!(contrast(readable(color, BLACK, LIGHT_GROUND), WHITE) >= CONTRAST, "{color:?}");
            assert!(contrast(readable(color, WHITE, DARK_GROUND), BLACK) >= CONTRAST, "{color:?}");
        }
        let good = [0x1f, 0x5f, 0x4a];
        assert_eq!(readable(good, BLACK, LIGHT_GROUND), good, "a colour that can be read stays");
        assert!(style_of(good).starts_with(":root{--accent:#1f5f4a;"));
    }
}
