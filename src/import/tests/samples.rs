//! The sample files. The caller, not the parser, skips repeated and invalid email addresses.

use super::*;

#[track_caller]
fn check(names: &[&str], format: Format, expected: &[&str]) -> Read {
    let read = read_all(&names.iter().map(|name| sample(name)).collect::<Vec<_>>());
    assert_eq!(read.format, format);
    assert_eq!(read.lines(), expected);
    read
}

#[test]
fn auth0() {
    let expected = [
        "mara.lindqvist@example.com verified hash",
        "tomas.ferreira@example.com claimed hash",
        "Mara.Lindqvist@Example.com verified hash",
    ];
    let read = check(&["auth0.ndjson"], Format::Auth0, &expected);
    assert_eq!(read.users()[0].id.as_deref(), Some("auth0|6957300000000000000000a1"));
    assert_eq!((read.users()[1].id.as_deref(), read.users()[1].position.line), (Some("auth0|tomas"), 2));
}

#[test]
fn firebase() {
    let expected = [
        "key",
        "mara.lindqvist@example.com (Mara/Lindqvist) verified hash",
        r#"tomas.ferreira@example.com (Tomás/Ferreira) claimed disabled hash {"role":"support","tier":2}"#,
        "priya.nair@example.com (Priya/Nair) verified google:100000000000000000001",
        "skip no_login fbPhone00000000000000000004",
    ];
    let json = check(&["firebase.json"], Format::Firebase, &expected);
    let csv = check(&["firebase.csv"], Format::Firebase, &expected);
    for (json, csv) in json.users().into_iter().zip(csv.users()) {
        assert_eq!(
            &User { position: csv.position, unstated: csv.unstated, carried: csv.carried, ..json.clone() },
            csv
        );
        assert_eq!(csv.created_at, Some(1_767_322_800_000));
    }
    let files = [("", &sample("firebase.json")[..]), ("", &sample("firebase-hash.txt")[..])];
    assert_eq!(try_read(&files, &Options::default()).unwrap().items, json.items);
    assert!(try_read(&files[..1], &Options::default()).err().unwrap().0.contains("--hash-config"));
}

#[test]
fn cognito_and_okta() {
    let expected = [
        "mara.lindqvist mara.lindqvist@example.com (Mara/) verified",
        "olu.adeyemi olu.adeyemi@example.com (Olu/) claimed disabled",
        "priya.nair@example.com (Google_100000000000000000001/) verified google:100000000000000000001",
        "warn protection_lost",
    ];
    let read = check(&["cognito-users.json"], Format::Cognito, &expected);
    assert_eq!(read.users()[0].id.as_deref(), Some("5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1"));
    check(
        &["cognito.csv"],
        Format::Cognito,
        &["mara.lindqvist mara.lindqvist@example.com (Mara/Lindqvist) verified"],
    );
    let expected =
        ["mara.lindqvist@example.com (Mara/Lindqvist)", "tomas.ferreira@example.com (Tomás/Ferreira)"];
    check(&["okta.csv"], Format::Okta, &expected);
}

#[test]
fn django() {
    let expected = [
        "group engineering in []",
        "warn administrator_not_copied mara",
        "mara mara.lindqvist@example.com (Mara/Lindqvist) claimed hash +engineering",
        "tomas tomas.ferreira@example.com (Tomás/Ferreira) claimed hash",
        "priya priya.nair@example.com claimed",
        "olu disabled hash",
    ];
    assert_eq!(check(&["django.json"], Format::Django, &expected).users()[0].position.line, 10);
}

#[test]
fn database_tables() {
    check(&["devise.csv"], Format::Devise, &["mara.lindqvist@example.com verified hash"]);
    let peppered = Options { pepper: Some(Secret(b"pepper".to_vec())), ..options() };
    assert_eq!(try_read(&[("", &sample("devise.csv"))], &peppered).unwrap().lines()[0], "key");
    let expected = [
        "tomas.ferreira@example.com (Tomás/Ferreira) verified hash",
        "tomas.f@example.com (Tomás/F. (new)) claimed hash",
    ];
    check(&["laravel.csv"], Format::Laravel, &expected);
    let expected = [
        "tomas.ferreira@example.com (Tomás/Ferreira) verified hash",
        "skip anonymous 5d0c1f2e-6a1b-4c3d-8e4f-0123456789a4",
    ];
    check(&["supabase.csv"], Format::Supabase, &expected);
}

#[test]
fn ldif() {
    let expected = [
        r#"group engineering in ["all"]"#,
        "group all in []",
        "mara mara.lindqvist@example.com (Mara/Lindqvist) hash +engineering",
        "tomas tomas.ferreira@example.com (Tomás/Ferreira) hash +engineering",
        "olu olu.adeyemi@example.com (Olu/Adeyemi) hash +all",
        "warn hash_not_supported old",
        "old scanner@example.com (Old/Scanner)",
    ];
    let read = check(&["people.ldif"], Format::Ldif, &expected);
    assert_eq!(read.users()[0].id.as_deref(), Some("21e1441a-8f9b-1041-8b9d-e9f9791da8b3"));
}

#[test]
fn files_with_colons() {
    let expected = ["mara hash", "tomas hash", "olu hash", "warn hash_not_supported old", "old", "yuki hash"];
    check(&["htpasswd"], Format::Htpasswd, &expected);
    let expected = [
        "group sudo in []",
        "group developers in []",
        "skip system_account root",
        "skip system_account daemon",
        "warn administrator_not_copied mara",
        "mara (Mara/Lindqvist) hash +sudo +developers",
        "tomas (Tomás/Ferreira) hash +developers",
        "olu (Olu/Adeyemi) disabled hash",
    ];
    check(&["passwd", "shadow", "group"], Format::Shadow, &expected);
    check(&["group", "shadow", "passwd"], Format::Shadow, &expected);
}

#[test]
fn lists_of_staff() {
    let expected = [
        "Mara.Lindqvist@example.com (Mara/Lindqvist) +Engineering +Admins",
        "tomas.ferreira@example.com (Tomás/Ferreira) +Support",
        "olu.adeyemi@example.com (Olu/Adeyemi) disabled",
        "zoe.mueller(at)example.com (Zoë/Müller) +Support",
        "MARA.LINDQVIST@EXAMPLE.COM (Mara/Lindqvist) +Sales",
    ];
    assert!(check(&["staff-latin1.csv"], Format::Csv, &expected).notes[0].contains("Windows-1252"));
    check(&["staff-utf16.txt"], Format::Csv, &expected);
    for (name, format) in [("staff-semicolon-bom.csv", Format::Csv), ("staff.xlsx", Format::Xlsx)] {
        let lines: Vec<_> =
            check(&[name], format, &expected).users().iter().map(|user| user.position.line).collect();
        assert_eq!(lines, [4, 5, 6, 8, 9]);
    }
}

type Variant<'a> = &'a dyn Fn(&str) -> Vec<u8>;

#[test]
fn encodings_and_line_ends_change_nothing() {
    let utf16 =
        |text: &str, bytes: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(bytes).collect::<Vec<_>>();
    for names in SAMPLES.iter().filter(|names| !names[0].starts_with("staff")) {
        let texts: Vec<_> = names.iter().map(|name| String::from_utf8(sample(name)).unwrap()).collect();
        let clean = read_all(&texts).items;
        let variants: [Variant<'_>; 8] = [
            &|text| text.replace("\r\n", "\n").replace('\n', "\r\n").into(),
            &|text| text.replace("\r\n", "\n").replace('\n', "\r").into(),
            &|text| text.trim_end().into(),
            &|text| format!("\u{feff}{text}\n\n\u{1a}").into(),
            &|text| utf16(&format!("\u{feff}{text}"), u16::to_le_bytes),
            &|text| utf16(text, u16::to_le_bytes),
            &|text| utf16(text, u16::to_be_bytes),
            &|text| encoding_rs::WINDOWS_1252.encode(text).0.into_owned(),
        ];
        for (index, variant) in variants.iter().enumerate() {
            let files: Vec<_> = texts.iter().map(|text| variant(text)).collect();
            assert_eq!(read_all(&files).items, clean, "{names:?}, variant {index}");
        }
    }
}
