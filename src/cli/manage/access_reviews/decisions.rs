//! `conclave review keep` and `remove`: selects among the caller's open items, and decides them.

use std::collections::BTreeMap;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use conclave_client::native::Request;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{COLLECTION, name_grant, post};
use crate::Failure;
use crate::domain::access_review::{MAX_DECISIONS, ReviewItemId};
use crate::manage::access_requests::name_party;
use crate::manage::connection::{Confirmation, Connection, get, items};
use crate::manage::preview::{DryRun, name_privilege};
use crate::manage::print::{self, list, member, text};
use crate::terminal::{counted, note, printable};

#[derive(Debug, Args)]
pub(crate) struct DecisionArgs {
    /// Number of the review.
    review: String,
    /// The ID of an item, or the login or ID of a user for all of that user's items.
    #[arg(value_name = "ITEM", required_unless_present = "all", value_parser = NonEmptyStringValueParser::new())]
    names: Vec<String>,
    /// All of your open items.
    #[arg(long, conflicts_with = "names")]
    all: bool,
    /// Only items that grant the group, role or application with this name.
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    grant: Option<String>,
    /// Why. It stays in the evidence, so leave out personal data.
    #[arg(long, value_name = "TEXT")]
    comment: Option<String>,
}

pub(super) async fn keep(api: &mut Connection, args: &DecisionArgs) -> Result<(), Failure> {
    let selected = args.read_items(api).await?;

    let mut decided: Vec<Value> = Vec::new();
    for batch in selected.chunks(MAX_DECISIONS) {
        match api.send(args.build_request(batch, "keep", false)).await {
            Ok(outcome) => decided.extend_from_slice(items(&outcome)),
            Err(error) if decided.is_empty() => return Err(error),
            Err(error) => {
                return Err(format!("{error}\nThe first {} items were decided.", decided.len()).into());
            }
        }
    }

    let outcome = json!({"items": decided});
    let gone = count_state(&outcome, "removed");
    if gone > 0 {
        note(&format!("{} had already ended.", counted(gone, "grant")));
    }
    api.report(&outcome, &format!("Kept {}", counted(count_state(&outcome, "kept"), "item")))
}

pub(super) async fn remove(
    api: &mut Connection,
    args: &DecisionArgs,
    confirmation: Confirmation,
    preview: DryRun,
) -> Result<(), Failure> {
    let selected = args.read_items(api).await?;
    // The preview of one batch would count on the grants that the next one removes.
    if !(1..=MAX_DECISIONS).contains(&selected.len()) {
        return Err(format!("select 1 to {MAX_DECISIONS} open items, not {}", selected.len()).into());
    }

    if preview.dry_run || !confirmation.yes {
        let outcome = api.send(args.build_request(&selected, "remove", true).read_only()).await?;
        let lines = describe_preview(&selected, &outcome);
        match (preview.dry_run, api.prints_json) {
            (true, true) => return print::json(&outcome),
            (true, false) => {
                return print::bytes(format!("{lines}\nDry run: nothing was changed.\n").as_bytes());
            }
            (false, _) => note(&lines),
        }
    }
    api.confirm(confirmation, &format!("Remove {}", counted(selected.len() as u64, "grant"))).await?;

    let outcome = api.send(args.build_request(&selected, "remove", false)).await?;
    if let Some(pending) = describe_pending(&outcome) {
        note(&pending);
    }
    api.report(&outcome, &format!("Removed {}", counted(count_state(&outcome, "removed"), "item")))
}

impl DecisionArgs {
    async fn read_items(&self, api: &mut Connection) -> Result<Vec<Value>, Failure> {
        let request =
            get(&[COLLECTION, &self.review, "items"]).query("state", Some("open")).query("mine", Some(true));
        let open = api.all(request).await?;
        self.select(open).map_err(|problem| {
            printable(&format!("{problem}: see `conclave review items {}`", self.review)).into()
        })
    }

    fn select(&self, mut open: Vec<Value>) -> Result<Vec<Value>, String> {
        if let Some(grant) = &self.grant {
            open.retain(|item| has_text(item, "/grant/name", grant));
            if open.is_empty() {
                return Err(format!("you have no open item that grants {grant}"));
            }
        }
        if self.all {
            return Ok(open);
        }

        let mut selected = BTreeMap::new();
        for name in &self.names {
            let field = choose_field(name);
            let found: Vec<&Value> = open.iter().filter(|item| has_text(item, field, name)).collect();
            let first = found.first().ok_or_else(|| format!("you have no open item for {name}"))?;
            if found.iter().any(|item| item.get("holder") != first.get("holder")) {
                return Err(format!("{name} is ambiguous, so pass the ID of an item"));
            }
            selected.extend(found.into_iter().map(|item| (text(item, "id"), item.clone())));
        }
        Ok(selected.into_values().collect())
    }

    fn build_request(&self, batch: &[Value], decision: &str, is_dry_run: bool) -> Request {
        let decide =
            |item: &Value| json!({"id": text(item, "id"), "decision": decision, "comment": self.comment});
        let decisions: Vec<Value> = batch.iter().map(decide).collect();
        post(&self.review, "decisions").json(json!({"items": decisions, "dry_run": is_dry_run}))
    }
}

/// What looks like an ID is never a login: else a user could be named after another's item, and get its decision.
fn choose_field(name: &str) -> &'static str {
    if name.parse::<ReviewItemId>().is_ok() {
        "/id"
    } else if Uuid::try_parse(name).is_ok() {
        "/holder/id"
    } else {
        "/holder/login"
    }
}

fn has_text(item: &Value, pointer: &str, wanted: &str) -> bool {
    item.pointer(pointer)
        .and_then(Value::as_str)
        .is_some_and(|found| found.to_lowercase() == wanted.to_lowercase())
}

fn describe_preview(selected: &[Value], outcome: &Value) -> String {
    let describe =
        |item: &Value| format!("{} loses the {}", name_party(member(item, "holder")), name_grant(item));
    let mut lines: Vec<String> = selected.iter().map(describe).collect();

    for loss in list(outcome, "losses") {
        let name = name_privilege(&text(loss, "kind"), &text(loss, "name"), None);
        lines.push(format!(
            "{name}: lost by {}, kept in another way by {}",
            text(loss, "lost"),
            text(loss, "kept")
        ));
    }
    lines.extend(describe_pending(outcome));
    if text(outcome, "complete") == "false" {
        lines.push("Incomplete: the change is too large to compare. More may be lost.".to_owned());
    }
    lines.iter().map(|line| printable(line)).collect::<Vec<_>>().join("\n")
}

fn describe_pending(outcome: &Value) -> Option<String> {
    let pending = count_state(outcome, "removal_pending");
    let grants = counted(pending, "grant");
    (pending > 0).then(|| {
        format!(
            "{grants} will stay until removed in the directory, identity provider or configuration files."
        )
    })
}

fn count_state(outcome: &Value, state: &str) -> u64 {
    items(outcome).iter().filter(|item| text(item, "state") == state).count() as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    const ITEM: &str = "1-u-2c9a8f8e-6d0b-4f5e-9a51-0d7c6f1f8b11";

    fn select(names: &[&str], grant: Option<&str>) -> Result<Vec<String>, String> {
        let rows = [
            (ITEM, 1, "ann", "Ops"),
            ("b", 1, "ann", "Dev"),
            ("c", 2, ITEM, "Ops"),
            ("d", 3, "ci", "Ops"),
            ("e", 4, "ci", "Ops"),
        ];
        let open = rows.map(|(id, holder, login, group)| json!({"id": id, "holder": {"id": holder, "login": login}, "grant": {"name": group}}));
        let args = DecisionArgs {
            review: "1".to_owned(),
            names: names.iter().copied().map(str::to_owned).collect(),
            all: names.is_empty(),
            grant: grant.map(str::to_owned),
            comment: None,
        };
        Ok(args.select(open.into())?.iter().map(|item| text(item, "id")).collect())
    }

    #[test]
    fn each_name_selects_the_items_of_exactly_one_holder() {
        assert_eq!(select(&["Ann", ITEM], None).unwrap(), [ITEM, "b"]);
        assert_eq!(select(&["ann"], Some("dev")).unwrap(), ["b"]);
        assert_eq!(select(&[], Some("Ops")).unwrap().len(), 4);

        assert!(select(&["ci"], None).unwrap_err().contains("ambiguous"));
        assert!(select(&["ann", "bob"], None).unwrap_err().contains("bob"));
        assert!(select(&[], Some("Oops")).is_err());
    }
}
