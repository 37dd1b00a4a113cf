//! The fuzz target for the responses of hooks.

use std::collections::BTreeSet;

use conclave_cluster::fuzzing::{found, must};

use super::response::{MAX_VALUES_BYTES, Response, has_denial, parse};
use crate::domain::Label;
use crate::domain::hook::{HookSettings, OnFailure, Point, State};
use crate::domain::webhook::WebhookUrl;

const ORIGIN: &str = "https://portal.example";

/// The body of a response with status 200, at each point.
pub(crate) fn response(data: &[u8]) {
    for point in [Point::Registration, Point::SignIn, Point::Token] {
        match parse(&settings_at(point), 200, data) {
            Ok(Response::Deny(message)) => assert!(!message.contains(char::is_control), "{message:?}"),
            Ok(_) if has_denial(data) => found("a denial is ignored"),
            Ok(Response::Values(json)) => assert!(point == Point::Token && json.len() <= MAX_VALUES_BYTES),
            Ok(Response::Redirect(url)) => {
                let host =
                    url.parse::<hyper::Uri>().ok().and_then(|uri| uri.host().map(str::to_ascii_lowercase));
                assert!(point == Point::SignIn && host.is_none_or(|host| host == "portal.example"), "{url}");
            }
            Ok(Response::Continue) => found("status 200 continues"),
            Err(message) => {
                assert!(message.len() < 400 && !message.contains(char::is_control), "{message:?}");
            }
        }
    }
}

fn settings_at(point: Point) -> HookSettings {
    HookSettings {
        point,
        url: must(WebhookUrl::parse("https://hooks.example"), "a URL"),
        applications: None,
        timeout_ms: 1_000,
        on_failure: OnFailure::Deny,
        state: State::Enforced,
        redirect_origins: BTreeSet::from([must(Label::parse(ORIGIN), "an origin")]),
    }
}
