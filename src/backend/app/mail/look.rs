//! The branding of an email: the colors of its button, and its logo.
//!
//! # Why the logo is attached
//! A remote image would reveal when and where the email is read, and many email programs block it.

use crate::domain::openid::brand::Brand;

pub(super) struct Look {
    pub(super) light: Accent,
    pub(super) dark: Accent,
    pub(super) logo: Option<Image>,
}

/// A background, and the color of the text on it, for CSS.
pub(super) struct Accent {
    pub(super) background: String,
    pub(super) text: &'static str,
}

/// An image with its displayed size, which Outlook needs as attributes.
pub(super) struct Image {
    pub(super) content_type: &'static str,
    pub(super) bytes: Vec<u8>,
    pub(super) width: u64,
    pub(super) height: u64,
}

const DEFAULT_COLOR: [u8; 3] = [0x1f, 0x5f, 0x4a];
const MAX_WIDTH: u64 = 160;
const MAX_HEIGHT: u64 = 40;

impl Look {
    pub(super) fn of(brand: Option<&Brand>) -> Self {
        let color = brand.and_then(|brand| brand.color).unwrap_or(DEFAULT_COLOR);
        let logo = brand.and_then(|brand| brand.logo.as_ref());
        let logo = logo.and_then(|logo| Image::read(logo.content_type()?, logo.bytes()));
        Self { light: Accent::of(color), dark: Accent::of(color.map(|part| part / 2 + 0x80)), logo }
    }
}

impl Accent {
    /// Black or white text, whichever has more contrast. That is at least 4.5:1 (WCAG 2.2).
    fn of(color: [u8; 3]) -> Self {
        let [r, g, b] = color.map(|part| ((f64::from(part) / 255.0 + 0.055) / 1.055).powf(2.4));
        let is_bright = 0.2126 * r + 0.7152 * g + 0.0722 * b > 0.179;
        let [red, green, blue] = color;
        Self {
            background: format!("#{red:02x}{green:02x}{blue:02x}"),
            text: if is_bright { "#000000" } else { "#ffffff" },
        }
    }
}

impl Image {
    fn read(content_type: &'static str, bytes: &[u8]) -> Option<Self> {
        let size = match content_type {
            "image/png" => read_number(bytes, 16, 4).zip(read_number(bytes, 20, 4)),
            "image/jpeg" => read_jpeg_size(bytes),
            // Outlook cannot show WebP.
            _ => None,
        };
        let (width, height) = size.filter(|(width, height)| *width > 0 && *height > 0)?;

        let shown = (width * MAX_HEIGHT / height).clamp(1, MAX_WIDTH);
        Some(Self {
            content_type,
            bytes: bytes.to_vec(),
            width: shown,
            height: (height * shown / width).clamp(1, MAX_HEIGHT),
        })
    }
}

/// The width and the height, from the first segment that starts a frame.
fn read_jpeg_size(bytes: &[u8]) -> Option<(u64, u64)> {
    let mut at = 2;
    while !matches!(read_number(bytes, at, 2)?, 0xffc0..=0xffc2) {
        at += 2 + usize::try_from(read_number(bytes, at + 2, 2)?).ok()?;
    }
    read_number(bytes, at + 7, 2).zip(read_number(bytes, at + 5, 2))
}

/// A big-endian number.
fn read_number(bytes: &[u8], at: usize, length: usize) -> Option<u64> {
    Some(bytes.get(at..at + length)?.iter().fold(0, |number, byte| (number << 8) | u64::from(*byte)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_label_of_the_button_is_readable_on_every_color() {
        for (color, text) in
            [(DEFAULT_COLOR, "#ffffff"), ([0xff, 0xd4, 0], "#000000"), ([0, 0, 0xff], "#ffffff")]
        {
            assert_eq!(Accent::of(color).text, text, "{color:?}");
        }
    }

    #[test]
    fn the_size_of_a_jpeg_follows_its_other_segments() {
        let jpeg = b"\xff\xd8\xff\xe0\x00\x04\xff\xc0\xff\xc2\x00\x11\x08\x00\xc8\x03\x20";
        assert_eq!(read_jpeg_size(jpeg), Some((800, 200)));
        for length in 0..jpeg.len() {
            assert_eq!(read_jpeg_size(&jpeg[..length]), None);
        }
    }

    #[test]
    fn a_logo_keeps_its_proportions() {
        let size = |width: u32, height: u32| {
            let png = Image::read(
                "image/png",
                &[&[0; 16][..], &width.to_be_bytes(), &height.to_be_bytes()].concat(),
            )?;
            Some((png.width, png.height))
        };
        assert_eq!([size(96, 96), size(640, 80), size(0, 9)], [Some((40, 40)), Some((160, 20)), None]);
        assert!(Image::read("image/png", b"\x89PNG\r\n\x1a\n").is_none());
    }
}
