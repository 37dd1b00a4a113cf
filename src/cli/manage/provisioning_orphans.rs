//! `conclave app provisioning orphans` and `deactivate`.

use std::collections::BTreeSet;
use std::time::Duration;

use conclave_client::native::Request;
use conclave_domain::provisioning::MAX_ENTRIES;
use conclave_domain::provisioning::orphans::MAX_QUEUED;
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
    ("DEACTIVATION", |account| account.get("deactivation").map_or_default(|last| text(last, "state"))),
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
    if !missing.is_empty() {
        check_complete(&last_part)?;
    }

    // An account leaves the list before its result is stored.
    let earlier = api.all(get(&["clients", client, "provisioning", "deactivations"])).await?;
    let sent = list_ids(&earlier, &["queued", "verified", "told", "unverified"]);
    if let Some(id) = missing.iter().find(|id| !sent.contains(id.as_str())) {
        return Err(printable(&format!("{client} has no orphaned account with the ID {id}")).into());
    }
    if !missing.is_empty() {
        note(&format!("Skipped {}: already deactivated", counted(missing.len() as u64, "account")));
    }
    if selected.is_empty() {
        return api.report(&Value::Null, "Nothing is left to deactivate");
    }
    check_limit(&selected, &earlier)?;

    for account in &selected {
        let [name, id, reason] = ["user_name", "remote_id", "reason"].map(|field| text(account, field));
        note(&printable(&format!("{name} ({id}, {reason}) would be deactivated")));
    }
    let count = counted(selected.len() as u64, "account");
    api.confirm(confirmation, &format!("Deactivate {count} of {client}")).await?;

    let mut queue = Value::Null;
    for batch in selected.chunks(MAX_ENTRIES) {
        let ids: Vec<String> = batch.iter().map(|account| text(account, "remote_id")).collect();
        let body = json!({"remote_ids": ids, "connection_id": text(&last_part, "connection_id")});
        let request = Request::new(Method::POST, &["clients", client, "provisioning", "deactivations"]);
        queue = api.send(request.json(body)).await?;
    }

    let remark = if text(&queue, "paused") == "true" {
        "Nothing is sent while provisioning is paused or the application is disabled"
    } else {
        "See `conclave app provisioning deactivations` for the results"
    };
    api.report(&queue, &format!("Queued {}. {remark}", counted(selected.len() as u64, "deactivation")))
}

fn list_ids(deactivations: &[Value], states: &[&str]) -> BTreeSet<String> {
    let matching = deactivations.iter().filter(|one| states.contains(&text(one, "state").as_str()));
    matching.map(|one| text(one, "remote_id")).collect()
}

/// The server would accept the first batches, and reject the rest.
fn check_limit(selected: &[&Value], earlier: &[Value]) -> Result<(), Failure> {
    let mut queued = list_ids(earlier, &["queued"]);
    queued.extend(selected.iter().map(|account| text(account, "remote_id")));
    if queued.len() <= MAX_QUEUED {
        return Ok(());
    }

    let limit = counted(MAX_QUEUED as u64, "deactivation");
    let excess = counted((queued.len() - MAX_QUEUED) as u64, "account");
    Err(format!("nothing was queued: at most {limit} can wait at a time. Leave {excess} for later").into())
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_counts_each_waiting_account_once() {
        let accounts: Vec<Value> = (0..MAX_QUEUED).map(|id| json!({"remote_id": id.to_string()})).collect();
        let selected: Vec<&Value> = accounts.iter().collect();

        for (id, state, fits) in [("0", "queued", true), ("x", "verified", true), ("x", "queued", false)] {
            let earlier = [json!({"remote_id": id, "state": state})];
            assert_eq!(check_limit(&selected, &earlier).is_ok(), fits, "{id} {state}");
        }
    }
}
