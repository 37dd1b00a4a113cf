//! The branding of an account's pages: name, logo, colour and links.
//!
//! # Why a large logo has rows of its own
//! Every page reads the settings. They keep only the hash of such a logo, so their revision and audit record still follow it.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::theme::FileKind;
use crate::rows::tables;
use crate::{AccountId, Context, Label, Read, Rejection};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Brand {
    pub name: Label,
    /// Only [`super::settings::with_logo`] is sure to return the image itself.
    pub logo: Option<Logo>,
    /// Red, green and blue.
    pub color: Option<[u8; 3]>,
    /// Links to pages of the organisation, all with `https`.
    pub help: Option<Label>,
    pub privacy: Option<Label>,
    pub terms: Option<Label>,
}

/// A PNG, JPEG or WebP image. SVG is not allowed, because it can contain scripts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Logo(Vec<u8>);

/// A command has at most 256 KiB, and that of a configuration carries other changes too.
pub const MAX_LOGO_BYTES: usize = 192 * 1024;
const MAX_INLINE_BYTES: usize = 8 * 1024;
/// The restore of an account rejects rows of 128 KiB.
pub(super) const PART_BYTES: usize = 64 * 1024;
const DIGEST_PREFIX: &[u8] = b"sha256:";

impl Logo {
    /// Checks the size and, by the first bytes, the format of an image that is stored inside another row.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] for other formats and for files that are too large.
    pub fn new(bytes: Vec<u8>) -> Result<Self, Rejection> {
        let logo = Self(bytes);
        if logo.needs_own_rows() || logo.content_type().is_none() {
            return Err(Rejection::invalid(
                "logo",
                "a logo is a PNG or WebP file of at most 8 KiB, in base64",
            ));
        }
        Ok(logo)
    }

    /// The same for the logo of a brand.
    pub fn for_brand(bytes: Vec<u8>) -> Result<Self, Rejection> {
        let logo = Self(bytes);
        if logo.0.len() > MAX_LOGO_BYTES || logo.content_type().is_none() {
            let rule = "a logo must be a PNG, JPEG or WebP file of at most 192 KiB, in base64";
            return Err(Rejection::invalid("logo", rule));
        }
        Ok(logo)
    }

    /// Such a logo requires [`crate::level::LARGE_LOGOS`].
    pub fn needs_own_rows(&self) -> bool {
        self.0.len() > MAX_INLINE_BYTES || self.content_type() == Some("image/jpeg")
    }

    /// Leaves what the settings store, and returns the bytes for [`store_parts`].
    pub(super) fn detach(&mut self) -> Vec<u8> {
        if !self.needs_own_rows() {
            return Vec::new();
        }

        let digest = DIGEST_PREFIX.iter().copied().chain(Sha256::digest(&self.0)).collect();
        std::mem::replace(&mut self.0, digest)
    }

    /// Reverses [`Logo::detach`].
    pub(super) fn load(&mut self, rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
        if self.0.starts_with(DIGEST_PREFIX) {
            let parts = tables::LOGO_PART.scan(rows, account, &[], None, usize::MAX)?;
            self.0 = parts.into_iter().flat_map(|(_, row)| row.value).collect();
        }
        Ok(())
    }

    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    pub fn content_type(&self) -> Option<&'static str> {
        FileKind::of(&self.0).filter(|kind| *kind != FileKind::Woff2).map(FileKind::content_type)
    }
}

/// Replaces the rows of the account's logo.
pub(super) fn store_parts(context: &mut Context<'_>, bytes: &[u8]) -> Result<(), Rejection> {
    let mut parts = bytes.chunks(PART_BYTES);
    for position in 0..=u8::MAX {
        let part = parts.next().map(<[u8]>::to_vec);
        if part.is_none() && !tables::LOGO_PART.has(context.rows, context.account, &[position]) {
            break;
        }
        tables::LOGO_PART.set(context.rows, context.account, &[position], part.as_ref())?;
    }
    Ok(())
}
