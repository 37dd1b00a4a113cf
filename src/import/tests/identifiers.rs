//! Identifiers that are easily passed over or misread.

use super::*;

#[test]
fn the_id_of_a_list_is_read_for_a_named_source_and_otherwise_noted() {
    let file = "id,email\n7,a@x.io\n";
    let named = try_read(&[("", file.as_bytes())], &Options { is_source_named: true, ..options() }).unwrap();

    assert_eq!(named.users()[0].id.as_deref(), Some("7"));
    assert!(read_all(&[file]).notes[0].contains("--column \"id=id\""));
}

#[test]
fn with_earlier_defaults_a_named_source_does_not_make_the_id_of_a_list_count() {
    let options = Options { is_source_named: true, has_earlier_defaults: true, ..options() };
    let read = try_read(&[("", b"id,email\n7,a@x.io\n")], &options).unwrap();

    assert_eq!(read.users()[0].id, None);
}

#[test]
fn an_auth0_hash_without_an_id_joins_only_a_database_profile() {
    let hash = format!(r#"{{"email":"A@x.io","email_verified":false,"passwordHash":"{BCRYPT}"}}"#);
    let profile = r#"{"user_id":"auth0|a1","email":"a@x.io","name":"Ann Lee"}"#;

    for files in [[hash.as_str(), profile], [profile, hash.as_str()]] {
        let read = read_all(&files);
        assert_eq!(read.lines(), ["a@x.io (Ann/Lee) claimed hash"]);
        assert_eq!(read.users()[0].id.as_deref(), Some("auth0|a1"));
    }
    assert_eq!(read_all(&[profile.replace("auth0", "github"), hash]).users().len(), 2);
}

#[test]
fn the_principal_name_of_a_guest_is_no_email_address() {
    let guest = "o_y.io#EXT#@x.io";
    for heading in ["User principal name", "Login", "Email"] {
        assert_eq!(
            lines(format!("{heading},Name\n{guest},Olu\n")),
            [format!("skip guest_without_email {guest}")]
        );
    }
    assert_eq!(lines(format!("UPN,Username\n{guest},olu\n")), ["warn guest_without_email olu", "olu"]);
}

#[test]
fn only_a_short_id_in_a_plain_table_with_passwords_is_unproven() {
    for (heading, id, is_unproven) in [
        ("password", "7", true),
        ("password", "R-0007", true),
        ("password", "000000000007", true),
        ("password", "108234567890", false),
        ("password", "0b0e7c1c-5f0e-4d55-9a43-1c2d3e4f5a6b", false),
        ("encrypted_password", "7", false),
    ] {
        let read = read_all(&[format!("id,email,{heading}\n{id},a@x.io,{BCRYPT}\n")]);
        assert_eq!(read.users()[0].has_unproven_id, is_unproven, "{heading} {id}");
    }
}

#[test]
fn an_auth0_hash_is_joined_whether_its_id_has_the_prefix_or_not() {
    let profile = r#"{"user_id":"auth0|a1","email":"a@x.io"}"#;
    for id in ["a1", "auth0|a1"] {
        let hash = format!(r#"{{"_id":{{"$oid":"{id}"}},"email":"a@x.io","passwordHash":"{BCRYPT}"}}"#);
        assert_eq!(read_all(&[profile, hash.as_str()]).lines(), ["a@x.io claimed hash"], "{id}");
    }
}

#[test]
fn a_long_heading_is_named_unless_it_may_be_a_hash() {
    for (heading, is_named) in [
        ("signInActivityLastSignInDateTime", true),
        ("onPremisesExtensionAttributes.extensionAttribute15", true),
        ("5f4dcc3b5aa765d61d8327deb882cf99", false),
        (BCRYPT, false),
    ] {
        let notes = read_all(&[format!("email,{heading}\na@x.io,x\n")]).notes.concat();
        assert_eq!(
            (notes.contains(heading), notes.contains("not read: B.")),
            (is_named, !is_named),
            "{notes}"
        );
    }
}
