//! `conclave user offboard`, `conclave user offboarding` and `conclave user confirm-offboarding`.

use std::time::Duration;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use conclave_client::native::Request;
use hyper::Method;
use serde_json::Value;
use tokio::time::{Instant, sleep};

use super::access::print_csv;
use super::audit::complete_time;
use super::connection::{Connection, Limit, get, items};
use super::end_dates::local_time;
use super::print::{self, Columns, Listing, list, text};
use crate::Failure;
use crate::terminal::{Progress, note, printable};

#[derive(Debug, Args)]
pub(crate) struct OffboardArgs {
    /// Username, email address or ID.
    user: String,
    /// How long to wait for applications that Conclave notifies itself. They are also notified after that time.
    #[arg(long, value_name = "DURATION", default_value = "5s", value_parser = crate::date::parse_duration)]
    wait: Duration,
    /// Also require a confirmation for each application that the user was allowed but never opened.
    #[arg(long)]
    strict: bool,
}

#[derive(Debug, Args)]
pub(crate) struct OffboardingArgs {
    /// Username, email address or ID. For a deleted user, the ID works for 90 days.
    #[arg(conflicts_with = "limit")]
    user: Option<String>,
    /// Also require a confirmation for each application that the user was allowed but never opened.
    #[arg(long, requires = "user", conflicts_with = "limit")]
    strict: bool,
    /// List complete offboardings too, of all who left from this time on: an RFC 3339 time, or a date for its start in UTC.
    #[arg(long, value_name = "TIME", value_parser = NonEmptyStringValueParser::new(), conflicts_with = "user")]
    since: Option<String>,
    /// The same for all who left before this time.
    #[arg(long, value_name = "TIME", value_parser = NonEmptyStringValueParser::new(), conflicts_with = "user")]
    until: Option<String>,
    /// Print CSV for a spreadsheet, with one row for each item.
    #[arg(long, conflicts_with = "limit")]
    csv: bool,
    #[command(flatten)]
    limit: Limit,
}

#[derive(Debug, Args)]
pub(crate) struct ConfirmArgs {
    /// Username, email address or ID.
    user: String,
    /// Client ID or name of the application.
    app: String,
}

/// The user is disabled, but may still have access somewhere. It has its own exit code.
#[derive(Debug, thiserror::Error)]
#[error("the offboarding is incomplete")]
pub(crate) struct IncompleteOffboarding;

pub(super) const EXAMPLES: &str = "Examples:
  conclave user offboard maya
  conclave user confirm-offboarding maya crm
  conclave user offboarding maya --strict --csv > maya.csv
  conclave user offboarding
  conclave user offboarding --since 2026-01-01 --until 2026-04-01 --csv > leavers.csv";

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
    let OffboardArgs { user, wait, strict } = args;
    let id = text(&send_disable(api, &user).await?, "id");

    let unknown = |error: Failure| {
        format!("the user {user} is disabled, but their offboarding cannot be read: {error}")
    };
    let offboarding = wait_for_applications(api, read_request(&id, strict), wait).await.map_err(unknown)?;
    if strict {
        require_evidence(&offboarding).map_err(unknown)?;
    }

    if !api.prints_json {
        print::line(&format!("Disabled the user {user}"))?;
    }
    print_offboarding(api, &offboarding)?;
    if is_complete(&offboarding) { Ok(()) } else { Err(IncompleteOffboarding.into()) }
}

pub(super) async fn show(api: &mut Connection, args: OffboardingArgs) -> Result<(), Failure> {
    let Some(user) = args.user else {
        let request = get(&["offboardings"])
            .query("since", args.since.map(complete_time))
            .query("until", args.until.map(complete_time));
        return if args.csv {
            print_csv(api, request).await
        } else {
            api.list(request, args.limit, LIST_COLUMNS).await
        };
    };

    let request = read_request(&user, args.strict);
    let offboarding = api.find(request.clone()).await?.ok_or_else(|| api.unknown("user", &user))?;
    if args.strict || args.csv {
        require_evidence(&offboarding)?;
    }

    if args.csv { print_csv(api, request).await } else { print_offboarding(api, &offboarding) }
}

pub(super) async fn confirm(api: &mut Connection, args: ConfirmArgs) -> Result<(), Failure> {
    let ConfirmArgs { user, app } = args;
    let offboarding =
        api.send(Request::new(Method::POST, &["users", &user, "offboarding", &app, "confirm"])).await?;

    let open = list_clients(&offboarding, is_open).join(", ");
    let rest =
        if open.is_empty() { describe_completion(&offboarding) } else { format!("Still open: {open}") };
    api.report(&offboarding, &format!("Confirmed that {user} has no access to {app}. {rest}"))
}

fn read_request(user: &str, is_strict: bool) -> Request {
    get(&["users", user, "offboarding"]).query("strict", is_strict.then_some(true))
}

/// An older node ignores the query, and its "complete" would pass for a strict one.
fn require_evidence(offboarding: &Value) -> Result<(), Failure> {
    if offboarding.get("unopened").is_none() {
        return Err("the cluster is too old for --strict and --csv: upgrade it".into());
    }
    Ok(())
}

async fn send_disable(api: &mut Connection, user: &str) -> Result<Value, Failure> {
    api.peek("user", user).await?;
    api.send(Request::new(Method::POST, &["users", user, "disable"])).await
}

async fn wait_for_applications(
    api: &mut Connection,
    request: Request,
    wait: Duration,
) -> Result<Value, Failure> {
    let started = Instant::now();
    let progress = Progress::new();
    loop {
        let offboarding = api.send(request.clone()).await?;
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

    let rows = list_rows(offboarding);
    if !rows.is_empty() {
        let mut listing = Listing::new(ITEM_COLUMNS, false);
        listing.add(&rows)?;
        listing.finish()?;
    }
    summarize(offboarding).iter().try_for_each(|line| print::line(line))
}

/// The items, and then the unopened applications, which are marked as such.
fn list_rows(offboarding: &Value) -> Vec<Value> {
    let mut rows = items(offboarding).to_vec();
    for mut item in list(offboarding, "unopened").iter().filter_map(Value::as_object).cloned() {
        item.insert("unopened".to_owned(), true.into());
        rows.push(item.into());
    }
    rows
}

/// What is left to do, with the commands for it.
fn summarize(offboarding: &Value) -> Vec<String> {
    let user = quote(&name_for_commands(offboarding));
    if text(offboarding, "status") == "active" {
        return vec![format!("The user is active. To end their access: conclave user offboard {user}")];
    }

    let mut lines = Vec::new();
    if is_complete(offboarding) {
        lines.push(describe_completion(offboarding));
    }
    if items(offboarding).iter().any(is_queued) {
        lines.push(format!(
            "Some applications have not responded yet. To check again: conclave user offboarding {user}"
        ));
        lines.push(
            "If a logout stays pending, the audit log has its error as client.notice-delayed.".to_owned(),
        );
    }

    let held = list_clients(offboarding, |item| is_open(item) && text(item, "reason") == "held");
    if !held.is_empty() {
        lines.push("If the held account is this user's, confirm its link, which deactivates it:".to_owned());
        lines.extend(
            held.iter().map(|app| format!("  conclave app provisioning confirm {} {user}", quote(app))),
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

/// "Complete" never stands without what it does not prove.
fn describe_completion(offboarding: &Value) -> String {
    let told = list_clients(offboarding, |item| text(item, "evidence") == "told");
    let unopened = list(offboarding, "unopened").iter().filter(|item| is_open(item));
    let unchecked: Vec<String> = unopened.map(|item| text(item, "client")).collect();

    let mut sentences = vec!["The offboarding is complete.".to_owned()];
    for (label, clients) in [("Told, but not verified", told), ("Never opened, and not checked", unchecked)] {
        if !clients.is_empty() {
            sentences.push(format!("{label}: {}.", clients.join(", ")));
        }
    }
    sentences.join(" ")
}

fn describe_item(item: &Value) -> String {
    let parts = [
        item.get("unopened").map(|_| "Allowed, but never opened".to_owned()),
        item.get("covers").map(|covers| format!("For {}", print::plain(covers))),
        Some(describe_evidence(item).unwrap_or_else(|| describe_reason(item))),
    ];
    parts.into_iter().flatten().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(". ")
}

fn describe_evidence(item: &Value) -> Option<String> {
    if let Some(by) = item.get("confirmed_by") {
        let name = item.get("confirmed_by_login").map_or_else(|| text(by, "id"), print::plain);
        return Some(format!("Confirmed by {name}"));
    }

    Some(match (text(item, "evidence").as_str(), text(item, "by").as_str()) {
        _ if is_open(item) => return None,
        (_, "conclave") => "Verified: Conclave rejects the user".to_owned(),
        (_, "backchannel_logout") => {
            "Told to sign out, but not verified; this leaves the account there".to_owned()
        }
        ("verified", _) => format!("Verified there at {}", local_time(item, "verified_at")),
        _ => "Told, but not verified".to_owned(),
    })
}

fn describe_reason(item: &Value) -> String {
    let error = text(item, "error");
    if !error.is_empty() {
        return error;
    }

    let reason = text(item, "reason");
    let details = match reason.as_str() {
        "queued" => "Waiting for the application",
        "paused" => "Provisioning is paused",
        "client_disabled" => "The application is disabled, so nothing is sent",
        "unlinked" => "The SCIM link was deleted before the deactivation",
        "no_channel" if text(item, "assumed") == "true" => "Had access, but no use is known; check there",
        "no_channel" => "Nothing reaches its sessions; end them there",
        "held" => "The link to a matching account waits for confirmation",
        "no_match" => "No account was found; look for one there",
        "active_not_shown" => "It does not show whether the account is active; check there",
        "own_account" => "May have an account that is not linked; look for one there",
        "never_opened" => "Check there",
        other => other,
    };
    details.to_owned()
}

/// The name of a deleted user may belong to somebody else by now, and a name with a leading hyphen would be a flag.
fn name_for_commands(offboarding: &Value) -> String {
    let login = text(offboarding, "login");
    let is_usable = !login.is_empty() && !login.starts_with('-') && text(offboarding, "status") != "deleted";
    if is_usable { login } else { text(offboarding, "user") }
}

/// The client IDs of the matching items, each once. Unopened applications count only if it is strict.
fn list_clients(offboarding: &Value, matches: fn(&Value) -> bool) -> Vec<String> {
    let is_strict = text(offboarding, "strict") == "true";
    let unopened = list(offboarding, "unopened").iter().filter(|_| is_strict);
    let matching = items(offboarding).iter().chain(unopened).filter(|item| matches(item));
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

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_summary_names_what_was_not_seen() {
        let summary = |is_strict: bool| {
            summarize(&json!({
                "user": "42", "status": "disabled", "strict": is_strict, "complete": !is_strict,
                "items": [{"client": "chat", "state": "ended", "evidence": "told"}],
                "unopened": [{"client": "aws", "state": "pending"}, {"client": "crm", "state": "ended"}],
            }))
        };

        assert_eq!(
            summary(false),
            [
                "The offboarding is complete. Told, but not verified: chat. Never opened, and not checked: aws."
            ]
        );
        assert_eq!(summary(true).last().unwrap(), "  conclave user confirm-offboarding 42 aws");
        assert!(require_evidence(&json!({"complete": true, "items": []})).is_err());
    }

    #[test]
    fn a_held_match_offers_both_confirmations() {
        let items = json!([{"client": "chat", "state": "pending", "reason": "held"}]);
        let summary = summarize(&json!({"user": "42", "status": "disabled", "items": items})).join("\n");

        assert!(summary.contains("conclave app provisioning confirm chat 42"), "{summary}");
        assert!(summary.contains("conclave user confirm-offboarding 42 chat"), "{summary}");
    }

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
