//! `conclave access`: explains a decision, and runs the searches of the Authorization API.

use std::collections::BTreeMap;

use clap::{Args, Subcommand};
use conclave_client::native::{Request, Subject};
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Connection, Limit, get};
use super::print::{self, Columns, Listing, list, text};
use super::resources::{self, ResourceArg};
use crate::Failure;
use crate::terminal::{note, printable};

#[derive(Debug, Subcommand)]
pub(crate) enum AccessCommand {
    /// Show whether a user or service account may do something with a resource, and why.
    Explain {
        #[command(flatten)]
        subject: SubjectArgs,
        /// Action such as `read`, or a whole permission such as `record:read`.
        action: String,
        /// Resource, such as `record/42`.
        #[arg(value_name = "TYPE/ID")]
        resource: ResourceArg,
        #[command(flatten)]
        values: ValueArgs,
    },
    /// List the users who may do something with a resource.
    Subjects {
        /// Action such as `read`, or a whole permission such as `record:read`.
        action: String,
        /// Resource, such as `record/42`.
        #[arg(value_name = "TYPE/ID")]
        resource: ResourceArg,
        /// List service accounts instead of users.
        #[arg(long)]
        service_accounts: bool,
        #[command(flatten)]
        values: ValueArgs,
        #[command(flatten)]
        limit: Limit,
    },
    /// List the resources of a type with which a user or service account may do something.
    Resources {
        #[command(flatten)]
        subject: SubjectArgs,
        /// Action such as `read`, or a whole permission such as `record:read`.
        action: String,
        /// Resource type, such as `record`.
        #[arg(value_name = "TYPE", value_parser = resources::parse_type)]
        kind: String,
        #[command(flatten)]
        values: ValueArgs,
        #[command(flatten)]
        limit: Limit,
    },
    /// List what a user or service account may do with a resource.
    Actions {
        #[command(flatten)]
        subject: SubjectArgs,
        /// Resource, such as `record/42`.
        #[arg(value_name = "TYPE/ID")]
        resource: ResourceArg,
        #[command(flatten)]
        values: ValueArgs,
        #[command(flatten)]
        limit: Limit,
    },
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(crate) struct SubjectArgs {
    /// Username, email address or ID.
    #[arg(long)]
    user: Option<String>,
    /// Name or ID of a service account.
    #[arg(long, value_name = "NAME")]
    service_account: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct ValueArgs {
    /// Value of the request for conditions, such as `action.amount=500` or `context.ip=203.0.113.7`. It is read as JSON, or else as
    /// text. Can be repeated.
    #[arg(long = "with", value_name = "PATH=VALUE", value_parser = parse_value)]
    values: Vec<RequestValue>,
}

#[derive(Clone, Debug)]
struct RequestValue {
    /// From the top of an evaluation.
    keys: Vec<String>,
    value: Value,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave access explain --user maya read record/42
  conclave access explain --user maya refund order/7 --with action.amount=500
  conclave access subjects read record/42
  conclave access resources --user maya read record
  conclave access actions --service-account billing record/42";

const SUBJECT_COLUMNS: Columns = &[("SUBJECT", |subject| text(subject, "id"))];
const RESOURCE_COLUMNS: Columns = &[("RESOURCE", resources::name)];
const ACTION_COLUMNS: Columns = &[("ACTION", |action| text(action, "name"))];

/// The largest page of a search.
const PAGE: usize = 1000;

pub(super) async fn run(api: &mut Connection, command: AccessCommand) -> Result<(), Failure> {
    match command {
        AccessCommand::Explain { subject, action, resource, values } => {
            let body =
                json!({"subject": subject.resolve(), "action": {"name": action}, "resource": resource.0});
            explain(api, values.add_to(body)).await
        }
        AccessCommand::Subjects { action, resource, service_accounts, values, limit } => {
            let kind = if service_accounts { "service_account" } else { "user" };
            let body = json!({"subject": {"type": kind}, "action": {"name": action}, "resource": resource.0});
            search(api, "/access/v1/search/subject", values.add_to(body), limit, SUBJECT_COLUMNS).await
        }
        AccessCommand::Resources { subject, action, kind, values, limit } => {
            let body =
                json!({"subject": subject.resolve(), "action": {"name": action}, "resource": {"type": kind}});
            search(api, "/access/v1/search/resource", values.add_to(body), limit, RESOURCE_COLUMNS).await
        }
        AccessCommand::Actions { subject, resource, values, limit } => {
            let body = json!({"subject": subject.resolve(), "resource": resource.0});
            search(api, "/access/v1/search/action", values.add_to(body), limit, ACTION_COLUMNS).await
        }
    }
}

impl SubjectArgs {
    fn resolve(&self) -> Subject {
        match &self.service_account {
            Some(name) => Subject::service_account(name),
            None => Subject::user(self.user.as_deref().unwrap_or_default()),
        }
    }
}

impl ValueArgs {
    fn add_to(self, mut body: Value) -> Value {
        for RequestValue { keys, value } in self.values {
            let place = keys.into_iter().try_fold(&mut body, |object, key| {
                Some(object.as_object_mut()?.entry(key).or_insert_with(|| json!({})))
            });
            if let Some(place) = place {
                *place = value;
            }
        }
        body
    }
}

fn parse_value(text: &str) -> Result<RequestValue, &'static str> {
    const RULE: &str =
        "write PATH=VALUE, with a path that begins with subject., resource., action. or context.";
    let (path, value) = text.split_once('=').ok_or(RULE)?;
    let keys = match path.split_once('.').ok_or(RULE)? {
        ("context", _) => path.to_owned(),
        (root @ ("subject" | "resource" | "action"), rest) => format!("{root}.properties.{rest}"),
        _ => return Err(RULE),
    };

    let value = serde_json::from_str(value).unwrap_or_else(|_| value.into());
    Ok(RequestValue { keys: keys.split('.').map(str::to_owned).collect(), value })
}

async fn explain(api: &mut Connection, body: Value) -> Result<(), Failure> {
    let explanation = api.send(Request::new(Method::POST, &["explain"]).json(body).read_only()).await?;
    if api.prints_json {
        return print::json(&explanation);
    }

    let names = read_group_names(api, &explanation).await;
    let decision = if text(&explanation, "decision") == "true" { "allowed" } else { "denied" };
    let mut lines = vec![("decision", decision.to_owned()), ("reason", text(&explanation, "reason"))];
    for field in ["allowed_by", "closest"] {
        lines.extend(list(&explanation, field).iter().map(|grant| (field, describe_grant(grant, &names))));
    }
    for condition in list(&explanation, "conditions").iter().filter(|one| text(one, "holds") != "true") {
        lines.push((
            "not_met",
            format!("condition {} ({})", text(condition, "name"), text(condition, "state")),
        ));
        lines.extend(list(condition, "failed").iter().map(|test| ("failed", text(test, "reason"))));
    }
    print::pairs(&lines)?;

    if text(&explanation, "truncated") == "true" {
        note("There are more role bindings than are shown.");
    }
    Ok(())
}

/// `groups/NAME` for each `groups/ID` of an explanation, as far as the caller may read groups.
async fn read_group_names(api: &mut Connection, explanation: &Value) -> BTreeMap<String, String> {
    let mut paths = Vec::new();
    for grant in list(explanation, "allowed_by").iter().chain(list(explanation, "closest")) {
        paths.extend(list(grant, "through").iter().map(print::plain));
    }
    paths.sort_unstable();
    paths.dedup();

    let mut names = BTreeMap::new();
    for path in paths {
        let request = get(&["groups", path.trim_start_matches("groups/")]);
        let Ok(group) = api.send(request).await else { break };
        names.insert(path, format!("groups/{}", text(&group, "name")));
    }
    names
}

/// `role editor on folder/7 through groups/Legal (expired)`.
fn describe_grant(grant: &Value, names: &BTreeMap<String, String>) -> String {
    let paths = list(grant, "through").iter().map(print::plain);
    let groups: Vec<String> = paths.map(|path| names.get(&path).cloned().unwrap_or(path)).collect();
    let parts = [
        ("role", text(grant, "role")),
        ("on", text(grant, "on")),
        ("through", groups.join(", ")),
        ("until", text(grant, "expires_at")),
    ];
    let mut words: Vec<String> = parts
        .into_iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(word, value)| format!("{word} {value}"))
        .collect();

    match text(grant, "kind").as_str() {
        "" => {}
        "role" => words.push("(not assigned)".to_owned()),
        kind => words.push(format!("({})", kind.replace('_', " "))),
    }
    words.join(" ")
}

/// Prints the results of all pages.
async fn search(
    api: &mut Connection,
    path: &str,
    mut body: Value,
    limit: Limit,
    columns: Columns,
) -> Result<(), Failure> {
    let mut listing = Listing::new(columns, api.prints_json);
    let mut left = limit.count();
    let size = left.min(PAGE);

    crate::http::json::set(&mut body, "page", json!({"limit": size}));
    loop {
        let page = api.send(Request::with_path(Method::POST, path).json(body.clone()).read_only()).await?;
        let results = page.get("results").and_then(Value::as_array).ok_or("the response is not a list")?;
        listing.add(results.get(..left).unwrap_or(results.as_slice()))?;
        left = left.saturating_sub(results.len());

        // Even an empty page can have a next one.
        let token = page.pointer("/page/next_token").and_then(Value::as_str).unwrap_or_default();
        if left == 0 || token.is_empty() {
            break;
        }
        crate::http::json::set(&mut body, "page", json!({"limit": size, "token": token}));
    }

    // An aligned listing says so itself.
    let is_silent = !matches!(listing, Listing::Aligned(..));
    listing.finish()?;
    if left == limit.count() {
        if is_silent {
            note("No results");
        }
        note_unknown_subject(api, &body).await;
    }
    Ok(())
}

/// A search does not reject an unknown subject: it finds nothing.
async fn note_unknown_subject(api: &mut Connection, body: &Value) {
    let Some(id) = body.pointer("/subject/id").and_then(Value::as_str) else { return };
    let is_user = body.pointer("/subject/type").and_then(Value::as_str) == Some("user");
    let (collection, noun) =
        if is_user { ("users", "user") } else { ("service-accounts", "service account") };

    if id == "me" {
        note("`me` does not stand for the caller here: pass a name or an ID.");
    } else if api.lacks(collection, id).await.unwrap_or(false) {
        note(&printable(&format!("No {noun} has the name or ID {id}.")));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grant_shows_only_the_parts_that_it_has() {
        let names = BTreeMap::from([("groups/2".to_owned(), "groups/Legal".to_owned())]);
        for (grant, expected) in [
            (
                json!({"role": "a", "through": ["groups/1", "groups/2"]}),
                "role a through groups/1, groups/Legal",
            ),
            (json!({"role": "editor", "on": "folder/7", "through": []}), "role editor on folder/7"),
            (json!({"kind": "role", "role": "editor"}), "role editor (not assigned)"),
            (
                json!({"kind": "not_inherited", "role": "a", "on": "folder/7", "through": ["groups/1"]}),
                "role a on folder/7 through groups/1 (not inherited)",
            ),
        ] {
            assert_eq!(describe_grant(&grant, &names), expected);
        }
    }
}
