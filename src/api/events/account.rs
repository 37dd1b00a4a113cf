//! The events of an account and its settings.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "Account", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("access-policy.create", "Access policy created", "policy")
        .target("access-policy/office-only")
        .changes()
        .done("{actor} created the access policy {name}"),
    Event::new("access-policy.delete", "Access policy deleted", "policy")
        .target("access-policy/office-only")
        .changes()
        .done("{actor} deleted the access policy {name}"),
    Event::new("access-policy.suspend", "Access policies suspended", "policy")
        .done("{actor} set the access policies for administration to report-only"),
    Event::new("access-policy.update", "Access policy changed", "policy")
        .target("access-policy/office-only")
        .changes()
        .done("{actor} changed the access policy {name}: {changes} | {actor} changed the access policy {name}"),
    Event::new("access-review.cancel", "Access review canceled", "check")
        .target("access-review/3")
        .done("{actor} canceled access review {number}"),
    Event::new("access-review.close", "Access review closed", "check")
        .target("access-review/3")
        .done("{actor} closed access review {number}, and recorded the SHA-256 of its evidence"),
    Event::new("access-review.create", "Access review started", "check")
        .target("access-review/3")
        .changes()
        .done("{actor} started access review {number}"),
    Event::new("access-review.decide", "Items of an access review decided", "check")
        .target("access-review/3")
        .done("{actor} decided items of access review {number}"),
    Event::new("access-review.end", "Access review ended early", "check")
        .target("access-review/3")
        .done("{actor} ended access review {number} early"),
    Event::new("access-review.export", "Access review exported", "check")
        .target("access-review/3")
        .done("{actor} exported access review {number}"),
    Event::new("access.export", "Access report exported", "building")
        .target("client/ID")
        .done("{actor} exported the users of {the client} | {actor} exported the users of {the group} | \
               {actor} exported the users of {the role} | {actor} exported the {report} of {user} | \
               {actor} exported the access of {user} | {actor} exported the list of {list} | \
               {actor} exported the list of administrators"),
    Event::new("account.abandon-restore", "Restore canceled", "building")
        .target("restore/ID")
        .done("{actor} canceled the restore of the account"),
    Event::new("account.begin-restore", "Restore started", "building")
        .target("restore/ID")
        .done("{actor} started to restore the account"),
    Event::new("account.clear-up", "Expired data removed", "building")
        .done("{actor} removed expired data"),
    Event::new("account.create", "Account created", "building")
        .target("user/ID")
        .done("{actor} created the account"),
    Event::new("account.export", "Account exported", "building")
        .target("csv with passwords")
        .done("{actor} exported the account as {target}"),
    Event::new("account.reopen", "Account reopened", "building")
        .done("{actor} reopened the account"),
    Event::new("account.restore", "Account restored from a backup", "building")
        .target("backup/ID")
        .done("{actor} restored the account from a backup"),
    Event::new("account.restore-rows", "Part of a backup restored", "building")
        .target("restore/ID")
        .done("{actor} uploaded a part of a backup"),
    Event::new("account.resume", "Account resumed", "building")
        .done("{actor} resumed the account"),
    Event::new("account.suspend", "Account suspended", "building")
        .done("{actor} suspended the account"),
    Event::new("account.update", "Slug or main account changed", "building")
        .target("slug fernway")
        .done("{actor} changed the account: {target} | {actor} changed the account")
        .changes(),
    Event::new("audit.continue", "More changes", "log")
        .target("client/ID")
        .done("{actor} made more changes than fit into the record before")
        .changes(),
    Event::new("audit.lose", "Events dropped by an overloaded node", "log")
        .failed("An overloaded node dropped events"),
    Event::new("network.create", "Network created", "globe")
        .target("network/office")
        .changes()
        .done("{actor} created the network {name}"),
    Event::new("network.delete", "Network deleted", "globe")
        .target("network/office")
        .changes()
        .done("{actor} deleted the network {name}"),
    Event::new("network.update", "Network changed", "globe")
        .target("network/office")
        .changes()
        .done("{actor} changed the network {name}: {changes} | {actor} changed the network {name}"),
    Event::new("theme.create", "Theme created", "drop")
        .target("theme/shop")
        .changes()
        .done("{actor} created the theme {name}"),
    Event::new("theme.delete", "Theme deleted", "drop")
        .target("theme/shop")
        .changes()
        .done("{actor} deleted the theme {name}"),
    Event::new("theme.update", "Theme changed", "drop")
        .target("theme/shop")
        .changes()
        .done("{actor} changed the theme {name}: {changes} | {actor} changed the theme {name}"),
    Event::new("openid-key.add", "OIDC signing keys created", "key")
        .done("{actor} created the OIDC signing keys"),
    Event::new("openid-key.reseal", "OIDC signing key re-encrypted", "key")
        .target("openid-key/ID")
        .done("{actor} re-encrypted an OIDC signing key"),
    Event::new("openid-key.rotate", "OIDC signing keys rotated", "key")
        .done("{actor} rotated the OIDC signing keys"),
    Event::new("openid-settings.update", "OIDC settings or branding changed", "settings")
        .done("{actor} changed the {topic} | {actor} changed the OIDC settings: {changes} | {actor} changed the OIDC settings")
        .changes(),
    Event::new("retention.announce", "Shorter audit retention requested", "alert")
        .target("settings")
        .done("{actor} requested a shorter retention of the audit log"),
    Event::new("retention.confirm", "Shorter audit retention confirmed", "alert")
        .target("settings")
        .done("{actor} confirmed the shorter retention of the audit log"),
    Event::new("settings.update", "Settings changed", "settings")
        .target("settings")
        .done("{actor} changed the {topic} | {actor} changed the settings: {changes} | {actor} changed the settings")
        .changes(),
    Event::new("signing-key.reseal", "Signing key re-encrypted", "key")
        .target("signing-key/ID")
        .done("{actor} re-encrypted a signing key"),
    Event::new("signing-key.rotate", "Signing key rotated", "key")
        .target("signing-key/ID")
        .done("{actor} rotated the signing key"),
];
