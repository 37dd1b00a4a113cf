//! Rewrites a form with a small file (`multipart/form-data`) as an ordinary form: a logo becomes base64, SAML metadata text, and a
//! certificate PEM in its text field.
//!
//! This happens before the handler runs. So the upload has an idempotency key like every form, and can be sent again after a
//! step-up without choosing the file again.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use warp::http::HeaderMap;
use warp::http::header::{CONTENT_TYPE, HeaderValue};

use super::signed_in::has_session;
use crate::api::body::{BodyLimit, UploadMode};
use crate::app::ldap_source::to_pem;
use crate::config::text;
use crate::http::query::encode;

/// The name of the file field for SAML metadata.
pub(super) const METADATA_FILE: &str = "metadata_file";
/// The same for an image or a font of a theme, whose name is kept too.
const THEME_FILE: &str = "theme_file";
/// The name of a certificate's file field is that of its text field, followed by one of these.
pub(super) const ADDED_CERTIFICATE: &str = ".add";
pub(super) const REPLACING_CERTIFICATE: &str = ".replace";
/// A certificate is a sequence whose length needs two bytes. No text begins so.
const DER_START: [u8; 2] = [0x30, 0x82];

pub(super) const SMALL_FILE: UploadMode = UploadMode::Form(as_form);

/// The limit of `/v1` for SAML metadata, for a browser with a session.
pub(super) const METADATA_LIMIT: BodyLimit =
    BodyLimit { applies: |app, _, headers| has_session(app, headers), ..BodyLimit::WITH_METADATA };

/// Other bodies, and malformed uploads, stay as they are.
fn as_form(headers: &mut HeaderMap, body: Bytes) -> Bytes {
    let content_type = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
    let Some(form) = content_type.and_then(boundary).and_then(|boundary| rewrite(&body, boundary)) else {
        return body;
    };
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/x-www-form-urlencoded"));
    form.into()
}

fn boundary(content_type: &str) -> Option<&str> {
    let mut parts = content_type.split(';').map(str::trim);
    parts.next().filter(|essence| essence.eq_ignore_ascii_case("multipart/form-data"))?;
    parts
        .find_map(|part| part.split_once('=').filter(|(name, _)| name.eq_ignore_ascii_case("boundary")))
        .map(|(_, boundary)| boundary.trim_matches('"'))
        .filter(|boundary| boundary.len() <= 70)
}

fn rewrite(body: &[u8], boundary: &str) -> Option<String> {
    let delimiter = format!("\r\n--{boundary}");
    let mut rest = body.strip_prefix(delimiter.trim_start().as_bytes())?;
    let mut pairs = Vec::new();
    while !rest.starts_with(b"--") {
        let (part, after) = split_once(rest, delimiter.as_bytes())?;
        let (head, content) = split_once(part, b"\r\n\r\n")?;
        let head = String::from_utf8_lossy(head);
        let name = head.split_once(" name=\"")?.1.split('"').next()?;
        add_part(&mut pairs, name, content)?;
        if name == THEME_FILE {
            let file = head.split_once(" filename=\"").and_then(|(_, rest)| rest.split('"').next());
            pairs.push((format!("{THEME_FILE}_name"), file.unwrap_or_default().to_owned()));
        }
        rest = after;
    }

    let pairs: Vec<_> = pairs.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
    Some(encode(&pairs))
}

/// The file field of a certificate comes after its text field.
fn add_part(pairs: &mut Vec<(String, String)>, name: &str, content: &[u8]) -> Option<()> {
    let replaced = name.strip_suffix(REPLACING_CERTIFICATE);
    if let Some(field) = replaced.or_else(|| name.strip_suffix(ADDED_CERTIFICATE)) {
        let (_, text) = pairs.iter_mut().find(|(name, _)| name == field)?;
        if !content.is_empty() {
            let pem = if content.starts_with(&DER_START) { to_pem(content) } else { decode_text(content) };
            *text = if replaced.is_some() { pem } else { format!("{}\n{pem}", text.trim_end()) };
        }
        return Some(());
    }

    let value = match name {
        "logo" | THEME_FILE => STANDARD.encode(content),
        METADATA_FILE => decode_text(content),
        _ => String::from_utf8(content.to_vec()).ok()?,
    };
    pairs.push((name.to_owned(), value));
    Some(())
}

/// In other encodings than UTF-8 and UTF-16, only the names of organizations and people suffer, which are not imported.
fn decode_text(content: &[u8]) -> String {
    text::decode(content)
        .map_or_else(|_| String::from_utf8_lossy(content).into_owned(), |text| text.as_str().to_owned())
}

fn split_once<'b>(bytes: &'b [u8], separator: &[u8]) -> Option<(&'b [u8], &'b [u8])> {
    let at = bytes.windows(separator.len()).position(|window| window == separator)?;
    let (before, rest) = bytes.split_at_checked(at)?;
    Some((before, rest.strip_prefix(separator)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_name_of_a_parameter_has_any_case() {
        assert_eq!(boundary("Multipart/Form-Data; charset=utf-8; Boundary=\"aB=\""), Some("aB="));
    }

    #[test]
    fn an_upload_becomes_a_form_unless_it_is_cut_off() {
        let body = b"--x\r\nContent-Disposition: form-data; name=\"once\"\r\n\r\n1\r\n\
            --x\r\nContent-Disposition: form-data; name=\"logo\"; filename=\"a.png\"\r\n\r\n\xff\r\n\r\n-\r\n--x--\r\n";
        assert_eq!(boundary("multipart/form-data; boundary=\"x\""), Some("x"));
        assert_eq!(rewrite(body, "x").as_deref(), Some("once=1&logo=%2Fw0KDQot"));
        for length in 0..body.len() - 2 {
            assert_eq!(rewrite(&body[..length], "x"), None, "{length}");
        }
    }
}
