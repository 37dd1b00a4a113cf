//! What real exports hold beyond the samples.

use super::*;

#[test]
fn auth0_profiles_are_joined_with_hashes() {
    let profiles = r#"
        {"user_id":"auth0|tomas","email":"t@x.io","email_verified":true,"name":"Tomás F","blocked":true,"multifactor":["guardian"]}
        {"user_id":"github|7","email":"m@x.io","name":"m@x.io","identities":[{"provider":"github","user_id":7},{"provider":"auth0","user_id":"6957300000000000000000a1"}]}
        {"user_id":"google-oauth2|9","email":"p@x.io","app_metadata":{"plan":1}}"#;
    let files = [("", &sample("auth0.ndjson")[..]), ("", profiles.as_bytes())];
    let read = try_read(&files, &options()).unwrap();
    let expected = [
        "m@x.io claimed hash github:7",
        "warn factor_left_out t@x.io",
        "t@x.io (Tomás/F) verified disabled factor hash",
        r#"p@x.io claimed google:9 {"plan":1}"#,
        "Mara.Lindqvist@Example.com verified hash",
    ];
    assert_eq!(read.lines(), expected);
    assert_eq!(read.users()[0].id.as_deref(), Some("github|7"));
    let only = Options { only_connection: Some("Old-Database".to_owned()), ..options() };
    let read = try_read(&files[..1], &only).unwrap();
    assert_eq!((read.users().len(), read.problems()[0].code), (1, "other_connection"));
}

#[test]
fn auth0_members_are_known_in_any_letter_case() {
    let hash = format!(r#"{{"_ID":{{"$oid":"a1"}},"email":"a@x.io","passwordHash":"{BCRYPT}"}}"#);
    let profile = r#"{"user_id":"auth0|a1","email":"a@x.io","name":"Ann Lee","BLOCKED":true}"#;

    let read = read_all(&[&hash, profile]);
    assert_eq!(read.lines(), ["a@x.io (Ann/Lee) claimed disabled hash"]);
    assert_eq!(read.users()[0].id.as_deref(), Some("auth0|a1"));
}

#[test]
fn an_auth0_hash_does_not_take_the_address_of_a_profile() {
    let hash = format!(r#"{{"_id":"other","email":"a@x.io","passwordHash":"{BCRYPT}"}}"#);
    let profile = r#"{"user_id":"auth0|a1","email":"a@x.io","blocked":true}"#;

    assert_eq!(read_all(&[&hash, profile]).lines(), ["a@x.io claimed disabled", "a@x.io claimed hash"]);
}

#[test]
fn a_table_as_json_gives_the_same_as_csv() {
    let csv = format!(
        "id,email,encrypted_password,email_confirmed_at,raw_user_meta_data,banned_until\n\
         1,a@x.io,{BCRYPT},2026-01-02 03:00:00+00,\"{{\"\"name\"\":\"\"Ann Lee\"\"}}\",\n2,b@x.io,,,,2099-01-01\n"
    );
    let json = format!(
        r#"[{{"id":1,"email":"a@x.io","encrypted_password":"{BCRYPT}","email_confirmed_at":"2026-01-02 03:00:00+00",
              "raw_user_meta_data":{{"name":"Ann Lee"}}}},
            {{"email":"b@x.io","id":2,"encrypted_password":null,"banned_until":"2099-01-01"}}]"#
    );

    assert_eq!(lines(&csv), ["a@x.io (Ann/Lee) verified hash", "b@x.io claimed disabled"]);
    assert_eq!(lines(&json), lines(&csv));

    let read =
        read_all(&[&json, r#"[{"user_id":2,"provider":"github","provider_id":"7","identity_data":{}}]"#]);
    assert_eq!(
        (read.format, read.lines()[1].as_str()),
        (Format::Supabase, "b@x.io claimed disabled github:7")
    );
}

#[test]
fn other_shapes_of_json_are_read_or_rejected() {
    assert_eq!(
        lines(r#"{"Username":"ann","Attributes":{"email":"a@x.io"}}"#),
        ["ann a@x.io claimed", "warn protection_lost"]
    );
    assert_eq!(lines(r#"[{"user_login":"ann","user_email":"a@x.io","user_status":"0"}]"#), ["ann a@x.io"]);
    assert_error(r#"{"users":[{"primaryEmail":"a@x.io"}]}"#, "no users in a known format");
}

#[test]
fn django_fixtures_need_no_last_login() {
    let file = r#"[{"model":"users.user","pk":1,"fields":{"username":"ann","password":""}},
        {"model":"crm.agent","pk":2,"fields":{"username":"bob","password":"","is_staff":false}}]"#;

    assert_eq!(lines(file), ["ann", "bob"]);
}

#[test]
fn auth0_files_for_bulk_imports_are_read() {
    let file = format!(
        r#"[{{"user_id":"1","email":"a@x.io","custom_password_hash":{{"algorithm":"bcrypt","hash":{{"value":"{BCRYPT}"}}}}}},
            {{"email":"b@x.io","custom_password_hash":{{"algorithm":"md4","hash":{{"value":"00"}}}}}}]"#
    );
    assert_eq!(lines(file), ["a@x.io claimed hash", "warn hash_not_supported b@x.io", "b@x.io claimed"]);
}

#[test]
fn cognito_keeps_generated_usernames_for_its_own_sign_in() {
    let id = "5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1";
    let read = read_all(&[format!(
        r#"{{"Users":[{{"Username":"{id}","Enabled":"false","MFAOptions":[{{}}],"Attributes":[{{"Name":"email","Value":"a@x.io"}}]}}],
            "PaginationToken":"next"}}"#
    )]);
    assert_eq!(read.lines(), ["warn factor_left_out a@x.io", "a@x.io claimed disabled factor"]);
    assert_eq!(read.users()[0].source_login.as_deref(), Some(id));
    assert!(read.notes[0].contains("next page"));
}

#[test]
fn django_models_are_known_by_their_fields() {
    let file = r#"
        {"model":"shop.mailbox","pk":1,"fields":{"username":"smtp","password":"secret"}}
        {"model":"shop.member","pk":1,"fields":{"password":"","last_login":null,"email":"a@x.io","groups":[["ops"],9]}}
        {"model":"otp_totp.totpdevice","pk":1,"fields":{"user":1,"confirmed":true}}
        {"model":"account.emailaddress","pk":1,"fields":{"user":["a@x.io"],"email":"A@x.io","verified":true}}"#;
    assert_eq!(
        lines(file),
        [
            "warn factor_left_out a@x.io",
            "warn group_unknown a@x.io",
            "a@x.io verified factor +ops",
            "warn setting_left_out"
        ]
    );
}

#[test]
fn unix_accounts_expire() {
    let passwd = "a:x:1000:9::/:/bin/sh\nb:x:1001:9::/:/bin/sh\nnobody:x:65534:65534::/:\nbroken\n";
    let shadow = format!("a:{BCRYPT}:1:0:9:7::100:\nb:!:1:0:9:7::99999:\nc:*:1:0:9:7:::\n");
    let expected = [
        "skip row_malformed",
        "group staff in []",
        "a disabled hash +staff",
        "b +staff",
        "skip system_account nobody",
        "skip row_malformed c",
    ];
    assert_eq!(read_all(&[passwd, &shadow, "staff:x:9:\n"]).lines(), expected);
    assert_error(shadow, "passwd is missing");
}
