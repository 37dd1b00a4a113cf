//! What each format says about a credential that it does not bring.

use crate::NoPassword::{Absent, Revoked, Unreadable, Unstated};
use crate::{Carried, File, Item, Options, read};

fn read_carried(file: &str) -> Carried {
    let mut carried = None;
    let mut take = |item: Item| {
        if let Item::User(user) | Item::Skipped(user) = item {
            carried = Some(user.carried);
        }
        Ok(())
    };
    read(&[File { name: "", bytes: file.as_bytes() }], &Options::default(), &mut take).unwrap();
    carried.unwrap()
}

#[test]
fn a_missing_column_or_a_mask_revokes_nothing() {
    for (file, expected) in [
        ("email,status\nm@x.io,active\n", Unstated),
        ("email,password_hash\nm@x.io,****\n", Unstated),
        ("email,password_hash\nm@x.io,a long plain password\n", Unstated),
        ("email,password_hash,status\nm@x.io,,active\n", Absent),
        ("email,password_hash,status\nm@x.io,!,deleted\n", Absent),
        ("email,password_hash\nm@x.io,$new$abcdefghijklmnop$abcdefghijklmnop\n", Unreadable),
        ("dn: uid=m,dc=x\nobjectClass: inetOrgPerson\nuid: m\n", Absent),
    ] {
        assert_eq!(read_carried(file), Carried { password: expected, ..Carried::default() }, "{file}");
    }
}

#[test]
fn keycloak_carries_credentials_only_with_their_secrets() {
    for (members, password, apps) in [
        (r#""groups":[]"#, Unstated, false),
        (r#""credentials":[]"#, Absent, true),
        (r#""credentials":[],"federationLink":"ldap""#, Unstated, true),
        (r#""credentials":[{"type":"password"},{"type":"otp"}]"#, Unstated, false),
        (r#""credentials":[{"type":"password","value":"Kettle9","temporary":true}]"#, Revoked, true),
    ] {
        let file = format!(r#"{{"realm":"r","users":[{{"username":"m","enabled":true,{members}}}]}}"#);
        let carried = read_carried(&file);
        assert_eq!((carried.password, carried.apps), (password, apps), "{members}");
    }
}
