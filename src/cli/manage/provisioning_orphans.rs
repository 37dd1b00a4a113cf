//! `conclave app provisioning orphans` and `deactivate`.

use std::collections::BTreeSet;
use std::time::Duration;

use conclave_client::native::Request;
use conclave_domain::provisioning::MAX_ENTRIES;
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Confirmation, Connection, get};
use super::print::{self, Columns, Listing, text};
use super::provisioning_preview::TIME_LIMIT;
use crate::Failure;
use crate::terminal::{counted, note, printable};

const COLUMNS: Columns = &[
    ("REMOTE ID", |account| text(account, "remote_id")),
    ("REMOTE NAME", |account| text(account, "user_name")),
    ("ACTIVE", |account| account.get("active").map_or("unknown", |_| "yes").to_owned()),
    ("REASON", |account| text(account, "reason")),
    ("USER", |account| text(account, if account.get("login").is_some() { "login" } else { "user_id" })),
    ("DEACTIVATION", |account| {
        account.get("deactivation").map(|last| text(last, "state")).unwrap_or_default()
    }),
];

pub(super) const RESULT_COLUMNS: Columns = &[
    ("REMOTE ID", |result| text(result, "remote_id")),
    ("STATE", |result| text(result, "state")),
    ("TIME", |result| text(result, "at")),
    ("ERROR", |result| text(result, "error")),
];

pub(super) async fn list(api: &mut Connection, client: &str) -> Result<(), Failure> {
    let (accounts, last_part) = read_all(api, client).await?;

    let mut listing = Listing::new(COLUMNS, api.prints_json);
    listing.add(&accounts)?;
    listing.finish()?;
    check_complete(&last_part)
}

pub(super) async fn deactivate(
    api: &mut Connection,
    client: &str,
    remote_ids: &[String],
    confirmation: Confirmation,
) -> Result<(), Failure> {
    let (accounts, last_part) = read_all(api, client).await?;
    let mut missing: BTreeSet<&String> = remote_ids.iter().collect();
    let selected: Vec<&Value> =
        accounts.iter().filter(|account| missing.remove(&text(account, "remote_id"))).collect();
    if let Some(id) = missing.first() {
        check_complete(&last_part)?;
        return Err(printable(&format!("{client} has no orphaned account with the ID {id}")).into());
    }

    for account in &selected {
        let [name, id, reason] = ["user_name", "remote_id", "reason"].map(|field| text(account, field));
        note(&printable(&format!("{name} ({id}, {reason}) would be deactivated")));
    }
    let count = counted(selected.len() as u64, "account");
    api.confirm(confirmation, &format!("Deactivate {count} of {client}")).await?;

    for batch in selected.chunks(MAX_ENTRIES) {
        let ids: Vec<String> = batch.iter().map(|account| text(account, "remote_id")).collect();
        let body = json!({"remote_ids": ids, "connection_id": text(&last_part, "connection_id")});
        let request = Request::new(Method::POST, &["clients", client, "provisioning", "deactivations"]);
        let queue = api.send(request.json(body)).await?;

        let remark = if text(&queue, "paused") == "true" {
            "Nothing is sent while provisioning is paused or the application is disabled"
        } else {
            "See `conclave app provisioning deactivations` for the results"
        };
        api.report(&queue, &format!("Queued {}. {remark}", counted(ids.len() as u64, "deactivation")))?;
    }
    Ok(())
}

/// The accounts of all parts, and the last part.
async fn read_all(api: &mut Connection, client: &str) -> Result<(Vec<Value>, Value), Failure> {
    let request = get(&["clients", client, "provisioning", "orphans"]).time_limit(TIME_LIMIT);
    let mut accounts = Vec::new();
    let mut cursor = None::<String>;
    loop {
        let part = api.send(request.clone().query("cursor", cursor)).await?;
        accounts.extend_from_slice(print::list(&part, "accounts"));

        cursor = part.get("next").map(print::plain);
        if cursor.is_none() {
            return Ok((accounts, part));
        }
        if let Some(seconds) = part.get("retry_after_s").and_then(Value::as_u64) {
            tokio::time::sleep(Duration::from_secs(seconds)).await;
        }
    }
}

fn check_complete(last_part: &Value) -> Result<(), Failure> {
    if text(last_part, "complete") == "true" {
        return Ok(());
    }
    let cause = last_part
        .get("error")
        .and_then(Value::as_str)
        .unwrap_or("the application has not listed all its accounts");
    Err(printable(&format!("the list is incomplete: {cause}")).into())
}
