//! Targets of fuzzing: each parser as a function over bytes that must not panic, and whose result must survive being written and
//! read again. Only for tests and with the feature `fuzzing`. The seeds are in `tests/fuzz/seeds`.

use std::fmt::Debug;

use crate::{Dn, Filter, Message, Operation, Page, Request, Response, Scope, Search, message_length};

/// A target and its name.
pub type Target = (&'static str, fn(&[u8]));

pub const TARGETS: [Target; 4] = [
    ("ldap_request", message::<Request>),
    ("ldap_response", message::<Response>),
    ("ldap_filter", filter),
    ("ldap_dn", dn),
];

fn message<T: Operation + PartialEq + Debug>(data: &[u8]) {
    let length = message_length(data, usize::MAX);
    assert!(crate::estimate_decoded_bytes(data) <= 33 * data.len(), "an element has at least two bytes");
    let Ok(message) = Message::<T>::decode(data) else { return };
    assert_eq!(length, Ok(Some(data.len())));
    drop(Page::find(&message.controls));
    survives(message);
}

fn survives<T: Operation + PartialEq + Debug>(message: Message<T>) {
    let mut bytes = Vec::new();
    message.encode(&mut bytes);
    assert_eq!(Message::decode(&bytes), Ok(message));
}

fn filter(data: &[u8]) {
    let Ok(filter) = String::from_utf8_lossy(data).parse::<Filter>() else { return };
    assert_eq!(filter.to_string().parse().as_ref(), Ok(&filter));
    survives(Message::new(1, Request::Search(Search::new("", Scope::Base, filter, &[]))));
}

fn dn(data: &[u8]) {
    let Ok(dn) = String::from_utf8_lossy(data).parse::<Dn>() else { return };
    assert_eq!(dn.to_string().parse().as_ref(), Ok(&dn));
    assert_eq!(dn.normalized().parse(), Ok(dn));
}
