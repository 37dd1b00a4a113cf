//! The branding of an account's pages: name, logo, colour and links.

use serde::{Deserialize, Serialize};

use crate::{Label, Rejection};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Brand {
    pub name: Label,
    pub logo: Option<Logo>,
    /// Red, green and blue.
    pub color: Option<[u8; 3]>,
    /// Links to pages of the organisation, all with `https`.
    pub help: Option<Label>,
    pub privacy: Option<Label>,
    pub terms: Option<Label>,
}

/// A PNG or WebP image. SVG is not allowed, because it can contain scripts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logo(Vec<u8>);

const MAX_LOGO_BYTES: usize = 8 * 1024;

impl Logo {
    /// Checks the size and, by the first bytes, the format of an image.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] for other formats and for files that are too large.
    pub fn new(bytes: Vec<u8>) -> Result<Self, Rejection> {
        let logo = Self(bytes);
        if logo.0.len() > MAX_LOGO_BYTES || logo.content_type().is_none() {
            return Err(Rejection::invalid(
                "logo",
                "a logo is a PNG or WebP file of at most 8 KiB, in base64",
            ));
        }
        Ok(logo)
    }

    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    pub fn content_type(&self) -> Option<&'static str> {
        if self.0.starts_with(b"\x89PNG\r\n\x1a\n") {
            Some("image/png")
        } else if self.0.starts_with(b"RIFF") && self.0.get(8..12) == Some(b"WEBP") {
            Some("image/webp")
        } else {
            None
        }
    }
}
