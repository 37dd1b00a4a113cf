//! The page of one import or dry run: its progress, its counts, and what it leaves out.

use std::time::Duration;

use askama::Template;

use super::Heading;
use super::choices::Choices;
use super::wording::for_console;
use crate::api::Answer;
use crate::api::native::imports::{self, ImportView, LineView};
use crate::api::openid::{redirect, with_query};
use crate::app::permit::ReadImports;
use crate::domain::Action;
use crate::domain::import::{Import, ImportCommand, report};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::http::query;
use crate::numbers::{grouped, span};
use crate::page::Page;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "import.html", config = "pages/askama.toml")]
struct ImportPage {
    frame: Frame,
    /// The URL of this page, without its options.
    path: String,
    /// The URL of the form, with the options of this import.
    again: String,
    import: ImportView,
    heading: Heading,
    started: Moment,
    is_running: bool,
    is_finished: bool,
    percent: u64,
    /// Such as "400 of 1,200 records".
    progress: String,
    duration: String,
    tiles: Vec<Tile>,
    /// The label and the value of each further result.
    facts: Vec<(String, String)>,
    /// The button that follows a dry run; `None` if the import would change nothing.
    confirm: Option<String>,
    lines: Vec<LineView>,
    /// The URL of the next lines.
    next: Option<String>,
}

struct Tile {
    tone: &'static str,
    icon: &'static str,
    label: &'static str,
    count: String,
    hint: String,
}

const LINES: usize = 25;

fn existing(page: &Page<'_>) -> Result<Import, Problem> {
    let permit = page.current_permit::<ReadImports>()?;
    imports::existing(permit.rows(), page.account, page.call.parameter("import"))
        .map_err(|_| Problem::not_found("This import does not exist. Imports are kept for 7 days."))
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let stored = existing(page)?;
    let mut import = ImportView::new(page.api, page.view, page.account, &stored)?;
    for text in import.notes.iter_mut().chain(&mut import.detail) {
        *text = for_console(text);
    }

    let (path, choices) = (page.call.path(), Choices::of_query(page.call.query_text()).with(&stored.plan));
    let after = query::split_off(page.call.query_text(), "after").0.pop().and_then(|key| key.parse().ok());
    let mut lines = report::page(page.view, page.account, stored.id, after, LINES + 1)?;
    let has_more = lines.len() > LINES;
    lines.truncate(LINES);
    let next = lines.last().filter(|_| has_more).map(|(key, ..)| key.to_string());
    let heading = Heading::new(&import);
    page.show(&ImportPage {
        frame: Frame::new(page, Section::Imports, heading.title.clone())?,
        again: choices.after(&format!("/console/{}/imports", page.account)),
        next: next.map(|key| with_query(&choices.after(&path), &[("after", key.as_str())])),
        path,
        heading,
        started: Moment::new(stored.started_at, page.now()),
        is_running: import.state == "running",
        is_finished: import.state == "finished",
        percent: (import.read * 100).checked_div(import.total).unwrap_or(100),
        progress: format!("{} of {} records", grouped(import.read), grouped(import.total)),
        duration: span(Duration::from_secs(import.expected_seconds.max(2))),
        tiles: tiles(&import),
        facts: facts(&import),
        confirm: confirm(&import),
        lines: lines
            .into_iter()
            .map(|(_, line, row)| LineView::new(&stored, line, row))
            .map(|line| LineView { detail: for_console(&line.detail), ..line })
            .collect(),
        import,
    })
}

pub(super) async fn download(page: &Page<'_>) -> Answer {
    imports::report_csv(page.view, page.account, &existing(page)?)
}

pub(super) async fn stop(page: &Page<'_>) -> Answer {
    let import = existing(page)?.id;
    page.execute(Action::Import(ImportCommand::Stop { import })).await?;
    redirect(&format!("/console/{}/imports/{import}", page.account))
}

fn tiles(import: &ImportView) -> Vec<Tile> {
    let tile = |tone, icon, (planned, done), count, hint: &str| Tile {
        tone,
        icon,
        label: if import.dry_run { planned } else { done },
        count: grouped(count),
        hint: hint.to_owned(),
    };
    let passwords = match import.without_password {
        0 if import.created == 0 => "No new users".to_owned(),
        0 => "All keep their password".to_owned(),
        count => format!("{} without a password", grouped(count)),
    };
    vec![
        tile("good", "plus", ("Will be created", "Created"), import.created, &passwords),
        tile("info", "edit", ("Will be updated", "Updated"), import.updated, "Existing users"),
        tile("off", "check", ("Unchanged", "Unchanged"), import.unchanged, "Imported before"),
        tile(
            "bad",
            "ban",
            ("Will be skipped", "Skipped"),
            import.skipped,
            &counted(import.warnings, "warning"),
        ),
    ]
}

fn facts(import: &ImportView) -> Vec<(String, String)> {
    let counts = [
        (if import.dry_run { "Users to disable" } else { "Disabled users" }, import.disabled),
        ("New groups", import.groups_created),
        ("New roles", import.roles_created),
        ("New applications", import.clients_created),
    ];
    let others = counts.into_iter().filter(|(_, count)| *count > 0);
    let new = [("New users", import.created)]
        .into_iter()
        .chain(others)
        .map(|(label, count)| (label.to_owned(), count));
    let hashes = import.hashes.iter().map(|(kind, count)| (format!("{kind} hashes"), *count));
    new.chain(hashes).map(|(label, count)| (label, grouped(count))).collect()
}

fn confirm(import: &ImportView) -> Option<String> {
    let users = import.created + import.updated;
    let others = import.groups_created + import.roles_created + import.clients_created;
    if users > 0 {
        return Some(format!("Import {}", counted(users, "user")));
    }
    let revokes = ["pruned", "credential_revoked"].into_iter().any(|code| import.codes.contains_key(code));
    (others > 0 || revokes).then(|| "Import".to_owned())
}

fn counted(count: u64, noun: &str) -> String {
    format!("{} {noun}{}", grouped(count), if count == 1 { "" } else { "s" })
}
