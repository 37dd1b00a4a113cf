//! Runs the client against the mock application.

mod attributes;
mod groups;
mod listing;
mod responses;
mod users;

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use serde_json::Value;

use super::mock::{Application, Fault, Quirk};
use super::{Client, Dialect, Error, Field, MissingValue, Response, User};

const AMARA: &str = "amara@example.com";

/// The mock never waits, so one poll is enough.
fn run<T>(future: impl Future<Output = T> + Send) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => output,
        Poll::Pending => panic!("the mock has waited"),
    }
}

fn connect(dialect: Dialect, quirks: &[Quirk]) -> (Application, Client<Application>) {
    let application = Application::new(dialect);
    application.set_quirks(quirks);
    (application.clone(), Client::new(application, dialect))
}

/// Amara, with other or further values. An empty text clears one.
fn try_amara(dialect: Dialect, changes: &[(&str, &str)]) -> Result<User, MissingValue> {
    let usual = [
        ("userName", AMARA),
        ("emails", AMARA),
        ("name.givenName", "Amara"),
        ("name.familyName", "Okafor"),
        ("displayName", "Amara Okafor"),
    ];
    let mut values = BTreeMap::new();
    for (name, text) in usual.iter().chain(changes) {
        values.insert(Field::parse(name).unwrap(), Some((*text).to_owned()));
    }
    User::new(dialect, "conclave-1".to_owned(), values)
}

fn amara(changes: &[(&str, &str)]) -> User {
    try_amara(Dialect::Generic, changes).unwrap()
}

/// The methods of the requests since the last call.
fn methods(application: &Application) -> String {
    let methods: Vec<&str> =
        application.take_requests().iter().map(|request| request.method.as_str()).collect();
    methods.join(" ")
}

fn respond(status: u16, body: &Value) -> Fault {
    Fault::Respond(Response::new(status, body.to_string()))
}

fn names(names: &[&str]) -> BTreeSet<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

fn is_rejected<T>(result: &Result<T, Error>) -> bool {
    matches!(result, Err(Error::Rejected { .. }))
}

fn is_unavailable<T>(result: &Result<T, Error>) -> bool {
    matches!(result, Err(Error::Unavailable { .. }))
}
