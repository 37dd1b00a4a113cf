//! Tests of the parsers, through [`read`].

mod broken;
mod carried;
mod counts;
mod directories;
mod end_dates;
mod identifiers;
mod masks;
mod mutations;
mod previews;
mod products;
mod protections;
mod samples;
mod sources;
mod tables;
mod unstated;
mod workbooks;

use std::fmt::Write;
use std::path::Path;

use crate::{EmailState, Error, File, Format, Item, Options, Problem, Secret, User, hash, read};

/// The result of reading some files.
struct Read {
    format: Format,
    notes: Vec<String>,
    items: Vec<Item>,
}

impl Read {
    fn users(&self) -> Vec<&User> {
        self.items
            .iter()
            .filter_map(|item| if let Item::User(user) = item { Some(&**user) } else { None })
            .collect()
    }

    fn problems(&self) -> Vec<&Problem> {
        self.items
            .iter()
            .filter_map(|item| if let Item::Problem(it) = item { Some(it) } else { None })
            .collect()
    }

    /// One line for each user, group and problem, without positions.
    fn lines(&self) -> Vec<String> {
        let line = |item: &Item| match item {
            Item::User(user) => Some(describe(user)),
            Item::Group(group) => Some(format!("group {} in {:?}", group.name, group.parents)),
            Item::Problem(it) => {
                Some(format!("{} {} {}", if it.is_skipped { "skip" } else { "warn" }, it.code, it.login))
            }
            Item::HashKey(_) => Some("key".to_owned()),
            Item::Role(_)
            | Item::Organization(_)
            | Item::Membership(_)
            | Item::Binding(_)
            | Item::Condition(_)
            | Item::Client(_)
            | Item::Skipped(_) => None,
        };
        self.items.iter().filter_map(line).map(|line| line.trim_end().to_owned()).collect()
    }
}

fn describe(user: &User) -> String {
    let mut line = [&user.name, &user.email].into_iter().flatten().cloned().collect::<Vec<_>>().join(" ");
    if user.first_name.is_some() || user.last_name.is_some() {
        let [first, last] =
            [&user.first_name, &user.last_name].map(|name| name.as_deref().unwrap_or_default());
        write!(line, " ({first}/{last})").unwrap();
    }
    let words = [
        (user.email.is_some() && user.email_state == EmailState::Verified).then_some("verified"),
        (user.email.is_some() && user.email_state == EmailState::Claimed).then_some("claimed"),
        user.is_disabled.then_some("disabled"),
        user.loses_factor.then_some("factor"),
        user.password
            .as_ref()
            .map(|password| if hash::form_name(password) == "plain text" { "plain" } else { "hash" }),
    ];
    let words = words.into_iter().flatten().map(str::to_owned);
    let words = words.chain(user.groups.iter().map(|group| format!("+{group}")));
    let words = words.chain(user.roles.iter().map(|role| format!("*{role}")));
    let words = words.chain(user.identities.iter().map(|it| format!("{}:{}", it.provider, it.subject)));
    words.chain(user.attributes.clone()).fold(line, |line, word| format!("{line} {word}"))
}

fn sample(name: &str) -> Vec<u8> {
    std::fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/data/import").join(name)).unwrap()
}

fn options() -> Options {
    Options {
        now: 1_798_000_000,
        hash_config: Some(Secret(sample("firebase-hash.txt"))),
        ..Options::default()
    }
}

fn try_read(files: &[(&str, &[u8])], options: &Options) -> Result<Read, Error> {
    let files: Vec<_> = files.iter().map(|(name, bytes)| File { name, bytes }).collect();
    let mut items = Vec::new();
    let summary = read(&files, options, &mut |item| {
        items.push(item);
        Ok(())
    })?;
    Ok(Read { format: summary.format, notes: summary.notes, items })
}

/// Files without names, so that only their content tells the format.
fn read_all(files: &[impl AsRef<[u8]>]) -> Read {
    try_read(&files.iter().map(|bytes| ("", bytes.as_ref())).collect::<Vec<_>>(), &options()).unwrap()
}

fn lines(file: impl AsRef<[u8]>) -> Vec<String> {
    read_all(&[file]).lines()
}

#[track_caller]
fn assert_error(file: impl AsRef<[u8]>, part: &str) {
    let error = try_read(&[("f", file.as_ref())], &options()).map(|read| read.lines()).unwrap_err().0;
    assert!(error.contains(part), "{error}");
}

const BCRYPT: &str = "$2b$10$abcdefghijklmnopqrstuupIrJGZZU7uEnlF7rRF8Rdd3DgfvK.zu";

/// The files of each sample.
const SAMPLES: [&[&str]; 17] = [
    &["auth0.ndjson"],
    &["firebase.json"],
    &["firebase.csv"],
    &["cognito-users.json"],
    &["cognito.csv"],
    &["okta.csv"],
    &["django.json"],
    &["devise.csv"],
    &["laravel.csv"],
    &["supabase.csv"],
    &["people.ldif"],
    &["htpasswd"],
    &["passwd", "shadow", "group"],
    &["staff-latin1.csv"],
    &["staff-semicolon-bom.csv"],
    &["staff-utf16.txt"],
    &["staff.xlsx"],
];
