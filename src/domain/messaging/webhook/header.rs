//! The custom header of a webhook, such as `Authorization`, for receivers that cannot verify signatures.
//!
//! # Why a new URL deletes it
//! The value is a credential that nobody can read back. Otherwise an administrator could point the webhook at a server of their
//! own and read it there. Another path on the same host may belong to another customer, so every change of the URL counts.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{existing, save, sent};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Reply, Sealed, WebhookId};

/// A header that every delivery carries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    pub name: HeaderName,
    pub value: Sealed,
}

/// The name of a header that neither HTTP nor Conclave controls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeaderName(String);

/// Headers that frame or route a request, that proxies trust, or that identify the sender.
const RESERVED: [&str; 15] = [
    "accept",
    "accept-encoding",
    "connection",
    "expect",
    "forwarded",
    "host",
    "http2-settings",
    "keep-alive",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
    "user-agent",
    "via",
    "x-real-ip",
];
/// The same by prefix. Libraries for Standard Webhooks also accept signatures in `svix-` headers.
const RESERVED_PREFIXES: [&str; 8] =
    ["content-", "proxy-", "svix-", "webhook-", "x-forwarded-", "x-http-method", "x-method-", "x-original-"];

impl HeaderName {
    /// Checks a name. The error never quotes it: people paste the value along with it.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] if it is malformed or reserved.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
        if !(1..=64).contains(&text.len()) || !text.bytes().all(is_allowed) {
            let rule = "a header name has 1 to 64 ASCII letters, digits, - or _, and no colon";
            return Err(Rejection::invalid("header.name", rule));
        }
        // Many servers do not tell `_` from `-`.
        let folded = text.to_ascii_lowercase().replace('_', "-");
        if RESERVED.contains(&folded.as_str()) || RESERVED_PREFIXES.iter().any(|one| folded.starts_with(one))
        {
            let rule = "this header is reserved for HTTP or the signature: use one such as Authorization or X-Api-Key";
            return Err(Rejection::invalid("header.name", rule));
        }
        Ok(Self(text.to_owned()))
    }

    /// The name as it was entered.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for HeaderName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The custom header of a webhook, if it has one.
pub fn header(rows: &dyn Read, account: AccountId, id: WebhookId) -> Result<Option<Header>, Rejection> {
    Ok(tables::WEBHOOK_HEADER.get(rows, account, id.uuid().as_bytes())?.map(|row| row.value))
}

pub(super) fn set(
    context: &mut Context<'_>,
    id: WebhookId,
    new: Option<&Header>,
) -> Result<Reply, Rejection> {
    let mut webhook = existing(context, id)?;
    if header(context.rows, context.account, id)?.as_ref() == new {
        return Ok(Reply::Changed(false));
    }
    match new {
        Some(new) => tables::WEBHOOK_HEADER.put(context.rows, context.account, id.uuid().as_bytes(), new)?,
        None => forget(context, id),
    }
    // The receiver may have been rejecting the old value.
    sent::try_at_once(context, id)?;
    webhook.updated_at = context.at;
    save(context, &webhook)?;
    Ok(Reply::Changed(true))
}

/// Touches no row of a webhook without a header, so that earlier releases decide alike.
pub(super) fn forget(context: &mut Context<'_>, id: WebhookId) {
    if tables::WEBHOOK_HEADER.has(context.rows, context.account, id.uuid().as_bytes()) {
        tables::WEBHOOK_HEADER.delete(context.rows, context.account, id.uuid().as_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_that_would_break_or_spoof_a_delivery_are_rejected() {
        for name in ["Authorization", "X-Api-Key", "api_key", "Cookie", "CF-Access-Client-Secret"] {
            assert_eq!(HeaderName::parse(name).unwrap().as_str(), name);
        }
        let reserved =
            ["Host", "content-length", "Transfer_Encoding", "Webhook-Signature", "X-Forwarded-For"];
        for name in
            reserved.into_iter().chain(["", "a b", "a\r\nb", "schlüssel", "Authorization: Bearer s3cret"])
        {
            let rejection = HeaderName::parse(name).unwrap_err();
            assert!(!rejection.to_string().contains("s3cret"), "{rejection}");
        }
    }
}
