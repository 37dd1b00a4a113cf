//! The events of service accounts and directories.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Service accounts and directories", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("api-key.create", "API key created", "key")
        .target("service-account/ID/KEY")
        .done("{actor} created an API key for {the user}"),
    Event::new("api-key.revoke", "API key revoked", "key")
        .target("service-account/ID/KEY")
        .done("{actor} revoked an API key of {the user}"),
    Event::new("directory.assign", "User or group assigned to a directory", "tree")
        .target("user/ID directory/ID")
        .done("{actor} assigned {user} to {the directory} | {actor} assigned {the group} to {the directory}"),
    Event::new("directory.create", "Directory created", "tree")
        .target("directory/ID")
        .done("{actor} created {the directory}")
        .changes(),
    Event::new("directory.delete", "Directory deleted", "tree")
        .target("directory/ID")
        .done("{actor} deleted {the directory}")
        .changes(),
    Event::new("directory.release", "User or group released from a directory", "tree")
        .target("user/ID")
        .done("{actor} released {user} from their directory | {actor} released {the group} from its directory"),
    Event::new("directory.update", "Directory changed", "tree")
        .target("directory/ID")
        .done("{actor} changed {the directory}: {changes} | {actor} changed {the directory}")
        .changes(),
    Event::new("service-account.create", "Service account created", "bot")
        .target("service-account/ID")
        .done("{actor} created {the user}")
        .changes(),
    Event::new("service-account.delete", "Service account deleted", "bot")
        .target("service-account/ID")
        .done("{actor} deleted {the user}")
        .changes(),
    Event::new("service-account.disable", "Service account disabled", "bot")
        .target("service-account/ID")
        .done("{actor} disabled {the user}"),
    Event::new("service-account.enable", "Service account enabled", "bot")
        .target("service-account/ID")
        .done("{actor} enabled {the user}"),
    Event::new("service-account.revoke-credentials", "Service account credentials revoked after a promotion", "lock")
        .target("service-account/ID")
        .done("Credentials of {the user} were revoked: whoever set them could not grant its new rights"),
    Event::new("service-account.update", "Service account changed", "bot")
        .target("service-account/ID")
        .done("{actor} changed {the user}: {changes} | {actor} changed {the user}")
        .changes(),
];
