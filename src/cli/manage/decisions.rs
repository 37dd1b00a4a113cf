//! `conclave access`: explains a decision, and runs the searches of the Authorization API.

use clap::{Args, Subcommand};
use conclave_client::native::{Request, Subject};
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Connection, Limit};
use super::print::{self, Columns, Listing, list, text};
use super::resources::{self, ResourceArg};
use crate::Failure;
use crate::terminal::note;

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
        limit: Limit,
    },
    /// List the resources of a type with which a user or service account may do something.
    Resources {
        #[command(flatten)]
        subject: SubjectArgs,
        /// Action such as `read`, or a whole permission such as `record:read`.
        action: String,
        /// Resource type, such as `record`.
        #[arg(value_name = "TYPE")]
        kind: String,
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

pub(super) const EXAMPLES: &str = "Examples:
  conclave access explain --user maya read record/42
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
        AccessCommand::Explain { subject, action, resource } => {
            let body =
                json!({"subject": subject.resolve(), "action": {"name": action}, "resource": resource.0});
            explain(api, body).await
        }
        AccessCommand::Subjects { action, resource, service_accounts, limit } => {
            let kind = if service_accounts { "service_account" } else { "user" };
            let body = json!({"subject": {"type": kind}, "action": {"name": action}, "resource": resource.0});
            search(api, "/access/v1/search/subject", body, limit, SUBJECT_COLUMNS).await
        }
        AccessCommand::Resources { subject, action, kind, limit } => {
            let body =
                json!({"subject": subject.resolve(), "action": {"name": action}, "resource": {"type": kind}});
            search(api, "/access/v1/search/resource", body, limit, RESOURCE_COLUMNS).await
        }
        AccessCommand::Actions { subject, resource, limit } => {
            let body = json!({"subject": subject.resolve(), "resource": resource.0});
            search(api, "/access/v1/search/action", body, limit, ACTION_COLUMNS).await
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

async fn explain(api: &mut Connection, body: Value) -> Result<(), Failure> {
    let explanation = api.send(Request::new(Method::POST, &["explain"]).json(body).read_only()).await?;
    if api.prints_json {
        return print::json(&explanation);
    }

    let decision = if text(&explanation, "decision") == "true" { "allowed" } else { "denied" };
    let mut lines = vec![("decision", decision.to_owned()), ("reason", text(&explanation, "reason"))];
    for field in ["allowed_by", "closest"] {
        lines.extend(list(&explanation, field).iter().map(|grant| (field, describe_grant(grant))));
    }
    print::pairs(&lines)?;

    if text(&explanation, "truncated") == "true" {
        note("There are more role bindings than are shown.");
    }
    Ok(())
}

/// `role editor on folder/7 through groups/ID (expired)`.
fn describe_grant(grant: &Value) -> String {
    let parts = [("role", "role"), ("on", "on"), ("through", "through"), ("until", "expires_at")];
    let present = parts.into_iter().map(|(word, field)| (word, text(grant, field)));
    let mut words: Vec<String> = present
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
            return listing.finish();
        }
        crate::http::json::set(&mut body, "page", json!({"limit": size, "token": token}));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grant_shows_only_the_parts_that_it_has() {
        for (grant, expected) in [
            (json!({"role": "editor", "on": "folder/7", "through": []}), "role editor on folder/7"),
            (json!({"kind": "role", "role": "editor"}), "role editor (not assigned)"),
            (
                json!({"kind": "not_inherited", "role": "a", "on": "folder/7", "through": ["groups/1"]}),
                "role a on folder/7 through groups/1 (not inherited)",
            ),
        ] {
            assert_eq!(describe_grant(&grant), expected);
        }
    }
}
