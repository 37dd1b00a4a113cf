//! `conclave review`. It reads no user and no group, because reviewers have no permission for that.

mod decisions;
mod evidence;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use super::access::{date, print_csv};
use super::access_requests::name_party;
use super::connection::{Confirmation, Connection, Limit, get};
use super::end_dates::{local_time, parse_deadline, with_local_times};
use super::preview::DryRun;
use super::print::{Columns, list, member, text};
use crate::Failure;
use crate::terminal::counted;
use decisions::DecisionArgs;

#[derive(Debug, Subcommand)]
pub(crate) enum ReviewCommand {
    /// Start a review of applications, groups or administrators.
    #[command(alias = "start")]
    Create(CreateArgs),
    /// List reviews, the newest first.
    #[command(alias = "ls")]
    List {
        /// Only open reviews in which you have items, with the numbers of these.
        #[arg(long)]
        mine: bool,
        #[command(flatten)]
        limit: Limit,
    },
    /// Show a review and its progress.
    #[command(alias = "view")]
    Show {
        /// Number of the review.
        review: String,
    },
    /// List your items of a review. Auditors get all.
    Items(ItemsArgs),
    /// Confirm grants.
    Keep(DecisionArgs),
    /// Remove up to 100 grants at once.
    Remove {
        #[command(flatten)]
        args: DecisionArgs,
        #[command(flatten)]
        confirmation: Confirmation,
        #[command(flatten)]
        preview: DryRun,
    },
    /// End a review early. This removes nothing, and asks first if items are open.
    Close {
        /// Number of the review.
        review: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Start a review with the settings of an earlier one.
    Repeat {
        /// Number of the earlier review.
        review: String,
        /// Another name.
        #[arg(long)]
        name: Option<String>,
        /// When it closes, such as `2027-06-30` or `14d` [default: it lasts as long as the earlier one].
        #[arg(long, value_name = "DATE", value_parser = parse_deadline)]
        due: Option<String>,
    },
    /// Save the CSV file of a closed review, if its SHA-256 is the one in the audit log.
    Evidence {
        /// Number of the review.
        review: String,
        /// File to write, or `-` for standard output.
        #[arg(short, long, value_name = "FILE")]
        output: PathBuf,
    },
}

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// The name that reviewers see.
    name: String,
    /// Client ID of an application to review. Can be repeated.
    #[arg(long, required_unless_present_any = ["group", "administrators"])]
    app: Vec<String>,
    /// Name or ID of a group to review. Can be repeated.
    #[arg(long)]
    group: Vec<String>,
    /// Review administrative rights.
    #[arg(long)]
    administrators: bool,
    /// When it closes, such as `2027-03-31` or `14d`, in local time. A day lasts until its end.
    #[arg(long, value_name = "DATE", value_parser = parse_deadline)]
    due: String,
    /// What happens to the group memberships that nobody has decided by then.
    #[arg(long, value_parser = ["keep", "remove"], default_value = "keep")]
    undecided: String,
}

#[derive(Debug, Args)]
pub(crate) struct ItemsArgs {
    /// Number of the review.
    review: String,
    /// Only items in this state.
    #[arg(long, value_parser = ["open", "kept", "removed", "removal_pending", "not_reviewed"])]
    state: Option<String>,
    /// Only the items that you review.
    #[arg(long)]
    mine: bool,
    /// Print CSV for a spreadsheet. It names users by ID.
    #[arg(long, conflicts_with = "limit")]
    csv: bool,
    /// Add the current logins to the CSV file.
    #[arg(long, requires = "csv")]
    logins: bool,
    #[command(flatten)]
    limit: Limit,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave review create Q1 --app aws --administrators --due 14d
  conclave review items 1 --state open
  conclave review remove 1 tomas --grant Platform --dry-run
  conclave review keep 1 --all
  conclave review close 1
  conclave review evidence 1 --output q1.csv";

const COLLECTION: &str = "access-reviews";
/// How long the leader may take to open or close a review.
const PATIENCE: Duration = Duration::from_mins(5);

const COLUMNS: Columns = &[
    ("ID", |review| text(review, "id")),
    ("NAME", |review| text(review, "name")),
    ("STATE", |review| text(review, "state")),
    ("OPEN", |review| count_items(review, "open").to_string()),
    ("ITEMS", |review| count_items(review, "total").to_string()),
    ("DUE", |review| local_time(review, "due_at")),
];

const ITEM_COLUMNS: Columns = &[
    ("USER", |item| name_party(member(item, "holder"))),
    ("GRANT", name_grant),
    ("STATE", |item| text(item, "state")),
    ("STATUS", |item| text(item, "status")),
    ("MFA", |item| text(item, "mfa")),
    ("LAST SIGN-IN", |item| date(item, "last_sign_in_at").unwrap_or_default().to_owned()),
    ("PATH", |item| list(item, "paths").iter().map(describe_path).collect::<Vec<_>>().join("; ")),
    ("GRANTED BY", |item| name_party(member(item, "granted_by"))),
    ("DECIDED BY", |item| {
        let note = if text(item, "independence") == "self" { " (self)" } else { "" };
        name_party(member(item, "decided_by")) + note
    }),
    ("ID", |item| text(item, "id")),
    ("AT CLOSE", describe_access_at_close),
];

pub(super) async fn run(api: &mut Connection, command: ReviewCommand) -> Result<(), Failure> {
    match command {
        ReviewCommand::Create(CreateArgs { name, app, group, administrators, due, undecided }) => {
            let body = json!({
                "name": name,
                "applications": app,
                "groups": group,
                "administrators": administrators,
                "due_at": due,
                "undecided": undecided,
            });
            start(api, Request::new(Method::POST, &[COLLECTION]).json(body)).await
        }
        ReviewCommand::List { mine, limit } => {
            api.list(get(&[COLLECTION]).query("mine", mine.then_some(true)), limit, COLUMNS).await
        }
        ReviewCommand::Show { review } => {
            let review = read(api, &review).await?;
            let times: &[&str] = if api.prints_json { &[] } else { &["created_at", "due_at", "closed_at"] };
            api.show(&with_local_times(&review, times))
        }
        ReviewCommand::Items(ItemsArgs { review, state, mine, csv, logins, limit }) => {
            let request = get(&[COLLECTION, &review, "items"])
                .query("state", state)
                .query("mine", mine.then_some(true))
                .query("logins", logins.then_some(true));
            if csv { print_csv(api, request).await } else { api.list(request, limit, ITEM_COLUMNS).await }
        }
        ReviewCommand::Keep(args) => decisions::keep(api, &args).await,
        ReviewCommand::Remove { args, confirmation, preview } => {
            decisions::remove(api, &args, confirmation, preview).await
        }
        ReviewCommand::Close { review, confirmation } => close(api, &review, confirmation).await,
        ReviewCommand::Repeat { review, name, due } => {
            start(api, post(&review, "repeat").json(json!({"name": name, "due_at": due}))).await
        }
        ReviewCommand::Evidence { review, output } => evidence::save(api, &review, &output).await,
    }
}

async fn start(api: &mut Connection, request: Request) -> Result<(), Failure> {
    let review = send_and_wait(api, request).await?;
    if text(&review, "state") == "canceled" {
        return Err(
            format!("review {} was canceled before all items were listed", text(&review, "id")).into()
        );
    }

    let items = counted(count_items(&review, "total"), "item");
    api.report(
        &review,
        &format!("Started {} with {items}, due {}", name_review(&review), local_time(&review, "due_at")),
    )
}

async fn close(api: &mut Connection, id: &str, confirmation: Confirmation) -> Result<(), Failure> {
    let review = read(api, id).await?;
    let open = count_items(&review, "open");
    if open > 0 {
        api.confirm(
            confirmation,
            &format!("Close {} with {}", name_review(&review), counted(open, "open item")),
        )
        .await?;
    }

    let review = send_and_wait(api, post(id, "close")).await?;
    let name = name_review(&review);
    if text(&review, "state") == "canceled" {
        return api.report(&review, &format!("Canceled {name}, because not all its items were listed"));
    }

    let [kept, removed, pending, rest] =
        ["kept", "removed", "removal_pending", "not_reviewed"].map(|state| count_items(&review, state));
    let counts = format!("{kept} kept, {removed} removed, {pending} pending removal, {rest} not reviewed");
    api.report(&review, &format!("Closed {name}: {counts}"))
}

/// Waits for the leader, so that the next command of a script finds the review open or closed.
async fn send_and_wait(api: &mut Connection, request: Request) -> Result<Value, Failure> {
    let mut review = api.send(request.time_limit(Duration::from_secs(30))).await?;
    let id = text(&review, "id");
    let deadline = Instant::now() + PATIENCE;

    loop {
        let state = text(&review, "state");
        if !matches!(state.as_str(), "listing" | "closing") {
            return Ok(review);
        }
        if Instant::now() > deadline {
            return Err(
                format!("the review is still {state}: follow it with `conclave review show {id}`").into()
            );
        }
        sleep(Duration::from_millis(500)).await;
        review = read(api, &id).await?;
    }
}

async fn read(api: &mut Connection, id: &str) -> Result<Value, Failure> {
    api.find(get(&[COLLECTION, id])).await?.ok_or_else(|| api.unknown("review", id))
}

fn post(id: &str, verb: &str) -> Request {
    Request::new(Method::POST, &[COLLECTION, id, verb])
}

fn count_items(review: &Value, state: &str) -> u64 {
    member(member(review, "progress"), state).as_u64().unwrap_or_default()
}

fn name_review(review: &Value) -> String {
    format!("review {} ({})", text(review, "id"), text(review, "name"))
}

fn name_grant(item: &Value) -> String {
    ["type", "name"].map(|field| text(member(item, "grant"), field)).join(" ")
}

fn describe_access_at_close(item: &Value) -> String {
    let mut parts = Vec::new();
    for (field, note) in [("access", ""), ("eligible", " (eligible)"), ("accounts", " (account active)")] {
        let subjects = list(member(item, "at_close"), field).iter().filter_map(Value::as_str);
        parts.extend(subjects.map(|subject| format!("{subject}{note}")));
    }
    parts.join("; ")
}

fn describe_path(path: &Value) -> String {
    let steps = text(path, "text");
    match date(path, "last_used_at") {
        Some(day) => format!("{steps} (last used {day})"),
        None if path.get("application").is_some() => format!("{steps} (no use seen)"),
        None => steps,
    }
}
