//! The response of a hook. Whatever is not exactly one of the known forms is a failure, so that a typing error admits nobody.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

use crate::domain::hook::{HookSettings, Point};

/// The body of a hook's response with status 200. It has exactly one of these fields. To continue without any, respond with 204.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HookResponse {
    /// Denies the registration, the sign-in or the token.
    #[serde(skip_serializing_if = "Option::is_none")]
    deny: Option<HookDenial>,
    /// From a `token` hook: at most 2 KiB of values, which claim mappings and SAML attributes read as `hook.KEY`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    values: Option<Map<String, Value>>,
    /// From a `sign_in` hook: a URL at one of its `redirect_origins`. The browser goes there, with `continue` in the query.
    #[serde(skip_serializing_if = "Option::is_none")]
    redirect: Option<String>,
}

/// A denial by a hook.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct HookDenial {
    /// Plain text for the user: at most 300 characters.
    #[serde(skip_serializing_if = "Option::is_none")]
    message: Option<String>,
}

/// A valid response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Response {
    Continue,
    /// With the message, which may be empty.
    Deny(String),
    /// A JSON object.
    Values(String),
    Redirect(String),
}

pub(super) const MAX_RESPONSE_BYTES: usize = 16 * 1_024;
pub(in crate::app) const MAX_VALUES_BYTES: usize = 2 * 1_024;
const MAX_MESSAGE_CHARS: usize = 300;
const MAX_URL_BYTES: usize = 2_000;
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

/// The error is logged, so it quotes no value of the body: that may be personal, or echo a credential.
pub(super) fn parse(settings: &HookSettings, status: u16, body: &[u8]) -> Result<Response, String> {
    match status {
        204 => Ok(Response::Continue),
        200 => parse_body(settings, body.strip_prefix(BYTE_ORDER_MARK).unwrap_or(body)),
        300..400 => Err(format!("status {status}: HTTP redirects are not followed")),
        _ => Err(format!("status {status}: expected 200 or 204")),
    }
}

/// Whether the receiver has meant to deny, even if its response is invalid.
pub(super) fn has_denial(body: &[u8]) -> bool {
    let parsed = serde_json::from_slice::<Value>(body.strip_prefix(BYTE_ORDER_MARK).unwrap_or(body));
    parsed.is_ok_and(|body| body.get("deny").is_some_and(|deny| !deny.is_null() && *deny != false))
}

fn parse_body(settings: &HookSettings, body: &[u8]) -> Result<Response, String> {
    if !body.trim_ascii_start().starts_with(b"{") {
        return Err("status 200 requires a JSON object: to continue, respond with 204".to_owned());
    }
    let parsed = serde_json::from_slice(body).map_err(|error| explain(&error))?;
    check_fields(settings, parsed).map_err(str::to_owned)
}

/// The parser's own message would quote values.
fn explain(error: &serde_json::Error) -> String {
    const FIELDS: &str = "`deny` is an object with `message`, `values` an object, and `redirect` a URL";
    let text = error.to_string();

    match text.strip_prefix("unknown field `").and_then(|rest| rest.split('`').next()) {
        Some(name) => format!("the field `{:.40}` is unknown: {FIELDS}", name.replace(char::is_control, " ")),
        None if error.is_data() => format!("a field has the wrong type, or is repeated: {FIELDS}"),
        None => "the body is not valid JSON in UTF-8".to_owned(),
    }
}

fn check_fields(settings: &HookSettings, parsed: HookResponse) -> Result<Response, &'static str> {
    match (parsed.deny, parsed.values, parsed.redirect) {
        (Some(HookDenial { message }), None, None) => parse_message(&message.unwrap_or_default()),
        (None, Some(_), None) if settings.point != Point::Token => {
            Err("only a `token` hook can supply `values`")
        }
        (None, Some(values), None) => {
            let json = Value::Object(values).to_string();
            if json.len() > MAX_VALUES_BYTES {
                Err("`values` has more than 2 KiB")
            } else {
                Ok(Response::Values(json))
            }
        }
        (None, None, Some(_)) if settings.point != Point::SignIn => Err("only a `sign_in` hook can redirect"),
        (None, None, Some(url)) if url.len() > MAX_URL_BYTES => {
            Err("`redirect` has more than 2000 characters")
        }
        (None, None, Some(url)) if settings.allows_redirect(&url) => Ok(Response::Redirect(url)),
        (None, None, Some(_)) => {
            Err("`redirect` must be a percent-encoded URL at one of the hook's `redirect_origins`")
        }
        _ => Err(
            "the body must have exactly one of `deny`, `values` and `redirect`: to continue, respond with 204",
        ),
    }
}

fn parse_message(text: &str) -> Result<Response, &'static str> {
    if text.chars().count() > MAX_MESSAGE_CHARS {
        return Err("`message` has more than 300 characters");
    }
    Ok(Response::Deny(text.replace(char::is_control, " ").trim().to_owned()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::json;

    use super::*;
    use crate::domain::Label;
    use crate::domain::hook::{OnFailure, State};
    use crate::domain::webhook::WebhookUrl;

    fn read(point: Point, body: &str) -> Result<Response, String> {
        let settings = HookSettings {
            point,
            url: WebhookUrl::parse("https://hooks.example").unwrap(),
            applications: None,
            timeout_ms: 1_000,
            on_failure: OnFailure::Deny,
            state: State::Enforced,
            redirect_origins: BTreeSet::from([Label::parse("https://portal.example").unwrap()]),
        };
        parse(&settings, 200, body.as_bytes())
    }

    #[test]
    fn a_denial_is_read_as_serializers_write_it() {
        for (body, message) in [
            (r#"{"deny": {"message": "No."}}"#, "No."),
            ("\u{feff}\r\n{\"deny\": {\"message\": \"Non,\\nmerci \"}}", "Non, merci"),
            (r#"{"deny": {}, "values": null, "redirect": null}"#, ""),
        ] {
            assert_eq!(read(Point::Registration, body), Ok(Response::Deny(message.to_owned())), "{body}");
        }
    }

    #[test]
    fn any_other_body_is_a_failure_that_quotes_no_value() {
        for body in [
            "",
            "{}",
            "null",
            "[{}, null, null]",
            "<html>secret",
            r#"{"deny": true}"#,
            r#"{"deny": "secret"}"#,
            r#"{"Deny": {}}"#,
            r#"{"deny": {"code": "secret"}}"#,
            r#"{"deny": {}, "deny": null, "values": {}}"#,
            r#"{"deny": {}, "values": {}}"#,
            r#"{"values": ["secret"]}"#,
            r#"{"values": {}, "roles": ["secret"]}"#,
            r#"{"values": {}} secret"#,
            r#"{"redirect": "https://portal.example/secret"}"#,
        ] {
            assert!(!read(Point::Token, body).unwrap_err().contains("secret"), "{body}");
        }
        assert!(read(Point::SignIn, r#"{"values": {}}"#).is_err());
    }

    #[test]
    fn the_limits_are_exact() {
        let deny = |length| json!({"deny": {"message": "é".repeat(length)}}).to_string();
        let values = |length: usize| json!({"values": {"a": "x".repeat(length - 8)}}).to_string();
        for (body, is_valid) in
            [(deny(300), true), (deny(301), false), (values(2_048), true), (values(2_049), false)]
        {
            assert_eq!(read(Point::Token, &body).is_ok(), is_valid);
        }
    }

    #[test]
    fn a_redirect_stays_at_the_listed_origins() {
        let is_allowed = |url: &str| read(Point::SignIn, &json!({"redirect": url}).to_string()).is_ok();
        for url in [
            "https://portal.example",
            "https://PORTAL.example:443/terms?v=2#top",
            "https://portal.example?a@b",
        ] {
            assert!(is_allowed(url), "{url}");
        }
        for url in [
            "/terms",
            "//portal.example",
            "http://portal.example/",
            "https://portal.example:444/",
            "https://portal.example.evil.example/",
            "https://portal.example@evil.example/",
            "https://portal.example\\@evil.example/",
            "https://evil.example/https://portal.example",
            "javascript://portal.example/%0aalert(1)",
            " https://portal.example",
            "https://portal.example/\r\nSet-Cookie: a=b",
        ] {
            assert!(!is_allowed(url), "{url}");
        }
    }
}
