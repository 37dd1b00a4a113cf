//! `conclave user offboard`, `conclave user offboarding` and `conclave user confirm-offboarding`.

use std::time::Duration;

use clap::Args;
use conclave_client::native::Request;
use hyper::Method;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use super::connection::{Connection, Limit, get, items};
use super::end_dates::local_time;
use super::print::{self, Columns, Listing, text};
use crate::Failure;
use crate::terminal::{Progress, note, printable};

#[derive(Debug, Args)]
pub(crate) struct OffboardArgs {
    /// Username, email address or ID.
    user: String,
    /// How long to wait for applications that Conclave notifies itself. They are also notified after that time.
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = humantime::parse_duration)]
    wait: Duration,
}

#[derive(Debug, Args)]
pub(crate) struct OffboardingArgs {
    /// Username, email address or ID. For a deleted user, the ID works for 90 days.
    #[arg(conflicts_with = "limit")]
    user: Option<String>,
    #[command(flatten)]
    limit: Limit,
}

#[derive(Debug, Args)]
pub(crate) struct ConfirmArgs {
    /// Username, email address or ID.
    user: String,
    /// Client ID of the application.
    app: String,
}

/// The user is disabled, but still has access somewhere. It has its own exit code.
#[derive(Debug, thiserror::Error)]
#[error("the offboarding is incomplete")]
pub(crate) struct IncompleteOffboarding;

pub(super) const EXAMPLES: &str = "Examples:
  conclave user offboard maya
  conclave user confirm-offboarding maya crm
  conclave user offboarding maya --json > maya.json
  conclave user offboarding";

const ITEM_COLUMNS: Columns = &[
    ("APPLICATION", |item| text(item, "name")),
    ("CLIENT ID", |item| text(item, "client")),
    ("ENDED BY", |item| text(item, "by")),
    ("STATE", |item| text(item, "state")),
    ("TIME", |item| local_time(item, "at")),
    ("DETAILS", describe_item),
];

const LIST_COLUMNS: Columns = &[
    ("USER", name_for_commands),
    ("STATUS", |offboarding| text(offboarding, "status")),
    ("SINCE", |offboarding| local_time(offboarding, "ended_at")),
    ("OPEN", |offboarding| list_clients(offboarding, is_open).join(", ")),
];

const POLL_INTERVAL: Duration = Duration::from_millis(250);

pub(super) async fn disable(api: &mut Connection, user: &str) -> Result<(), Failure> {
    let disabled = send_disable(api, user).await?;
    api.report(&disabled, &format!("Disabled the user {user}"))?;

    if !api.prints_json {
        let command = format!("conclave user offboarding {}", quote(user));
        note(&printable(&format!("Applications may keep their own sessions and accounts: see `{command}`.")));
    }
    Ok(())
}

pub(super) async fn offboard(api: &mut Connection, args: OffboardArgs) -> Result<(), Failure> {
    let OffboardArgs { user, wait } = args;
    let id = text(&send_disable(api, &user).await?, "id");

    let unknown = |error: Failure| {
        format!("the user {user} is disabled, but their offboarding cannot be read: {error}")
    };
    let offboarding = wait_for_applications(api, &id, wait).await.map_err(unknown)?;

    if !api.prints_json {
        print::line(&format!("Disabled the user {user}"))?;
    }
    print_offboarding(api, &offboarding)?;
    if is_complete(&offboarding) { Ok(()) } else { Err(IncompleteOffboarding.into()) }
}

pub(super) async fn show(api: &mut Connection, args: OffboardingArgs) -> Result<(), Failure> {
    let Some(user) = args.user else {
        return api.list(get(&["offboardings"]), args.limit, LIST_COLUMNS).await;
    };

    let found = api.find(get(&["users", &user, "offboarding"])).await?;
    print_offboarding(api, &found.ok_or_else(|| api.unknown("user", &user))?)
}

pub(super) async fn confirm(api: &mut Connection, args: ConfirmArgs) -> Result<(), Failure> {
    let ConfirmArgs { user, app } = args;
    let offboarding =
        api.send(Request::new(Method::POST, &["users", &user, "offboarding", &app, "confirm"])).await?;

    let open = list_clients(&offboarding, is_open).join(", ");
    let rest = if open.is_empty() { COMPLETE.to_owned() } else { format!("Still open: {open}") };
    api.report(&offboarding, &format!("Confirmed that {user} has no access to {app}. {rest}"))
}

async fn send_disable(api: &mut Connection, user: &str) -> Result<Value, Failure> {
    api.peek("user", user).await?;
    api.send(Request::new(Method::POST, &["users", user, "disable"])).await
}

async fn wait_for_applications(api: &mut Connection, user: &str, wait: Duration) -> Result<Value, Failure> {
    let started = Instant::now();
    let progress = Progress::new();
    loop {
        let offboarding = api.send(get(&["users", user, "offboarding"])).await?;
        if !items(&offboarding).iter().any(is_queued) || started.elapsed() >= wait {
            return Ok(offboarding);
        }

        progress.show("Waiting for the applications to respond");
        sleep(POLL_INTERVAL).await;
    }
}

fn print_offboarding(api: &Connection, offboarding: &Value) -> Result<(), Failure> {
    if api.prints_json {
        return print::json(offboarding);
    }

    if !items(offboarding).is_empty() {
        let mut listing = Listing::new(ITEM_COLUMNS, false);
        listing.add(items(offboarding))?;
        listing.finish()?;
    }
    summarize(offboarding).iter().try_for_each(|line| print::line(line))
}

/// What is left to do, with the commands for it.
fn summarize(offboarding: &Value) -> Vec<String> {
    let user = quote(&name_for_commands(offboarding));
    if text(offboarding, "status") == "active" {
        return vec![format!("The user is active. To end their access: conclave user offboard {user}")];
    }

    let mut lines = Vec::new();
    if is_complete(offboarding) {
        lines.push(COMPLETE.to_owned());
    }
    if items(offboarding).iter().any(is_queued) {
        lines.push(format!(
            "Some applications have not responded yet. To check again: conclave user offboarding {user}"
        ));
        lines.push(
            "If a logout stays pending, the audit log has its error as client.notice-delayed.".to_owned(),
        );
    }

    let by_hand = list_clients(offboarding, |item| is_open(item) && !is_queued(item));
    if !by_hand.is_empty() {
        lines.push("End the user's access in these applications by hand, and then confirm it:".to_owned());
        lines.extend(
            by_hand.iter().map(|app| format!("  conclave user confirm-offboarding {user} {}", quote(app))),
        );
    }

    let until = local_time(offboarding, "offline_tokens_until");
    if !until.is_empty() {
        lines.push(format!("APIs that verify access tokens offline may accept one until {until}."));
    }
    lines
}

fn describe_item(item: &Value) -> String {
    let error = text(item, "error");
    if !error.is_empty() {
        return error;
    }

    let reason = text(item, "reason");
    let details = match (text(item, "state").as_str(), reason.as_str()) {
        _ if item.get("confirmed_by").is_some() => "Confirmed by hand",
        ("ended", _) if text(item, "by") == "backchannel_logout" => {
            "Signed out; this leaves the account there"
        }
        (_, "queued") => "Waiting for the application",
        (_, "paused") => "Provisioning is paused",
        (_, "client_disabled") => "The application is disabled, so nothing is sent",
        (_, "unlinked") => "The SCIM link was deleted before the deactivation",
        (_, "no_channel") if text(item, "assumed") == "true" => {
            "Had access, but no use is known; check there"
        }
        (_, "no_channel") => "Nothing reaches its sessions; end them there",
        (_, other) => other,
    };
    details.to_owned()
}

/// The name of a deleted user may belong to somebody else by now, and a name with a leading hyphen would be a flag.
fn name_for_commands(offboarding: &Value) -> String {
    let login = text(offboarding, "login");
    let is_usable = !login.is_empty() && !login.starts_with('-') && text(offboarding, "status") != "deleted";
    if is_usable { login } else { text(offboarding, "user") }
}

/// The client IDs of the matching items, each once.
fn list_clients(offboarding: &Value, matches: fn(&Value) -> bool) -> Vec<String> {
    let matching = items(offboarding).iter().filter(|item| matches(item));
    let mut clients: Vec<String> = matching.map(|item| text(item, "client")).collect();
    clients.dedup();
    clients
}

fn is_complete(offboarding: &Value) -> bool {
    text(offboarding, "complete") == "true"
}

fn is_open(item: &Value) -> bool {
    text(item, "state") != "ended"
}

fn is_queued(item: &Value) -> bool {
    text(item, "reason") == "queued"
}

/// One word for a shell. Users choose their own names, and these commands are made to be pasted.
fn quote(word: &str) -> String {
    if word.chars().all(|c| c.is_ascii_alphanumeric() || "@._+-:".contains(c)) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

const COMPLETE: &str = "The offboarding is complete.";

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_what_will_not_end_by_itself_is_left_to_do_by_hand() {
        let items = json!([
            {"client": "aws", "state": "pending", "reason": "queued"},
            {"client": "chat", "state": "ended"},
            {"client": "wiki", "state": "failed"},
            {"client": "wiki", "state": "pending", "reason": "paused"},
        ]);
        let commands = |status: &str, login: &str| {
            let lines = summarize(&json!({"user": "42", "login": login, "status": status, "items": items}));
            lines.into_iter().filter(|line| line.contains("confirm-offboarding")).collect::<Vec<_>>()
        };

        assert_eq!(
            commands("disabled", "o'neil|sh"),
            [r"  conclave user confirm-offboarding 'o'\''neil|sh' wiki"]
        );
        assert_eq!(commands("disabled", "--help"), ["  conclave user confirm-offboarding 42 wiki"]);
        assert_eq!(commands("deleted", "maya"), ["  conclave user confirm-offboarding 42 wiki"]);
        assert!(commands("active", "maya").is_empty());
    }
}
