//! A part of a user that the file lacks is not an empty one.

use super::read_all;
use crate::{Item, Unstated};

/// The parts that the files do not state for their first user.
fn unstated(files: &[&str]) -> String {
    let Unstated { first_name, last_name, status, attributes, groups, roles } =
        read_all(files).users()[0].unstated;
    let parts = [
        ("first", first_name),
        ("last", last_name),
        ("status", status),
        ("attributes", attributes),
        ("groups", groups),
        ("roles", roles),
    ];
    parts
        .into_iter()
        .filter_map(|(part, is_unstated)| is_unstated.then_some(part))
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn json_states_what_it_has_a_member_for() {
    let django =
        |fields: &str| format!(r#"[{{"model":"auth.user","pk":1,"fields":{{"username":"ann"{fields}}}}}]"#);
    let keycloak = |members: &str| format!(r#"{{"realm":"shop","users":[{{"username":"ann"{members}}}]}}"#);
    let auth0 = |members: &str| format!(r#"{{"user_id":"auth0|1","email":"ann@example.com"{members}}}"#);
    let firebase =
        |members: &str| format!(r#"{{"users":[{{"localId":"1","email":"ann@example.com"{members}}}]}}"#);

    for (file, expected) in [
        (auth0(""), "first last status attributes groups roles"),
        (auth0(r#","given_name":"","family_name":null,"blocked":false,"app_metadata":{}"#), "groups roles"),
        (auth0(r#","name":"Ann Berg","blocked":true,"app_metadata":"{broken""#), "attributes groups roles"),
        (firebase(""), "first last status attributes"),
        (firebase(r#","displayName":"","disabled":false,"customAttributes":"{}""#), ""),
        (django(""), "first last status groups"),
        (django(r#","first_name":"","last_name":"","is_active":true,"groups":[]"#), ""),
        (django(r#","first_name":"","last_name":"","is_active":true,"groups":[7]"#), "groups"),
        (keycloak(""), "first last status attributes groups roles"),
        (keycloak(r#","enabled":true,"groups":[],"realmRoles":[]"#), "first last attributes"),
        (keycloak(r#","enabled":true,"groups":[],"credentials":[],"notBefore":0"#), ""),
        (r#"{"Users":[{"Username":"ann","Attributes":[]}]}"#.to_owned(), "first last status groups roles"),
    ] {
        assert_eq!(unstated(&[&file]), expected, "{file}");
    }
}

#[test]
fn passwd_alone_states_neither_locks_nor_groups() {
    let passwd = "ann:x:1000:1000:Ann Berg:/home/ann:/bin/sh\n";
    assert_eq!(unstated(&[passwd]), "status groups");
    assert_eq!(unstated(&[passwd, "ann:*:20000:0:99999:7:::\n", "staff:x:50:\n"]), "");
    assert_eq!(unstated(&[passwd, "ann:*:20000:0:99999:7:::\n", "staff:x:50:\nops:x\n"]), "groups");
}

#[test]
fn ldif_states_memberships_only_with_its_groups() {
    let ann = "dn: uid=ann,dc=example\nobjectClass: inetOrgPerson\nuid: ann\n";
    let staff = "dn: cn=staff,dc=example\nobjectClass: groupOfNames\ncn: staff\n";
    let complete = format!("{ann}givenName: Ann\nsn: Berg\ncreateTimestamp: 20260101000000Z\n");

    assert_eq!(unstated(&[ann]), "first last status groups");
    assert_eq!(unstated(&[&complete, staff]), "groups");

    let staff = format!("{staff}member: uid=bob,dc=example\n");
    assert_eq!(unstated(&[&complete, &staff]), "");
    assert_eq!(unstated(&[&format!("{complete}memberOf: cn=missing,dc=example\n"), &staff]), "groups");
}

#[test]
fn a_table_states_what_it_has_a_column_for() {
    for (file, expected) in [
        ("email\na@x.io\n", "first last status attributes groups roles"),
        ("email,name,disabled,groups,roles\na@x.io,,,,\n", "attributes"),
        ("email,last name,status,deleted\na@x.io,,,no\n", "first status attributes groups roles"),
        ("email,name,status\na@x.io,,frozen\n", "attributes groups roles"),
        ("email,name,enabled,accountExpires\na@x.io,,,0\n", "status attributes groups roles"),
        ("email,name,disabled\na@x.io,,N/A\n", "status attributes groups roles"),
        ("email,name,active\na@x.io,,\n", "status attributes groups roles"),
        ("email,raw_user_meta_data,raw_app_meta_data\na@x.io,{},{}\n", "status groups roles"),
        ("email,raw_user_meta_data,raw_app_meta_data\na@x.io,{},{broken\n", "status attributes groups roles"),
    ] {
        assert_eq!(unstated(&[file]), expected, "{file}");
    }
}

#[test]
fn a_skipped_user_is_still_a_leaver() {
    let has_leaver = |file: &str| {
        let items = read_all(&[file]).items;
        items
            .iter()
            .any(|item| matches!(item, Item::Skipped(user) if user.is_disabled && !user.unstated.status))
    };

    assert!(has_leaver("email,status,email_verified\na@x.io,Left company,pending\n"));
    assert!(has_leaver(
        r#"{"user_id":"auth0|1","email":"a@x.io","blocked":true,"email_verified":"pending"}"#
    ));
    assert!(has_leaver(
        r#"{"users":[{"localId":"1","email":"a@x.io","disabled":true,"emailVerified":"?"}]}"#
    ));
    assert!(!has_leaver("email,enabled,objectClass\na@x.io,no,contact\n"));
}
