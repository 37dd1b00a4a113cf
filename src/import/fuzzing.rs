//! Targets of fuzzing: each parser as a function over bytes that must not panic. Only for tests and with the feature
//! `fuzzing`, which no build of the program has.
//!
//! The byte 0x1e separates the files of one input. The seeds are in `tests/fuzz/seeds`.

use std::io::{Cursor, Write};

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use crate::hash::{self, FirebaseConfig, Hash};
use crate::{Error, File, Format, Item, Options, Password, Secret, read};

/// A target and its name.
pub type Target = (&'static str, fn(&[u8]));

/// All targets of this crate. `import_table` names no format, so it covers their detection and the tables of all products.
pub const TARGETS: [Target; 13] = [
    ("import_conclave", |data| files(data, Some(Format::Conclave))),
    ("import_keycloak", |data| files(data, Some(Format::Keycloak))),
    ("import_auth0", |data| files(data, Some(Format::Auth0))),
    ("import_firebase", |data| files(data, Some(Format::Firebase))),
    ("import_cognito", |data| files(data, Some(Format::Cognito))),
    ("import_django", |data| files(data, Some(Format::Django))),
    ("import_ldif", |data| files(data, Some(Format::Ldif))),
    ("import_htpasswd", |data| files(data, Some(Format::Htpasswd))),
    ("import_shadow", |data| files(data, Some(Format::Shadow))),
    ("import_table", |data| files(data, None)),
    ("import_archive", |data| drop(check(&[data], Some(Format::Xlsx)))),
    ("import_sheet", sheet),
    ("import_hash", password),
];

/// A byte order mark changes nothing.
fn files(data: &[u8], format: Option<Format>) {
    let files: Vec<_> = data.split(|byte| *byte == SEPARATOR).collect();
    let Ok(items) = check(&files, format) else { return };
    if data.is_ascii() && !data.contains(&0) {
        let marked: Vec<_> = files.iter().map(|bytes| ["\u{feff}".as_bytes(), bytes].concat()).collect();
        let marked: Vec<_> = marked.iter().map(Vec::as_slice).collect();
        assert!(check(&marked, format) == Ok(items), "a byte order mark changes the result");
    }
}

/// The input is a sheet, its shared strings and its styles. Changes to an archive would only fail its checksums.
fn sheet(data: &[u8]) {
    let changing = ["xl/sheet.xml", "xl/sharedStrings.xml", "xl/styles.xml"];
    let parts = changing.into_iter().zip(data.split(|byte| *byte == SEPARATOR));
    let archive = pack(FIXED_PARTS.map(|(name, xml)| (name, xml.as_bytes())).into_iter().chain(parts));
    assert!(archive.is_some(), "the parts cannot be packed");
    drop(check(&[&archive.unwrap_or_default()], Some(Format::Xlsx)));
}

fn password(data: &[u8]) {
    let Ok(text) = str::from_utf8(data) else { return };
    let peppered = Options { pepper: Some(Secret(b"pepper".to_vec())), ..options(None) };
    let of_firebase =
        FirebaseConfig::parse(text).ok().and_then(|config| config.password(KEY, "c2FsdA==").ok());
    let parsed = [hash::parse(text, &options(None)), hash::parse_hash(text, &peppered)];
    parsed.into_iter().flatten().chain(of_firebase).for_each(|password| check_password(&password));
    drop(hash::key_of(text));
}

/// Messages stay short and on one line, positions point into the files, and hashes can be stored.
fn check(contents: &[&[u8]], format: Option<Format>) -> Result<Vec<Item>, Error> {
    let files: Vec<_> = contents.iter().map(|bytes| File { name: "", bytes }).collect();
    let mut items = Vec::new();
    let result = read(&files, &options(format), &mut |item| {
        items.push(item);
        Ok(())
    });
    if let Err(Error(message)) = &result {
        assert!(message.len() < 2000 && message.ends_with('.') && !message.contains('\n'), "{message}");
    }
    for item in &items {
        let position = match item {
            Item::User(user) | Item::Skipped(user) => {
                user.password.iter().for_each(check_password);
                user.position
            }
            Item::Problem(problem) => problem.position,
            Item::Group(_)
            | Item::Role(_)
            | Item::Organization(_)
            | Item::Membership(_)
            | Item::Binding(_)
            | Item::Condition(_)
            | Item::Client(_)
            | Item::HashKey(_) => {
                continue;
            }
        };
        assert!(usize::from(position.file) < files.len() && position.line > 0, "{item:?}");
    }
    result.map(|_| items)
}

fn check_password(password: &Password) {
    if let Password::Hash(text) = password {
        let again = Hash::parse(text.text()).map(|hash| hash.to_text());
        assert!(again.as_deref() == Ok(text.text()), "the stored form of a hash changes");
    }
    assert!(hash::form_name(password) != "unknown", "a password has no stored form");
}

fn options(format: Option<Format>) -> Options {
    let config = format!("base64_signer_key: {KEY}, base64_salt_separator: Bw==, rounds: 8, mem_cost: 14");
    Options {
        format,
        hash_config: Some(config.into()),
        plain_passwords: true,
        now: 1_800_000_000,
        ..Options::default()
    }
}

fn pack<'a>(parts: impl Iterator<Item = (&'a str, &'a [u8])>) -> Option<Vec<u8>> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, bytes) in parts {
        zip.start_file(name, SimpleFileOptions::default().compression_method(CompressionMethod::Stored))
            .ok()?;
        zip.write_all(bytes).ok()?;
    }
    zip.finish().ok().map(Cursor::into_inner)
}

const SEPARATOR: u8 = 0x1e;
/// 64 bytes: a signer key of Firebase, or a hash of the same length.
const KEY: &str = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA==";
const FIXED_PARTS: [(&str, &str); 3] = [
    (
        "_rels/.rels",
        r#"<Relationships><Relationship Id="a" Target="xl/workbook.xml"
           Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/officeDocument"/></Relationships>"#,
    ),
    (
        "xl/workbook.xml",
        r#"<workbook><sheets><sheet name="Users" sheetId="1" r:id="a"/></sheets></workbook>"#,
    ),
    (
        "xl/_rels/workbook.xml.rels",
        r#"<Relationships><Relationship Id="a" Target="sheet.xml"
           Type="http://schemas.openxmlformats.org/officeDocument/2006/relationships/worksheet"/></Relationships>"#,
    ),
];
