//! The events of accounts that a client key owns.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Accounts of a client key", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("account-key.issue-recovery", "Recovery key issued", "key")
        .done("{actor} issued a recovery key"),
    Event::new("account-key.recover", "Account key recovered", "key")
        .done("{actor} recovered the account key")
        .failed("{actor} failed to recover an account key"),
    Event::new("account-key.rotate", "Account key rotated", "key")
        .done("The account key was rotated"),
    Event::new("user-key.create", "Key created", "key")
        .target("subject/amara/KEY")
        .done("{actor} created a key for {user}"),
    Event::new("user-key.revoke", "Key revoked", "key")
        .target("subject/amara/KEY")
        .done("{actor} revoked a key of {user}"),
    Event::new("user-key.shorten", "Key lifetime shortened", "key")
        .target("subject/amara/KEY")
        .done("{actor} shortened the lifetime of a key of {user}"),
];
