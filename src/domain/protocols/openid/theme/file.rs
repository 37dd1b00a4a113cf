//! The images and fonts of a theme.

use serde::{Deserialize, Serialize};

use super::{Digest, FileName, ThemeName, existing, find_or_add, hash, key_below, list, save};
use crate::openid::brand::{MAX_LOGO_BYTES, PART_BYTES};
use crate::rows::tables;
use crate::{AccountId, Context, Noun, Read, Rejection, Reply};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThemeFile {
    pub kind: FileKind,
    pub size: u32,
    pub digest: Digest,
}

/// Formats that cannot contain scripts. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FileKind {
    Png,
    Jpeg,
    WebP,
    Woff2,
}

pub const MAX_FILES: usize = 12;
pub const MAX_FILE_BYTES: usize = MAX_LOGO_BYTES;
/// Every node holds them in memory.
const MAX_ACCOUNT_BYTES: u64 = 4 << 20;

impl FileKind {
    /// By the first bytes, whatever the name says.
    pub fn of(bytes: &[u8]) -> Option<Self> {
        match bytes {
            [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => Some(Self::Png),
            [0xff, 0xd8, 0xff, ..] => Some(Self::Jpeg),
            [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => Some(Self::WebP),
            [b'w', b'O', b'F', b'2', ..] => Some(Self::Woff2),
            _ => None,
        }
    }

    pub const fn content_type(self) -> &'static str {
        match self {
            Self::Png => "image/png",
            Self::Jpeg => "image/jpeg",
            Self::WebP => "image/webp",
            Self::Woff2 => "font/woff2",
        }
    }
}

impl ThemeFile {
    /// # Errors
    /// [`Rejection::Invalid`] for another format, or a file that is too large.
    pub fn describe(bytes: &[u8]) -> Result<Self, Rejection> {
        let size = u32::try_from(bytes.len()).ok().filter(|_| bytes.len() <= MAX_FILE_BYTES);
        let size = size.ok_or_else(|| Rejection::invalid("content", "a file must have at most 192 KiB"))?;
        let rule = "a file must be a PNG, JPEG or WebP image, or a WOFF2 font; convert SVG, GIF, ICO, TTF and WOFF first";
        let kind = FileKind::of(bytes).ok_or_else(|| Rejection::invalid("content", rule))?;

        Ok(Self { kind, size, digest: hash(bytes) })
    }
}

/// Empty if there is no such file.
pub fn read_file(
    rows: &dyn Read,
    account: AccountId,
    theme: &ThemeName,
    file: &FileName,
) -> Result<Vec<u8>, Rejection> {
    let parts = tables::THEME_FILE_PART.scan(rows, account, &prefix_of(theme, file), None, usize::MAX)?;
    Ok(parts.into_iter().flat_map(|(_, row)| row.value).collect())
}

/// It also creates the theme, because a design can name only files that exist. Replies [`Reply::Done`] if the theme is new.
pub(super) fn put(
    context: &mut Context<'_>,
    name: &ThemeName,
    file: &FileName,
    bytes: &[u8],
) -> Result<Reply, Rejection> {
    let new = ThemeFile::describe(bytes)?;
    let mut theme = find_or_add(context, name)?;
    if theme.files.insert(file.clone(), new) == Some(new) {
        return Ok(Reply::Changed(false));
    }

    if theme.files.len() > MAX_FILES {
        return Err(Rejection::LimitReached { what: "files of a theme".to_owned(), limit: MAX_FILES as u64 });
    }
    theme.check_files()?;
    store_parts(context, name, file, bytes)?;
    let reply = save(context, &theme)?;

    let all = list(context.rows, context.account)?.into_iter().flat_map(|row| row.value.files.into_values());
    if all.map(|one| u64::from(one.size)).sum::<u64>() > MAX_ACCOUNT_BYTES {
        return Err(Rejection::LimitReached {
            what: "bytes in the files of all themes".to_owned(),
            limit: MAX_ACCOUNT_BYTES,
        });
    }
    Ok(reply)
}

pub(super) fn delete(
    context: &mut Context<'_>,
    name: &ThemeName,
    file: &FileName,
) -> Result<Reply, Rejection> {
    let mut theme = existing(context, name)?;
    theme.files.remove(file).ok_or(Rejection::NotFound(Noun::File))?;
    if let Err(Rejection::Invalid { field, .. }) = theme.check_files() {
        return Err(Rejection::invalid(
            &field,
            &format!("names {file}: change that before you delete the file"),
        ));
    }

    store_parts(context, name, file, &[])?;
    save(context, &theme).map(|_| Reply::Done)
}

/// Replaces the rows of a file.
pub(super) fn store_parts(
    context: &mut Context<'_>,
    theme: &ThemeName,
    file: &FileName,
    bytes: &[u8],
) -> Result<(), Rejection> {
    let mut parts = bytes.chunks(PART_BYTES);
    for position in (0..=u8::MAX).take(MAX_FILE_BYTES.div_ceil(PART_BYTES)) {
        let key = [prefix_of(theme, file), vec![position]].concat();
        tables::THEME_FILE_PART.set(
            context.rows,
            context.account,
            &key,
            parts.next().map(<[u8]>::to_vec).as_ref(),
        )?;
    }
    Ok(())
}

fn prefix_of(theme: &ThemeName, file: &FileName) -> Vec<u8> {
    key_below(theme, &format!("{file}\0"))
}
