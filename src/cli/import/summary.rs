//! The result of an import or a dry run, as text for a terminal.

use std::collections::BTreeMap;
use std::path::Path;

use conclave_client::native::{Import, ImportProblem, ImportState};

use crate::terminal::{counted, number, printable};

/// How many files, groups or roles a line names.
const NAMED: usize = 5;
/// How many codes or forms of hashes a line names.
const NAMED_COUNTS: usize = 4;

/// The API's parameters, as its sentences name them, with our flags.
const FLAGS: [(&str, &str); 6] = [
    ("`update`", "--update"),
    ("`plain_passwords`", "--plain-passwords"),
    ("`invite`", "--invite"),
    ("`trust_emails`", "--trust-emails"),
    ("`match=email`", "--match email"),
    ("`source`", "--source"),
];

/// A headline, and a table of what is or would be imported.
pub(super) fn counts(import: &Import, account: &str) -> String {
    let new = if import.dry_run { "to create" } else { "created" };
    let created = |count: u64, names: &[String]| {
        let names = if names.is_empty() { String::new() } else { format!(": {}", first_of(names, count)) };
        (count > 0).then(|| format!("{} {new}{names}", number(count)))
    };
    let updated = if import.dry_run { "to update" } else { "updated" };
    let users = [(import.created, new), (import.updated, updated), (import.unchanged, "unchanged")];
    let without = (import.without_password > 0)
        .then(|| format!("{} without one", counted(import.without_password, "new user")));
    let protections = list([(import.protections_lost, "LOST"), (import.protections_changed, "changed")]);
    let rows = [
        ("Protection", protections.map(|counts| format!("{counts}: read the first lines of the report"))),
        ("Users", list(users).or_else(|| Some(format!("0 {new}")))),
        ("Disabled", (import.disabled > 0).then(|| counted(import.disabled, "user"))),
        (
            "Passwords",
            [by_count(&import.hashes), without].into_iter().flatten().reduce(|a, b| format!("{a}; {b}")),
        ),
        ("Groups", created(import.groups_created, &import.new_groups)),
        ("Roles", created(import.roles_created, &import.new_roles)),
        ("Clients", created(import.clients_created, &[])),
        ("Problems", Some(problems(import))),
        ("Duration", import.dry_run.then(|| format!("about {}", duration(import.expected_seconds)))),
    ];
    let rows = rows.into_iter().filter_map(|(title, text)| Some(format!("  {title:<11}{}", text?)));
    let lines = [headline(import, account), String::new()].into_iter().chain(rows);
    lines.map(|line| printable(&line)).collect::<Vec<_>>().join("\n")
}

/// Paragraphs with the notes, the first problems, and where the others are.
pub(super) fn details(import: &Import, first: &[ImportProblem], report: Option<&Path>) -> Vec<String> {
    let notes: Vec<String> = import.notes.iter().map(|note| format!("! {}", sentence(note))).collect();
    let problems: Vec<String> = first.iter().map(problem).collect();
    let more = (import.skipped + import.warnings).saturating_sub(first.len() as u64);
    let rest = match (report, more) {
        (Some(file), _) => format!("The full report is in {}.", file.display()),
        (None, 0) => String::new(),
        (None, more) => format!("And {} more. For the full report, pass --report FILE.csv.", number(more)),
    };
    [notes.join("\n"), problems.join("\n"), rest].into_iter().filter(|text| !text.is_empty()).collect()
}

fn headline(import: &Import, account: &str) -> String {
    let files = format!("{} ({})", first_of(&import.files, import.files.len() as u64), import.format);
    let (done, total) = (number(import.read), counted(import.total, "record"));
    match (import.dry_run, import.state == ImportState::Finished) {
        (true, true) => format!("Dry run of {files} for the account {account}. Nothing was changed."),
        (true, false) => format!("The dry run of {files} ended after {done} of {total}."),
        (false, true) => format!("Imported {files} into the account {account}."),
        (false, false) => format!("The import of {files} ended after {done} of {total}."),
    }
}

fn problems(import: &Import) -> String {
    let warnings = if import.warnings == 1 { "warning" } else { "warnings" };
    match (list([(import.skipped, "skipped"), (import.warnings, warnings)]), by_count(&import.codes)) {
        (Some(kinds), Some(codes)) => format!("{kinds} ({codes})"),
        (kinds, _) => kinds.unwrap_or_else(|| "none".to_owned()),
    }
}

fn problem(problem: &ImportProblem) -> String {
    let ImportProblem { file, line, code, login, detail, .. } = problem;
    let kind = if problem.skipped { "skipped" } else { "warning" };
    let row = problem.row.filter(|row| row != line).map_or_default(|row| format!(" (row {row})"));
    let head = format!("{kind}  {file}:{line}{row}  {login}  [{code}]");
    format!("{}\n         {}", printable(&head), sentence(detail))
}

fn sentence(text: &str) -> String {
    FLAGS.iter().fold(printable(text), |text, (parameter, flag)| text.replace(parameter, flag))
}

/// Such as `3 created, 1 unchanged`; `None` if all counts are 0.
fn list<'a>(counts: impl IntoIterator<Item = (u64, &'a str)>) -> Option<String> {
    let parts = counts.into_iter().filter(|(count, _)| *count > 0);
    parts.map(|(count, what)| format!("{} {what}", number(count))).reduce(|all, one| format!("{all}, {one}"))
}

/// The most frequent ones first.
fn by_count(counts: &BTreeMap<String, u64>) -> Option<String> {
    let mut sorted: Vec<(u64, &str)> = counts.iter().map(|(name, count)| (*count, name.as_str())).collect();
    sorted.sort_by_key(|(count, _)| std::cmp::Reverse(*count));
    let rest: u64 = sorted.iter().skip(NAMED_COUNTS).map(|(count, _)| count).sum();
    list(sorted.into_iter().take(NAMED_COUNTS).chain([(rest, "other")]))
}

/// The first names of `total` ones.
fn first_of(names: &[String], total: u64) -> String {
    let shown = names.get(..NAMED).unwrap_or(names);
    match total.saturating_sub(shown.len() as u64) {
        0 => shown.join(", "),
        more => format!("{} and {} more", shown.join(", "), number(more)),
    }
}

fn duration(seconds: u64) -> String {
    match seconds {
        0..120 => counted(seconds.max(1), "second"),
        120..7_200 => counted(seconds.div_ceil(60), "minute"),
        _ => counted(seconds.div_ceil(3_600), "hour"),
    }
}
