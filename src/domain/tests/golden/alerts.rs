//! Samples of alerts.

use super::samples::{at, user};
use super::variants_of;
use crate::alert::attempt::LoginMark;
use crate::alert::spraying::{AttemptOutcome, NetworkTally, TriedLogin};
use crate::alert::state::{AlertRow, AlertState};
use crate::alert::{Alert, AlertCommand, AlertKind, AlertSettings, AlertSubject};

pub(super) const DISMISS: AlertCommand = AlertCommand::Dismiss { id: 300 };
pub(super) const SETTINGS: AlertSettings =
    AlertSettings { spraying_users: 2, user_failures: 3, sends_email: true };

pub(super) fn row() -> AlertRow {
    AlertRow { expires_at: at(), state: AlertState::NextSlot(300) }
}

pub(super) fn enum_lines(text: &mut String) {
    let mark = LoginMark([1, 2, 3, 4]);
    let alert = Alert {
        id: 300,
        subject: AlertSubject::User(user()),
        address: "address".to_owned(),
        logins: [mark].into(),
        attempts: 2,
        first_at: crate::Timestamp(3),
        raised_at: crate::Timestamp(4),
        last_at: at(),
        is_dismissed: true,
    };
    let logins = vec![TriedLogin { mark, outcome: AttemptOutcome::Limited, since: at(), attempts: 3 }];
    let states = [
        AlertState::Alert(alert),
        AlertState::Times(vec![at()]),
        AlertState::Network(NetworkTally { slot: 300, expires_at: at(), logins }),
        AlertState::Slot("network".to_owned()),
        AlertState::NextSlot(300),
        AlertState::Block,
    ];
    let subjects = [
        AlertSubject::Network("network".to_owned()),
        AlertSubject::User(user()),
        AlertSubject::Many(AlertKind::RepeatedFailures),
    ];

    let address = [203, 0, 113, 7].into();
    variants_of(
        "AlertCommand",
        &[DISMISS, AlertCommand::Block { address }, AlertCommand::Unblock { address }],
        text,
    );
    variants_of("AlertKind", &AlertKind::ALL, text);
    variants_of("AlertSubject", &subjects, text);
    variants_of("AlertState", &states, text);
    variants_of(
        "AttemptOutcome",
        &[AttemptOutcome::Failed, AttemptOutcome::Succeeded, AttemptOutcome::Limited],
        text,
    );
}
