//! The service that delivers the messages of an account. Each account has its own, so nobody spends the operator's money.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Prefix;
use crate::rows::tables;
use crate::webhook::WebhookUrl;
use crate::{AccountId, Context, Read, Rejection, Reply, Sealed, Timestamp, account, level};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gateway {
    pub protocol: Protocol,
    pub url: WebhookUrl,
    /// The `Authorization` header, or Twilio's auth token or the secret of its API key.
    pub secret: Option<Sealed>,
    /// Only numbers with one of these prefixes get messages. With `daily_limit`, this bounds the cost of SMS pumping.
    pub prefixes: BTreeSet<Prefix>,
    pub daily_limit: u32,
}

/// How a gateway is called. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Protocol {
    Http,
    Twilio {
        account_sid: String,
        from: String,
    },
    /// Authenticates with an API key instead of the account's auth token.
    TwilioApiKey {
        account_sid: String,
        from: String,
        key_sid: String,
    },
}

/// The settings of a Twilio gateway, with or without an API key.
#[derive(Clone, Copy, Debug)]
pub struct Twilio<'p> {
    pub account_sid: &'p str,
    pub from: &'p str,
    pub key_sid: Option<&'p str>,
}

/// The last message that the gateway did not accept. Administrators of an account cannot read the logs of the nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GatewayError {
    pub at: Timestamp,
    pub reason: String,
}

pub const DEFAULT_DAILY_LIMIT: u32 = 1_000;
const MAX_DAILY_LIMIT: u32 = 1_000_000;
const MAX_PREFIXES: usize = 500;
const MAX_NAME_BYTES: usize = 64;

impl Protocol {
    /// The value of `kind` in the API.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Twilio { .. } | Self::TwilioApiKey { .. } => "twilio",
        }
    }

    /// The field of the secret in the API.
    pub const fn secret_field(&self) -> &'static str {
        match self {
            Self::Http => "authorization",
            Self::Twilio { .. } | Self::TwilioApiKey { .. } => "auth_token",
        }
    }

    /// `None` for another kind of gateway.
    pub fn twilio(&self) -> Option<Twilio<'_>> {
        match self {
            Self::Http => None,
            Self::Twilio { account_sid, from } => Some(Twilio { account_sid, from, key_sid: None }),
            Self::TwilioApiKey { account_sid, from, key_sid } => {
                Some(Twilio { account_sid, from, key_sid: Some(key_sid) })
            }
        }
    }

    pub(crate) const fn level(&self) -> u32 {
        match self {
            Self::Http | Self::Twilio { .. } => level::SMS,
            Self::TwilioApiKey { .. } => level::GUARDS,
        }
    }
}

impl From<Twilio<'_>> for Protocol {
    fn from(twilio: Twilio<'_>) -> Self {
        let (account_sid, from) = (twilio.account_sid.to_owned(), twilio.from.to_owned());
        match twilio.key_sid {
            Some(key_sid) => Self::TwilioApiKey { account_sid, from, key_sid: key_sid.to_owned() },
            None => Self::Twilio { account_sid, from },
        }
    }
}

impl Gateway {
    fn check(&self) -> Result<(), Rejection> {
        let require =
            |holds: bool, field, rule| if holds { Ok(()) } else { Err(Rejection::invalid(field, rule)) };
        if let Some(Twilio { account_sid, from, key_sid }) = self.protocol.twilio() {
            let is_name = |text: &str, others: &str| {
                (1..=MAX_NAME_BYTES).contains(&text.len())
                    && text.chars().all(|symbol| symbol.is_ascii_alphanumeric() || others.contains(symbol))
            };
            // The SID becomes part of a path.
            require(is_name(account_sid, "-"), "account_sid", "must have 1 to 64 letters, digits or dashes")?;
            require(
                key_sid.is_none_or(|sid| is_name(sid, "")),
                "api_key_sid",
                "must have 1 to 64 letters or digits",
            )?;
            require(self.secret.is_some(), "auth_token", "is required for `twilio`")?;
            require(
                is_name(from, "+-_&. "),
                "from",
                "must be a phone number, a sender ID or the SID of a Messaging Service",
            )?;
            require(!self.url.as_str().contains('?'), "url", "must have no query for `twilio`")?;
        }
        require(
            (1..=MAX_PREFIXES).contains(&self.prefixes.len()),
            "prefixes",
            "must have 1 to 500 prefixes, such as +49",
        )?;
        require((1..=MAX_DAILY_LIMIT).contains(&self.daily_limit), "daily_limit", "must be from 1 to 1000000")
    }
}

pub fn find_gateway(rows: &dyn Read, account: AccountId) -> Result<Option<Gateway>, Rejection> {
    Ok(tables::SMS_GATEWAY.get(rows, account, &[])?.map(|row| row.value))
}

/// The last error since the gateway was set.
pub fn last_error(rows: &dyn Read, account: AccountId) -> Result<Option<GatewayError>, Rejection> {
    Ok(tables::SMS_ERROR.get(rows, account, &[])?.map(|row| row.value))
}

pub(super) fn set(context: &mut Context<'_>, gateway: &Gateway) -> Result<Reply, Rejection> {
    account::open_account(context.rows, context.account)?;
    gateway.check()?;
    tables::SMS_GATEWAY.put(context.rows, context.account, &[], gateway)?;
    tables::SMS_GATEWAY_SET.put(context.rows, context.account, &[], &())?;
    tables::SMS_ERROR.delete(context.rows, context.account, &[]);
    Ok(Reply::Done)
}

pub(super) fn delete(context: &mut Context<'_>) -> Reply {
    let exists = tables::SMS_GATEWAY.has(context.rows, context.account, &[]);
    if exists {
        tables::SMS_GATEWAY.delete(context.rows, context.account, &[]);
        tables::SMS_ERROR.delete(context.rows, context.account, &[]);
    }
    Reply::Changed(exists)
}

pub(super) fn record_error(context: &mut Context<'_>, reason: &str) -> Result<Reply, Rejection> {
    let exists = tables::SMS_GATEWAY.has(context.rows, context.account, &[]);
    if exists {
        let error = GatewayError { at: context.at, reason: reason.to_owned() };
        tables::SMS_ERROR.put(context.rows, context.account, &[], &error)?;
    }
    Ok(Reply::Changed(exists))
}
