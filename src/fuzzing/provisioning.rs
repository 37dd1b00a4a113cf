//! The responses of applications to the SCIM client.
//!
//! The byte 0x1e separates the responses of one input. Each may begin with its status, which is 200 otherwise.

use std::collections::{BTreeSet, VecDeque};
use std::future::ready;

use conclave_scim::outbound::{
    Bookmark, Client, Dialect, Document, Error, Field, NoResponse, Request, Response, Transport, UserCursor,
};
use futures_util::FutureExt;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::{must, utf8};

/// Also reads the input as a bookmark, and as the name of an attribute.
pub(super) fn response(data: &[u8]) {
    check_members(data);
    for dialect in [Dialect::Generic, Dialect::Aws] {
        check_listing(data, dialect);
        drop(connect(data, dialect).find_users_by_email("m@example.com").now_or_never());
        drop(connect(data, dialect).deactivate_user("7").now_or_never());
        drop(connect(data, dialect).remove_members("g", &["7".to_owned()]).now_or_never());
    }

    if let Some(Ok(field)) = utf8(data).map(Field::parse) {
        assert_eq!(Field::parse(&field.name()).as_ref(), Ok(&field));
    }
}

/// The streaming parser finds each member that `serde_json` finds. A missed one would keep its access.
fn check_members(data: &[u8]) {
    let result = connect(data, Dialect::Generic).list_members("g").now_or_never();
    let Some(Ok(members)) = result else { return };
    // `Value` gives keys with this prefix a meaning of its own.
    let text = utf8(data).filter(|text| !text.contains("$serde_json")).unwrap_or_default();
    let Ok(group) = serde_json::from_str::<Value>(text) else { return };
    let Some(listed) = find_only(&group, "members").and_then(Value::as_array) else { return };

    assert!(members.len() <= listed.len(), "more members than entries");
    for id in listed.iter().filter_map(|member| find_only(member, "value")?.as_str()) {
        assert!(members.contains(id), "the member {id} is lost");
    }
}

/// The value of an attribute that the object has in exactly one spelling.
fn find_only<'v>(object: &'v Value, name: &str) -> Option<&'v Value> {
    let mut entries = object.as_object()?.iter().filter(|(key, _)| key.eq_ignore_ascii_case(name));
    let (_, value) = entries.next()?;
    entries.next().is_none().then_some(value)
}

fn check_listing(data: &[u8], dialect: Dialect) {
    let last = data.rsplit(|byte| *byte == SEPARATOR).next().unwrap_or_default();
    let mut cursor = UserCursor::resume(serde_json::from_slice::<Bookmark>(last).unwrap_or_default());
    let count_before = cursor.count();
    let mut client = connect(data, dialect);

    let mut ids: BTreeSet<String> = BTreeSet::new();
    while !cursor.is_finished() {
        let Some(Ok(users)) = client.list_users(&mut cursor, 2).now_or_never() else { break };
        for user in users {
            assert!(ids.insert(user.id), "a user is listed twice");
        }
    }
    assert_eq!(cursor.count(), count_before + ids.len());
}

fn connect(data: &[u8], dialect: Dialect) -> Client<Script> {
    let responses = data.split(|byte| *byte == SEPARATOR).take(MAX_RESPONSES).map(read_response);
    Client::new(Script(responses.collect()), dialect)
}

fn read_response(part: &[u8]) -> Response {
    let (start, body) = part.split_at(part.len().min(3));
    match utf8(start).and_then(|digits| digits.parse::<u16>().ok()) {
        Some(status) => Response::new(status, body),
        None => Response::new(200, part),
    }
}

/// An application that sends these responses, whatever the requests are.
struct Script(VecDeque<Response>);

impl Transport for Script {
    fn send(&mut self, request: Request) -> impl Future<Output = Result<Response, NoResponse>> + Send {
        assert!(request.path.bytes().all(|byte| byte.is_ascii_graphic()), "not encoded: {}", request.path);
        if let Some(body) = request.encode_body() {
            must(serde_json::from_str::<IgnoredAny>(&body), "a request is JSON");
        }
        ready(self.0.pop_front().ok_or_else(|| NoResponse("closed".to_owned())))
    }

    fn parse(&mut self, body: Vec<u8>) -> impl Future<Output = Result<Document, Error>> + Send {
        ready(Document::parse(body, Box::new(|_: usize| Ok(()))))
    }

    fn redact(&self, text: &str) -> String {
        text.to_owned()
    }
}

const SEPARATOR: u8 = 0x1e;
const MAX_RESPONSES: usize = 16;
