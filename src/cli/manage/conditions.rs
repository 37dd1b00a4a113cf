//! `conclave condition`.

use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::Value;

use super::connection::{Confirmation, Connection, get};
use super::objects::list_all;
use super::print::{self, Columns, list, text};
use crate::{BadInput, Failure};

pub(super) const EXAMPLES: &str = r#"Examples:
  conclave condition set refund-limit --permission order:refund --if '{"path": "action.amount", "op": "le", "value": 500}'
  conclave condition report refund-limit
  conclave condition set refund-limit --state enforced"#;

#[derive(Debug, Subcommand)]
pub(crate) enum ConditionCommand {
    /// List conditions.
    #[command(alias = "ls")]
    List,
    /// Show a condition.
    #[command(alias = "view")]
    Show {
        /// Name of the condition.
        name: String,
    },
    /// Create a condition, or change its permissions, its tests or its state.
    Set(SetConditionArgs),
    /// Show the checks that a condition has denied in the last 7 days, or would have.
    Report {
        /// Name of the condition.
        name: String,
    },
    /// Delete a condition, so that roles alone grant its permissions.
    Delete {
        /// Name of the condition.
        name: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Debug, Args)]
pub(crate) struct SetConditionArgs {
    /// Name of the condition.
    name: String,
    /// Permission that it restricts. Can be repeated.
    #[arg(long = "permission", value_name = "PERMISSION", value_delimiter = ',')]
    permissions: Vec<String>,
    /// Test in JSON, or a list of tests that must all hold. Repeat it for alternatives, of which one must hold.
    #[arg(long = "if", value_name = "JSON", value_parser = parse_alternative)]
    alternatives: Vec<Value>,
    /// A new condition is report-only: it counts what it would deny.
    #[arg(long, value_parser = ["report_only", "enforced"])]
    state: Option<String>,
}

const COLLECTION: &str = "conditions";
const COLUMNS: Columns = &[
    ("NAME", |condition| text(condition, "name")),
    ("STATE", |condition| text(condition, "state")),
    ("PERMISSIONS", |condition| text(condition, "permissions")),
];

pub(super) async fn run(api: &mut Connection, command: ConditionCommand) -> Result<(), Failure> {
    match command {
        ConditionCommand::List => list_all(api, get(&[COLLECTION]), COLUMNS).await,
        ConditionCommand::Show { name } => show(api, &name).await,
        ConditionCommand::Set(args) => set(api, args).await,
        ConditionCommand::Report { name } => show_report(api, &name).await,
        ConditionCommand::Delete { name, confirmation } => {
            api.peek("condition", &name).await?;
            api.confirm(confirmation, &format!("Delete the condition {name}")).await?;
            let request = Request::new(Method::DELETE, &[COLLECTION, name.as_str()]);
            api.change(request, &format!("Deleted condition {name}")).await
        }
    }
}

async fn show(api: &mut Connection, name: &str) -> Result<(), Failure> {
    let found = api.find(get(&[COLLECTION, name])).await?.ok_or_else(|| api.unknown("condition", name))?;
    if api.prints_json {
        return print::json(&found);
    }

    let mut lines = Vec::from(["name", "state", "permissions"].map(|field| (field, text(&found, field))));
    for (position, tests) in list(&found, "any").iter().enumerate() {
        lines.push((if position == 0 { "if" } else { "or if" }, tests.to_string()));
    }
    print::pairs(&lines)
}

async fn show_report(api: &mut Connection, name: &str) -> Result<(), Failure> {
    let report =
        api.find(get(&[COLLECTION, name, "report"])).await?.ok_or_else(|| api.unknown("condition", name))?;
    if api.prints_json {
        return print::json(&report);
    }

    let mut lines = vec![("failed checks", text(&report, "count"))];
    let recent = list(&report, "recent").iter();
    lines.extend(recent.map(|one| ("recent", format!("{} {}", text(one, "at"), text(one, "check")))));
    print::pairs(&lines)
}

async fn set(api: &mut Connection, args: SetConditionArgs) -> Result<(), Failure> {
    let SetConditionArgs { name, permissions, alternatives, state } = args;
    let current = api.find(get(&[COLLECTION, name.as_str()])).await?;
    if current.is_none() && (permissions.is_empty() || alternatives.is_empty()) {
        return Err(BadInput(format!(
            "there is no condition {name}: to create it, pass --permission and --if"
        ))
        .into());
    }

    let mut body = current.as_ref().and_then(Value::as_object).cloned().unwrap_or_default();
    body.extend((!permissions.is_empty()).then(|| ("permissions".to_owned(), permissions.into())));
    body.extend((!alternatives.is_empty()).then(|| ("any".to_owned(), alternatives.into())));
    body.extend(state.map(|state| ("state".to_owned(), state.into())));
    let saved =
        api.send(Request::new(Method::PUT, &[COLLECTION, name.as_str()]).json(Value::Object(body))).await?;

    let verb = if current.is_some() { "Updated" } else { "Created" };
    api.report(&saved, &format!("{verb} condition {name}, which is {}", text(&saved, "state")))
}

fn parse_alternative(json: &str) -> Result<Value, String> {
    let given: Value = serde_json::from_str(json).map_err(|error| format!("not JSON: {error}"))?;
    Ok(if given.is_array() { given } else { Value::Array(vec![given]) })
}
