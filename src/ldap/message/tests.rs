use std::fmt::Debug;

use super::*;
use crate::{Filter, Page, message_length, oid};

fn encoded<T: Operation>(message: &Message<T>) -> Vec<u8> {
    let mut bytes = Vec::new();
    message.encode(&mut bytes);
    bytes
}

/// Also checks that no part of the message passes for a whole one.
fn survives<T: Operation + PartialEq + Debug>(message: Message<T>) {
    let bytes = encoded(&message);
    assert_eq!(message_length(&[&bytes[..], b"\x30"].concat(), 1 << 20), Ok(Some(bytes.len())));
    for end in 0..bytes.len() {
        assert_eq!(message_length(&bytes[..end], 1 << 20), Ok(None));
        assert!(Message::<T>::decode(&bytes[..end]).is_err());
    }
    assert_eq!(Message::decode(&bytes), Ok(message));
}

#[test]
fn a_bind_has_the_bytes_of_the_standard() {
    let bind = Message::new(128, Request::simple_bind("cn=a", b"hunter2"));
    assert_eq!(encoded(&bind), b"\x30\x18\x02\x02\x00\x80\x60\x12\x02\x01\x03\x04\x04cn=a\x80\x07hunter2");
    assert!(format!("{bind:?}").contains("Simple(<secret>)"));
}

#[test]
fn requests_survive() {
    let search = Search::new("dc=x", Scope::Subtree, Filter::equal("objectGUID", [0, 0xff]), &["cn", "+"]);
    let compare = Compare { dn: "cn=a".into(), attribute: "cn".into(), value: b"a"[..].into() };
    let page = Page { size: 500, cookie: vec![7; 300] };
    let requests = [
        Request::Bind(Bind {
            version: 3,
            dn: String::new(),
            credentials: Credentials::Sasl("GSSAPI".into()),
        }),
        Request::Unbind,
        Request::Search(search),
        Request::Compare(compare),
        Request::Abandon(0x7fff_ffff),
        Request::start_tls(),
    ];
    for request in requests.into_iter().chain(Write::ALL.map(Request::Write)) {
        let message = Message::new(1, request).with(page.to_control());
        assert_eq!(Page::find(&message.controls), Ok(Some(page.clone())));
        survives(message);
    }
}

#[test]
fn a_modify_has_the_bytes_of_the_standard_and_hides_its_values() {
    let values = vec![b"pw"[..].into()];
    let change = Modification { operation: Modification::DELETE, attribute: "a".into(), values };
    let modify = Message::new(1, Request::Modify(Modify { dn: "cn=a".into(), changes: vec![change] }));

    let expected = b"\x30\x1d\x02\x01\x01\x66\x18\x04\x04cn=a\x30\x10\x30\x0e\x0a\x01\x01\x30\x09\x04\x01a\x31\x04\x04\x02pw";
    assert_eq!(encoded(&modify), expected);
    assert!(format!("{modify:?}").contains("[<secret>]"));
    survives(modify);
}

#[test]
fn responses_survive() {
    let result = || LdapResult::new(ResultCode::BUSY, "Try again.");
    let values = [0, 127, 128, 255, 256, 70_000].map(|length| vec![0xff; length]).to_vec();
    let entry = Entry { dn: "cn=a".into(), attributes: vec![Attribute { name: "jpegPhoto".into(), values }] };
    let responses = [
        Response::Bind(result()),
        Response::Entry(entry),
        Response::Reference(vec!["ldap://other/dc=x".into()]),
        Response::SearchDone(result()),
        Response::Compare(result()),
        Response::Extended {
            result: result(),
            oid: Some(oid::WHO_AM_I.into()),
            value: Some(b"dn:".to_vec()),
        },
    ];
    for response in responses.into_iter().chain(Write::ALL.map(|write| Response::Write(write, result()))) {
        survives(Message::new(0, response));
    }
}

#[test]
fn a_streamed_entry_is_an_entry() {
    let mut bytes = Vec::new();
    EntryWriter::message(&mut bytes, 9, "cn=a", |entry| {
        entry.attribute("cn");
        entry.value(b"a");
        entry.attribute("member");
    });
    let Ok(Message { id: 9, operation: Response::Entry(entry), .. }) = Message::decode(&bytes) else {
        panic!()
    };
    assert_eq!((entry.text("CN"), entry.values("member").len(), entry.attributes.len()), (Some("a"), 0, 2));
}

#[test]
fn long_lengths_and_a_final_zero_are_read() {
    let bytes = b"\x30\x84\0\0\0\x19\x02\x01\x01\x61\x84\0\0\0\x10\x0a\x01\x31\x04\0\x04\x09data 52e\0";
    let expected = LdapResult::new(ResultCode::INVALID_CREDENTIALS, "data 52e");
    assert_eq!(expected.code.to_string(), "invalidCredentials (49)");
    assert_eq!(Message::decode(bytes), Ok(Message::new(1, Response::Bind(expected))));
}

#[test]
fn the_header_suffices_to_reject() {
    assert_eq!(message_length(b"\x30\x83\x01\0\0", 65_536), Err(DecodeError::TooLong(65_536)));
    assert_eq!(message_length(b"\x30\x88\xff\xff\xff\xff\xff\xff\xff\xff", 9), Err(DecodeError::TooLong(9)));
    for start in [&b"GET /"[..], b"\x16\x03\x01", b"\x30\x80", b"\x30\xff"] {
        assert_eq!(message_length(start, 65_536), Err(DecodeError::Malformed));
    }
}
