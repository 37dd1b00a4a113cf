//! Who knows which secret. The model learns from what people do and receive, and forgets nothing.

use std::collections::BTreeSet;

use super::company::Idp;
use crate::mail::ItemId;
use crate::mail::link::Purpose;
use crate::{
    AppPasswordId, DeviceId, Email, FactorId, PasswordHash, Permission, SessionId, Timestamp, UserId,
};

/// The number of employees.
pub(super) const SEATS: usize = 2;

/// Somebody who tries to act as an employee's user. Each has mailboxes, and an account at each provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Person {
    Owner,
    /// May manage users and groups, and steals nothing.
    Desk,
    Intruder,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Secret {
    Password(PasswordHash),
    Factor(FactorId),
    Session(SessionId),
    /// Of forward auth, with its session.
    Cookie(SessionId),
    Link(Purpose, ItemId),
    Device(DeviceId),
    AppPassword(AppPasswordId),
}

/// The second factor behind a session or an app password.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mfa {
    None,
    Own(Timestamp),
    Provider(Idp, Timestamp),
}

/// A secret that somebody has.
#[derive(Clone, Debug)]
pub(super) struct Held {
    pub(super) person: Person,
    pub(super) user: UserId,
    pub(super) secret: Secret,
    pub(super) mfa: Mfa,
    pub(super) since: Timestamp,
    pub(super) was_rejected: bool,
}

/// An employee's user.
#[derive(Clone, Debug)]
pub(super) struct Seat {
    pub(super) user: UserId,
    /// Whether the user was recovered, and the intruder has stolen nothing since.
    pub(super) is_recovered: bool,
    /// The permissions that an exception excuses, whoever else can sign in as the user.
    pub(super) excused: BTreeSet<Permission>,
    pub(super) password_version: u64,
}

impl Person {
    /// The person's name at providers.
    pub(super) fn name(self, seat: usize) -> String {
        format!("{self:?}{seat}").to_lowercase()
    }

    pub(super) fn mailbox(self, seat: usize) -> Email {
        Email::parse(&format!("{}@corp", self.name(seat))).unwrap()
    }

    /// A mailbox of the person that is not `current`.
    pub(super) fn other_mailbox(self, seat: usize, current: Option<&Email>) -> Email {
        let first = self.mailbox(seat);
        if current == Some(&first) {
            Email::parse(&format!("{}.home@corp", self.name(seat))).unwrap()
        } else {
            first
        }
    }

    pub(super) fn who_reads(email: &Email) -> Self {
        let reads = |person: &Self| (0..SEATS).any(|seat| email.as_str().starts_with(&person.name(seat)));
        [Self::Desk, Self::Intruder].into_iter().find(reads).unwrap_or(Self::Owner)
    }
}

impl Secret {
    pub(super) const fn kind(&self) -> &'static str {
        match self {
            Self::Password(_) => "password",
            Self::Factor(_) => "factor",
            Self::Session(_) => "session",
            Self::Cookie(_) => "cookie",
            Self::Link(..) => "link",
            Self::Device(_) => "device",
            Self::AppPassword(_) => "app password",
        }
    }
}

impl Seat {
    pub(super) const fn new(user: UserId) -> Self {
        Self { user, is_recovered: false, excused: BTreeSet::new(), password_version: 1 }
    }
}
