//! Samples of hooks.

use super::samples::{at, label, sealed, session};
use super::variants_of;
use crate::hook::activity::{Activity, Call, Outcome, Report};
use crate::hook::values::{HookValues, SessionValues};
use crate::hook::{
    HeaderChange, Hook, HookCommand, HookName, HookSettings, NewHook, OnFailure, Point, State,
};
use crate::webhook::{Header, HeaderName, OldSecret, WebhookUrl};

pub(super) fn name() -> HookName {
    HookName::parse("billing").unwrap()
}

fn settings() -> HookSettings {
    HookSettings {
        point: Point::SignIn,
        url: WebhookUrl::parse("https://billing.example.com/").unwrap(),
        applications: Some([super::openid::client_id()].into()),
        timeout_ms: 300,
        on_failure: OnFailure::Allow,
        state: State::Paused,
        redirect_origins: [label()].into(),
    }
}

fn header() -> Header {
    Header { name: HeaderName::parse("X-Key").unwrap(), value: sealed() }
}

pub(crate) fn hook() -> Hook {
    Hook {
        name: name(),
        settings: settings(),
        header: Some(header()),
        secret: sealed(),
        old_secrets: vec![OldSecret { secret: sealed(), until: at() }],
        state_since: at(),
        created_at: at(),
        updated_at: at(),
    }
}

fn report() -> Report {
    let mut report = Report { is_failing: true, ..Report::default() };
    report.add(Call {
        at: at(),
        outcome: Outcome::Failed,
        duration_us: Some(300),
        application: Some("shop".to_owned()),
        error: Some("text".to_owned()),
    });
    report
}

pub(crate) fn activity() -> Activity {
    let Report { recent, tally, .. } = report();
    Activity { recent, hours: [(7, tally)].into(), failing_since: Some(at()) }
}

pub(super) fn values() -> SessionValues {
    SessionValues {
        by_hook: [(name(), HookValues { json: "{}".to_owned(), state_since: at() })].into(),
        expires_at: at(),
    }
}

pub(super) fn commands() -> Vec<HookCommand> {
    let new = NewHook { name: name(), settings: settings(), header: HeaderChange::Keep, secret: sealed() };
    vec![
        HookCommand::Set(Box::new(new)),
        HookCommand::Delete { hook: name() },
        HookCommand::ReplaceSecret { hook: name(), secret: sealed() },
        HookCommand::Test { hook: name() },
        HookCommand::StoreValues { session: session(), values: values() },
        HookCommand::Report(vec![(name(), report())]),
    ]
}

pub(super) fn enum_lines(text: &mut String) {
    variants_of("HookCommand", &commands(), text);
    variants_of(
        "HookHeaderChange",
        &[HeaderChange::Keep, HeaderChange::Remove, HeaderChange::Set(header())],
        text,
    );
    variants_of("HookPoint", &Point::ALL, text);
    variants_of("HookOnFailure", &OnFailure::ALL, text);
    variants_of("HookState", &State::ALL, text);
    variants_of("HookOutcome", &Outcome::ALL, text);
}
