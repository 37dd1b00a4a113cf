//! Parses the cluster's own mails, which contain a text and an HTML part in UTF-8. Other mails are not supported.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// The content of a mail.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParsedMail {
    /// The `Message-ID`, the same for each attempt to send the mail.
    pub id: String,
    /// The date of the mail.
    pub date: String,
    /// The sender.
    pub from: String,
    /// The recipient.
    pub to: String,
    /// The subject.
    pub subject: String,
    /// The text as plain text.
    pub text: String,
    /// The text as HTML, with the attached logo as a `data:` URL.
    pub html: String,
}

impl ParsedMail {
    /// Parses a mail. Missing parts are empty.
    pub fn read(mail: &[u8]) -> Self {
        let mail = String::from_utf8_lossy(mail);
        let parts = leaves(&mail);
        let find = |kind: &str| parts.iter().find(|part| header(part, "Content-Type").starts_with(kind));
        let part = |kind: &str| find(kind).map_or_default(|part| content(part));
        let mut html = part("text/html");
        if let Some(logo) = find("image/") {
            let kind = header(logo, "Content-Type");
            let id = format!("cid:{}", header(logo, "Content-ID").trim_matches(['<', '>']));
            let base64: String = halves(logo).1.split_whitespace().collect();
            html = html.replace(&id, &format!("data:{kind};base64,{base64}"));
        }
        Self {
            id: header(&mail, "Message-ID"),
            date: header(&mail, "Date"),
            from: header(&mail, "From"),
            to: header(&mail, "To"),
            subject: header(&mail, "Subject"),
            text: part("text/plain"),
            html,
        }
    }
}

/// The parts of an email that have no parts themselves.
fn leaves(part: &str) -> Vec<&str> {
    let kind = header(part, "Content-Type");
    let Some((_, boundary)) = kind.split_once("boundary=") else { return vec![part] };
    // Only the body is split, so that each part is shorter than this one.
    halves(part)
        .1
        .split(format!("--{}", boundary.trim_matches('"')).as_str())
        .skip(1)
        .flat_map(leaves)
        .collect()
}

/// Splits a mail or a part into its headers and its body.
fn halves(part: &str) -> (&str, &str) {
    part.split_once("\r\n\r\n").unwrap_or((part, ""))
}

fn header(part: &str, name: &str) -> String {
    // A long header continues in the next line, after a space.
    let head = halves(part).0.replace("\r\n ", " ");
    let found = head.lines().find_map(|line| {
        let (named, value) = line.split_once(':')?;
        named.eq_ignore_ascii_case(name).then(|| with_words_decoded(value.trim()))
    });
    found.unwrap_or_default()
}

/// Decodes the words that are not plain ASCII (RFC 2047).
fn with_words_decoded(header: &str) -> String {
    let (mut text, mut was_encoded) = (String::new(), false);
    for word in header.split(' ') {
        let encoded = word.strip_prefix("=?utf-8?b?").and_then(|word| word.strip_suffix("?="));
        let bytes = encoded.and_then(|encoded| STANDARD.decode(encoded).ok());
        // The space between two encoded words is not part of the text.
        let is_joined = was_encoded && bytes.is_some();
        if !text.is_empty() && !is_joined {
            text.push(' ');
        }
        was_encoded = bytes.is_some();
        match bytes {
            Some(bytes) => text.push_str(&String::from_utf8_lossy(&bytes)),
            None => text.push_str(word),
        }
    }
    text
}

fn content(part: &str) -> String {
    let body = halves(part).1;
    let bytes = match header(part, "Content-Transfer-Encoding").as_str() {
        "base64" => STANDARD.decode(body.split_whitespace().collect::<String>()).unwrap_or_default(),
        "quoted-printable" => unquoted(body),
        _ => body.as_bytes().to_vec(),
    };
    String::from_utf8_lossy(&bytes).replace("\r\n", "\n").trim_end().to_owned()
}

/// Decodes quoted-printable (RFC 2045, section 6.7).
fn unquoted(body: &str) -> Vec<u8> {
    let joined = body.replace("=\r\n", "");
    let mut parts = joined.split('=');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        let (code, rest) = part.split_at_checked(2).unwrap_or_default();
        bytes.extend(u8::from_str_radix(code, 16));
        bytes.extend_from_slice(rest.as_bytes());
    }
    bytes
}

#[cfg(test)]
mod tests {
    use std::time::UNIX_EPOCH;

    use lettre::Message;
    use lettre::message::{Mailbox, MultiPart, SinglePart};

    use super::*;

    #[test]
    fn what_the_cluster_writes_is_read_back() {
        let link = format!("http://localhost:8080/oidc/123456789012/link?t={}=", "AQ_-".repeat(30));
        for (subject, text) in [
            ("Hello", format!("Hello\n\n.\n{link}")),
            (
                "Ein neues Passwort für Müller & Söhne wählen, das länger ist als eine Zeile",
                format!("Für Sie:\n{link}"),
            ),
            ("新しいパスワード", "新しいパスワードを設定してください。".repeat(9)),
        ] {
            let page = format!("<p title=\"=3D\">{text}</p>");
            let parts = MultiPart::alternative().boundary("b0a1");
            let parts = parts.singlepart(SinglePart::plain(text.clone()));
            let message = Message::builder()
                .message_id(Some("<1@example.com>".to_owned()))
                .date(UNIX_EPOCH)
                .from(Mailbox::new(Some("Söhne".to_owned()), "login@example.com".parse().unwrap()))
                .to("ann@example.com".parse().unwrap())
                .subject(subject)
                .multipart(parts.singlepart(SinglePart::html(page.clone())));
            let mail = ParsedMail {
                id: "<1@example.com>".to_owned(),
                date: "Thu, 01 Jan 1970 00:00:00 +0000".to_owned(),
                from: "Söhne <login@example.com>".to_owned(),
                to: "ann@example.com".to_owned(),
                subject: subject.to_owned(),
                text,
                html: page,
            };
            assert_eq!(ParsedMail::read(&message.unwrap().formatted()), mail);
        }
    }
}
