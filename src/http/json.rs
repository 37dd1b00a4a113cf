//! JSON bodies, read strictly, and JSON replies.

use serde::de::{DeserializeOwned, DeserializeSeed};
use serde::{Deserialize, Deserializer, Serialize};
use warp::http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, CONTENT_TYPE, HeaderValue};
use warp::http::{HeaderMap, StatusCode};
use warp::reply::Response;

use super::problem::Problem;
use super::tree::{Depth, Fault, Tree};

/// The longest body, in bytes.
pub const MAX_BODY_BYTES: usize = 64 * 1024;

/// The deepest nesting of lists and objects.
pub const MAX_DEPTH: usize = 32;

/// Reads a body. `T` should say `#[serde(deny_unknown_fields)]`.
///
/// # Errors
/// Refused with 413 if it is longer than [`MAX_BODY_BYTES`]; with 400 if it is not JSON, continues after its end, nests
/// deeper than [`MAX_DEPTH`], gives a key twice at any depth, or does not fit `T`. The problem names the field (also in
/// the member `field`) and never quotes a value.
pub fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Problem> {
    parse_up_to(body, MAX_BODY_BYTES)
}

/// As [`parse`], for a route with another limit.
pub fn parse_up_to<T: DeserializeOwned>(body: &[u8], limit_bytes: usize) -> Result<T, Problem> {
    typed(checked::<T>(body, limit_bytes)?)
}

/// As [`parse`], for an object inside a body.
pub fn from_members<T: DeserializeOwned>(
    members: &serde_json::Map<String, serde_json::Value>,
) -> Result<T, Problem> {
    typed(Depth(MAX_DEPTH).deserialize(members).map_err(|error| malformed(&error))?)
}

fn checked<T: DeserializeOwned>(body: &[u8], limit_bytes: usize) -> Result<Tree, Problem> {
    if body.len() > limit_bytes {
        return Err(Problem::too_large(limit_bytes));
    }
    if body.trim_ascii().is_empty() {
        return Err(empty(read(b"{}").ok().and_then(|object| typed::<T>(object).err())));
    }
    read(body).map_err(|error| malformed(&error))
}

/// `of_object` is the problem that `{}` would have, which names a required field.
fn empty(of_object: Option<Problem>) -> Problem {
    let missing = of_object.filter(|problem| problem.detail().contains("is missing"));
    let missing = missing.map_or_default(|problem| format!(" {}", problem.detail()));
    Problem::bad_request(
        "invalid_json",
        format!("The body is empty, but this request requires JSON.{missing}"),
    )
}

/// Neither message contains a value: `serde_json` reports the syntax here, and `Depth` names keys.
fn malformed(error: &serde_json::Error) -> Problem {
    Problem::bad_request("invalid_json", format!("The body is not valid JSON: {error}."))
}

/// Converts a tree to its type, or returns 400 `invalid_request`.
pub(super) fn typed<T: DeserializeOwned>(tree: Tree) -> Result<T, Problem> {
    T::deserialize(tree).map_err(invalid)
}

fn invalid(fault: Fault) -> Problem {
    let problem = Problem::bad_request("invalid_request", fault.to_string());
    if fault.field.is_empty() { problem } else { problem.with("field", fault.field) }
}

fn read(body: &[u8]) -> Result<Tree, serde_json::Error> {
    // Some Windows programs write a byte-order mark at the start, which a reader may ignore (RFC 8259 section 8.1).
    let body = body.strip_prefix(b"\xef\xbb\xbf").unwrap_or(body);
    let mut reader = serde_json::Deserializer::from_slice(body);
    let tree = Depth(MAX_DEPTH).deserialize(&mut reader)?;
    reader.end()?;
    Ok(tree)
}

/// Reads an optional member; `null` means the same as a missing member. Some programs send `null` for values that they
/// do not have, mostly for lists.
///
/// # Errors
/// When the member is neither `null` nor of its type.
pub fn or_default<'de, T, D>(deserializer: D) -> Result<T, D::Error>
where
    T: Deserialize<'de> + Default,
    D: Deserializer<'de>,
{
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

/// As [`parse`], for a body that may also come as a form. Members with empty text are ignored, as in a form. If a
/// required member is empty, the body is read unchanged, so that empty credentials are reported as wrong.
pub fn parse_like_form<T: DeserializeOwned>(body: &[u8]) -> Result<T, Problem> {
    let mut tree = checked::<T>(body, MAX_BODY_BYTES)?;
    if let Tree::Map(members) = &mut tree {
        members.retain(|_, member| !matches!(member, Tree::Text(text) if text.is_empty()));
    }
    typed(tree).or_else(|problem| parse(body).map_err(|_| problem))
}

/// As [`parse`], but a member that is `null` counts as missing, unless `nullable` names it.
pub fn parse_without_nulls<T: DeserializeOwned>(body: &[u8], nullable: &[&str]) -> Result<T, Problem> {
    // An unknown member is an error even if it is `null`.
    parse::<T>(body)?;
    let mut tree = checked::<T>(body, MAX_BODY_BYTES)?;
    if let Tree::Map(members) = &mut tree {
        members.retain(|name, member| !matches!(member, Tree::Null) || nullable.contains(&name.as_str()));
    }
    typed(tree)
}

/// Whether the body is declared as a merge patch (RFC 7396).
pub fn is_merge_patch(headers: &HeaderMap) -> bool {
    headers.get(CONTENT_TYPE).and_then(essence).is_some_and(|essence| essence == MERGE_PATCH)
}

/// The media type of a merge patch.
const MERGE_PATCH: &str = "application/merge-patch+json";

/// Checks the declared type of the body. A missing `Content-Type` is accepted, because some clients send JSON without it.
///
/// # Errors
/// 415 for a `Content-Type` that is not JSON or given twice.
pub fn check_content_type(headers: &HeaderMap) -> Result<(), Problem> {
    let mut given = headers.get_all(CONTENT_TYPE).iter();
    match (given.next(), given.next()) {
        (None, _) => Ok(()),
        (Some(value), None) if is_json(value) => Ok(()),
        (Some(_), _) => Err(Problem::unsupported_media_type()),
    }
}

/// Checks that the body is not compressed.
///
/// # Errors
/// 415 for a body with a `Content-Encoding` (RFC 9110 section 8.4).
pub fn check_encoding(headers: &HeaderMap) -> Result<(), Problem> {
    let is_plain = |value: &HeaderValue| value.as_bytes().eq_ignore_ascii_case(b"identity");
    if headers.get_all(CONTENT_ENCODING).iter().all(is_plain) {
        return Ok(());
    }
    let detail = "Content-Encoding is not supported: send the body uncompressed.";
    Err(Problem::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "unsupported_content_encoding", detail)
        .with_header(ACCEPT_ENCODING, HeaderValue::from_static("identity")))
}

fn is_json(value: &HeaderValue) -> bool {
    let Some(essence) = essence(value) else { return false };
    essence == "application/json" || (essence.starts_with("application/") && essence.ends_with("+json"))
}

/// A media type without its parameters, in lower case.
fn essence(value: &HeaderValue) -> Option<String> {
    Some(value.to_str().ok()?.split(';').next()?.trim().to_ascii_lowercase())
}

/// Creates a JSON reply.
pub fn reply(status: StatusCode, body: &impl Serialize) -> Response {
    reply_of(status, serde_json::to_vec(body))
}

/// Not generic, so that it is compiled once.
fn reply_of(status: StatusCode, body: serde_json::Result<Vec<u8>>) -> Response {
    let Ok(bytes) = body else {
        tracing::error!("cannot serialize a response as JSON");
        return warp::Reply::into_response(Problem::internal());
    };
    super::response(status, "application/json", bytes.into())
}

/// Sets a member of an object.
pub fn set(object: &mut serde_json::Value, member: &str, value: impl Into<serde_json::Value>) {
    if let Some(members) = object.as_object_mut() {
        members.insert(member.to_owned(), value.into());
    }
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;
    use conclave_backend::secret::Secret;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct NewUser {
        name: String,
        password: Option<Secret<String>>,
        age: Option<u8>,
        profile: Option<Profile>,
        #[serde(default, deserialize_with = "or_default")]
        orders: Vec<Order>,
    }

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Profile {
        mails: Vec<String>,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(tag = "do", rename_all = "snake_case", deny_unknown_fields)]
    enum Order {
        Create { name: String },
        Delete,
    }

    #[derive(Debug, PartialEq, Deserialize)]
    #[serde(rename_all = "snake_case")]
    enum Outer {
        Plain,
        Named(u32),
        Fields { a: u8 },
    }

    #[test]
    fn good_documents_become_values() {
        let body = br#" {"profile":{"mails":["a","b"]},"name":"\u00e9","age":7,"password":"hunter2",
            "orders":[{"do":"create","name":"x"},{"do":"delete"}]} "#;
        let user = parse::<NewUser>(body).unwrap();
        assert_eq!((user.name.as_str(), user.age, user.profile.unwrap().mails.len()), ("é", Some(7), 2));
        assert_eq!(user.password.unwrap().expose(), "hunter2");
        assert_eq!(user.orders, [Order::Create { name: "x".to_owned() }, Order::Delete]);
        assert!(parse::<NewUser>(br#"{"name":"a","orders":null}"#).unwrap().orders.is_empty());
        let outer = parse::<Vec<Outer>>(br#"["plain",{"named":5},{"fields":{"a":1}}]"#).unwrap();
        assert_eq!(outer, [Outer::Plain, Outer::Named(5), Outer::Fields { a: 1 }]);
        assert_eq!(parse::<(u8, bool)>(b"[1,true]").unwrap(), (1, true));
    }

    /// Each invalid document, the code of its problem, and a text that the problem must contain.
    const BAD: [(&str, &str, &str); 25] = [
        ("", "invalid_json", "The body is empty"),
        (" \n", "invalid_json", "`name` is missing"),
        ("{", "invalid_json", "EOF"),
        ("{} {}", "invalid_json", "trailing"),
        ("{}x", "invalid_json", "trailing"),
        ("\u{feff}{}", "invalid_request", "`name` is missing"),
        ("\u{feff}\u{feff}{}", "invalid_json", "expected value"),
        (r#"{"name":"a",}"#, "invalid_json", "trailing comma"),
        (r#"{"name":"a","name":"b"}"#, "invalid_json", "`name` appears twice"),
        (r#"{"name":"a","n\u0061me":"b"}"#, "invalid_json", "`name` appears twice"),
        (r#"{"name":"a","profile":{"mails":[],"mails":[]}}"#, "invalid_json", "`mails` appears twice"),
        (r#"{"name":"a","orders":[{"do":"delete","do":"create"}]}"#, "invalid_json", "`do` appears twice"),
        (r#"{"name":"\ud800"}"#, "invalid_json", "hex escape"),
        (r#"{"name":NaN}"#, "invalid_json", "expected value"),
        ("[]", "invalid_request", "The request is a list, expected an object"),
        (r#"["a",null,null,null,[]]"#, "invalid_request", "The request is a list, expected an object"),
        (r#""hunter2""#, "invalid_request", "The request is a string"),
        ("{}", "invalid_request", "`name` is missing"),
        (r#"{"name":"a","hunter3":1}"#, "invalid_request", "`hunter3` is not a known field"),
        (r#"{"name":5}"#, "invalid_request", "`name` is an integer, expected a string"),
        (r#"{"name":null}"#, "invalid_request", "`name` is null"),
        (r#"{"name":"a","age":"hunter2"}"#, "invalid_request", "`age` is a string"),
        (r#"{"name":"a","age":424242}"#, "invalid_request", "expected an integer between 0 and 255"),
        (
            r#"{"name":"a","profile":{"mails":["x",["hunter2"]]}}"#,
            "invalid_request",
            "`profile.mails.1` is a list",
        ),
        (r#"{"name":"a","password":424242}"#, "invalid_request", "`password` is not valid"),
    ];

    #[test]
    fn bad_documents_are_refused_without_quoting_values() {
        for (body, code, says) in BAD {
            let problem = parse::<NewUser>(body.as_bytes()).unwrap_err();
            assert_eq!((problem.status().as_u16(), problem.code()), (400, code), "{body}: {problem:?}");
            assert!(problem.detail().contains(says), "{body}: {}", problem.detail());
            assert!(!format!("{problem:?}").contains("hunter2"), "{problem:?}");
            assert!(!format!("{problem:?}").contains("424242"), "{problem:?}");
        }
        let problem = parse::<Vec<Outer>>(br#"["hunter2"]"#).unwrap_err();
        assert!(problem.detail().contains("`0` must be one of: plain, named, fields"), "{problem:?}");
        let problem = parse::<Vec<Order>>(br#"[{"do":"hunter2"}]"#).unwrap_err();
        assert!(problem.detail().contains("must be one of: create, delete"), "{problem:?}");
    }

    #[test]
    fn text_that_is_not_utf8_is_refused() {
        let problem = parse::<NewUser>(b"{\"name\":\"\xff\xfe\"}").unwrap_err();
        assert_eq!(problem.code(), "invalid_json");
    }

    #[test]
    fn nesting_has_a_limit() {
        let nested = |levels: usize| format!("{}{}", "[".repeat(levels), "]".repeat(levels));
        assert_eq!(
            parse::<serde_json::Value>(nested(MAX_DEPTH).as_bytes()).unwrap()[0][0].as_array().unwrap().len(),
            1
        );
        for levels in [MAX_DEPTH + 1, 30_000] {
            let problem = parse::<serde_json::Value>(nested(levels).as_bytes()).unwrap_err();
            assert!(problem.detail().contains("nested too deep"), "{}", problem.detail());
        }
    }

    #[test]
    fn what_could_be_a_form_is_read_like_one() {
        let body = br#"{"name":"a","password":"","orders":[]}"#;
        assert!(parse_like_form::<NewUser>(body).unwrap().password.is_none());
        assert!(parse::<NewUser>(body).unwrap().password.is_some());
        assert_eq!(parse_like_form::<NewUser>(br#"{"name":""}"#).unwrap().name, "");
        assert!(parse_like_form::<NewUser>(b"{}").unwrap_err().detail().contains("is missing"));
    }

    #[test]
    fn length_has_a_limit() {
        let body = |length: usize| format!("\"{}\"", "x".repeat(length - 2));
        assert!(parse::<String>(body(MAX_BODY_BYTES).as_bytes()).is_ok());
        assert_eq!(parse::<String>(body(MAX_BODY_BYTES + 1).as_bytes()).unwrap_err().status(), 413);
    }

    #[test]
    fn a_compressed_body_is_refused_by_the_name_of_its_header() {
        let check = |coding: &'static str| {
            check_encoding(&HeaderMap::from_iter([(CONTENT_ENCODING, HeaderValue::from_static(coding))]))
        };
        let problem = check("gzip").unwrap_err();
        assert_eq!(problem.status(), 415);
        assert!(problem.detail().contains("Content-Encoding"), "{problem:?}");
        assert!(check("Identity").is_ok() && check_encoding(&HeaderMap::new()).is_ok());
    }

    #[test]
    fn content_types() {
        let headers = |values: &[&str]| {
            let mut map = HeaderMap::new();
            for value in values {
                map.append(CONTENT_TYPE, HeaderValue::from_str(value).unwrap());
            }
            map
        };
        let good = ["application/json", "Application/JSON; charset=utf-8", "application/merge-patch+json"];
        for good in good {
            assert!(check_content_type(&headers(&[good])).is_ok(), "{good}");
        }
        for bad in ["text/plain", "application/x-www-form-urlencoded", "", "json", "text/x+json"] {
            assert_eq!(check_content_type(&headers(&[bad])).unwrap_err().status(), 415, "{bad}");
        }
        assert!(check_content_type(&headers(&["application/json", "application/json"])).is_err());
        assert!(check_content_type(&headers(&[])).is_ok());
    }
}
