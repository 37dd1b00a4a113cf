//! `conclave alert`.

use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Connection, get, items};
use super::print::{Columns, Listing, text};
use crate::Failure;

pub(super) const EXAMPLES: &str = "Examples:
  conclave alert list
  conclave alert dismiss 1042
  conclave alert settings --email true";

#[derive(Debug, Subcommand)]
pub(crate) enum AlertCommand {
    /// List the open alerts, the newest first.
    List,
    /// Dismiss an alert.
    Dismiss {
        /// ID of the alert.
        id: u64,
    },
    /// Show or change when failed sign-ins raise an alert.
    Settings(AlertSettingsArgs),
}

#[derive(Debug, Args)]
pub(crate) struct AlertSettingsArgs {
    /// For how many users the sign-ins from one IP address must fail within an hour. 0 disables this alert.
    #[arg(long, value_name = "NUMBER")]
    spraying_users: Option<u8>,
    /// How many sign-ins of one user must fail within an hour. 0 disables this alert.
    #[arg(long, value_name = "NUMBER")]
    user_failures: Option<u8>,
    /// Whether administrators get an email.
    #[arg(long, value_name = "BOOL")]
    email: Option<bool>,
}

const COLUMNS: Columns = &[
    ("ID", |alert| text(alert, "id")),
    ("KIND", |alert| text(alert, "kind")),
    ("IP ADDRESS", |alert| text(alert, "address")),
    ("USERS", |alert| text(alert, "users")),
    ("ATTEMPTS", |alert| text(alert, "attempts")),
    ("LAST ATTEMPT", |alert| text(alert, "last_at")),
    ("USER", |alert| text(alert, "user")),
    ("SUMMARY", |alert| text(alert, "is_summary")),
];

pub(super) async fn run(api: &mut Connection, command: AlertCommand) -> Result<(), Failure> {
    match command {
        AlertCommand::List => {
            let page = api.send(get(&["alerts"])).await?;
            let mut listing = Listing::new(COLUMNS, api.prints_json);
            listing.add(items(&page))?;
            listing.finish()
        }
        AlertCommand::Dismiss { id } => {
            let request = Request::new(Method::DELETE, &["alerts", id.to_string().as_str()]);
            api.change(request, &format!("Dismissed alert {id}")).await
        }
        AlertCommand::Settings(args) => configure(api, args).await,
    }
}

async fn configure(api: &mut Connection, args: AlertSettingsArgs) -> Result<(), Failure> {
    let settings = api.send(get(&["settings"])).await?;
    let stored = settings.get("alerts").and_then(Value::as_object).cloned().unwrap_or_default();

    let mut rule = stored.clone();
    for (name, value) in [
        ("spraying_users", args.spraying_users.map(Value::from)),
        ("user_failures", args.user_failures.map(Value::from)),
        ("email", args.email.map(Value::from)),
    ] {
        rule.extend(value.map(|value| (name.to_owned(), value)));
    }

    if rule != stored {
        api.send(Request::new(Method::PATCH, &["settings"]).json(json!({"alerts": rule}))).await?;
    }
    api.show(&Value::Object(rule))
}
