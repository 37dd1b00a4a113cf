//! Every event type has a class. The suite `siem` validates `shapes.golden` against the published schema.

use std::collections::BTreeMap;
use std::path::Path;

use conclave_cluster::state::{Limits, State};

use super::classes::{ACTIVITIES, is_match};
use super::*;
use crate::domain::{Actor, Origin, Principal, SessionId, UserId};
use crate::events;

const ACCOUNT: AccountId = AccountId::DEFAULT;

fn record(action: &str, target: &str) -> AuditRecord {
    AuditRecord {
        sequence: 1,
        at: Timestamp(1_000),
        revision: 1,
        by: Actor::System,
        origin: Origin { address: Some("203.0.113.7".to_owned()), agent: Some("curl".to_owned()) },
        action: action.to_owned(),
        target: target.to_owned(),
        success: true,
        detail: String::new(),
        count: 1,
        previous: [0; 32],
        hash: [1; 32],
    }
}

fn deliver(event: &Event) -> Value {
    let rows = State::empty(Limits::default()).view();
    let names = Names::of_reader(&rows, ACCOUNT, None).unwrap();
    json!(OcsfEvent::of_delivery(&names, ACCOUNT, event).unwrap())
}

fn convert(record: AuditRecord) -> Value {
    deliver(&Event { id: String::new(), log: LogName::Acts, content: Content::Record(Box::new(record)) })
}

/// `CONCLAVE_GOLDEN=write` writes the file anew. It has one event for each activity and set of attributes.
#[test]
fn every_event_type_has_a_validated_shape() {
    let mut all = vec![deliver(&Event::gap(ACCOUNT, LogName::Denials, 1, 3, Timestamp(1_000)))];
    all.push(convert(AuditRecord { detail: "passkey".to_owned(), ..record("session.open", "user/ID") }));
    for event in events::all() {
        let usual = convert(record(event.name, event.target));
        assert!(
            !events::is_decision(event.name) || usual["class_uid"] != 3004,
            "{} changes no entity",
            event.name
        );

        let bare = AuditRecord {
            by: Actor::Anonymous,
            origin: Origin::default(),
            success: false,
            ..record(event.name, "")
        };
        all.extend([usual, convert(bare)]);
    }

    let mut shapes = BTreeMap::new();
    for event in all {
        let attributes: Vec<String> = event.as_object().unwrap().keys().cloned().collect();
        shapes.entry((event["type_uid"].as_u64(), attributes)).or_insert_with(|| format!("{event}\n"));
    }

    let text: String = shapes.into_values().collect();
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("ocsf/shapes.golden");
    if std::env::var_os("CONCLAVE_GOLDEN").is_some() {
        std::fs::write(&file, &text).unwrap();
    }
    assert!(
        std::fs::read_to_string(file).is_ok_and(|stored| stored == text),
        "run with CONCLAVE_GOLDEN=write"
    );
}

#[test]
fn every_pattern_has_events_and_is_in_the_reference() {
    let reference = include_str!("../../../docs/reference/ocsf.md");

    for &(_, id, name, patterns) in ACTIVITIES {
        for pattern in patterns.split(' ') {
            let is_row = |line: &str| {
                line.contains(&format!("{name} ({id})")) && line.contains(&format!("`{pattern}`"))
            };
            assert!(events::all().any(|event| is_match(pattern, event.name)), "{pattern}");
            assert!(reference.lines().any(is_row), "{pattern}");
        }
    }
}

#[test]
fn the_class_follows_from_the_event_type_and_the_target() {
    for (action, target, type_uid) in [
        ("binding.create", "group/g role/editor on user/42", 300_601),
        ("binding.create", "user/u role/editor on group/42", 300_501),
        ("session.refuse", "login/00", 300_201),
        ("user.disable", "user/u", 300_105),
        ("user.lock", "user/u", 300_109),
        ("factor.add", "user/u factor/f", 300_199),
        ("factor.confirm", "user/u factor/f", 300_110),
        ("client.delete", "client/wiki", 300_404),
        ("of-a-newer.release", "", 300_499),
    ] {
        assert_eq!(convert(record(action, target))["type_uid"], type_uid, "{action} {target}");
    }
}

#[test]
fn a_passkey_needs_no_confirmation() {
    let detail = crate::domain::audit::ACTIVE_FACTOR.to_owned();
    let event = convert(AuditRecord { detail, ..record("factor.add", "user/u factor/f") });
    assert_eq!(event["type_uid"], 300_110);
}

#[test]
fn a_sign_in_says_whether_it_had_mfa() {
    for (detail, expected) in [
        ("password", json!(false)),
        ("code from a mail", json!(false)),
        ("remembered device", json!(false)),
        ("authenticator app", json!(true)),
        ("code from a mail and second factor", json!(true)),
        ("passkey", json!(true)),
        ("identity provider okta and SMS code", json!(true)),
        ("identity provider okta and remembered device", json!(false)),
        ("identity provider okta", Value::Null),
        ("", Value::Null),
    ] {
        let event = convert(AuditRecord { detail: detail.to_owned(), ..record("session.open", "user/u") });
        assert_eq!(event["is_mfa"], expected, "{detail}");
    }
}

#[test]
fn a_password_that_somebody_else_sets_is_reset() {
    let user = |number| Principal::User(UserId::new(uuid::Uuid::from_u128(number)));
    let by = |number| Actor::SignedIn { principal: user(number), session: SessionId::new(uuid::Uuid::nil()) };

    for (by, detail, type_uid) in [
        (by(1), "", 300_103),
        (by(2), "", 300_104),
        (Actor::System, "", 300_104),
        (Actor::Anonymous, "password-reset.complete", 300_104),
        (by(2), "import", 300_103),
        (Actor::System, "ldap", 300_103),
    ] {
        let set = AuditRecord {
            by,
            detail: detail.to_owned(),
            ..record("user.set-password", &user(1).to_string())
        };
        assert_eq!(convert(set.clone())["type_uid"], type_uid, "{set:?}");
    }
}

#[test]
fn replacing_roles_with_fewer_revokes_privileges() {
    for (detail, type_uid, privileges) in
        [("-admin", 300_502, "admin"), ("+editor -admin", 300_501, "editor")]
    {
        let event =
            convert(AuditRecord { detail: detail.to_owned(), ..record("role.set", "role/editor to user/u") });
        assert_eq!(event["type_uid"], type_uid, "{detail}");
        assert_eq!(event["privileges"], json!([privileges]), "{detail}");
    }
}

#[test]
fn a_restore_has_a_high_severity() {
    for action in ["account.restore", "cluster.restore", "cluster.recover"] {
        assert_eq!(convert(record(action, ""))["severity"], "High", "{action}");
    }
}

#[test]
fn a_finding_has_the_address_and_the_figures() {
    let detail = "users: 10; attempts: 12".to_owned();
    let event = convert(AuditRecord { detail, ..record("alert.password_spraying", "address/203.0.113.7") });

    assert_eq!(event["class_uid"], 2004);
    assert_eq!(event["evidences"][0]["src_endpoint"]["ip"], "203.0.113.7");
    assert_eq!(event["evidences"][0]["data"]["users"], 10);
}

#[test]
fn a_redirect_uri_names_no_user() {
    let event = convert(record("client.refuse-redirect", "client/wiki https://a.example/,user/u"));
    assert_eq!(event["user"]["uid"], "unknown");
}

#[test]
fn the_result_of_a_policy_has_its_name_and_the_address_that_counted() {
    let detail = "policy office: denies, address 198.51.100.7";

    for (action, success, type_uid, status_id) in [
        ("client.refuse-access", false, 300_201, 2),
        ("access-policy.deny", false, 600_399, 2),
        ("access-policy.report", true, 300_299, 99),
    ] {
        let event =
            convert(AuditRecord { success, detail: detail.to_owned(), ..record(action, "client/wiki") });
        assert_eq!(event["type_uid"], type_uid, "{action}");
        assert_eq!(event["status_id"], status_id, "{action}");
        assert_eq!(event["status_detail"], detail, "{action}");
        assert_eq!(event["unmapped"]["policy"], "office", "{action}");
        assert_eq!(event["src_endpoint"]["ip"], "198.51.100.7", "{action}");
    }

    let quoted =
        convert(AuditRecord { detail: detail.to_owned(), ..record("client.refuse-saml", "client/wiki") });
    assert_eq!(quoted["src_endpoint"]["ip"], "203.0.113.7");
}

#[test]
fn a_wrong_password_in_a_bind_has_the_address_of_its_alert() {
    let origin = crate::domain::ldap::bind::origin("192.0.2.1");
    let event = convert(AuditRecord { origin, ..record("session.refuse", "login/00") });
    assert_eq!(event["src_endpoint"]["ip"], "192.0.2.1");
}
