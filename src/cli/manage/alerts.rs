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
  conclave alert block 203.0.113.7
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
    /// Block passwords from an IP address for 7 days.
    Block {
        /// An IPv6 address blocks its /64.
        address: String,
    },
    /// Unblock an IP address.
    Unblock {
        /// The blocked address.
        address: String,
    },
    /// List the blocked IP addresses.
    Blocked,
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

const BLOCKED: &str = "blocked-addresses";
const BLOCK_COLUMNS: Columns =
    &[("IP ADDRESS", |block| text(block, "address")), ("UNTIL", |block| text(block, "expires_at"))];

pub(super) async fn run(api: &mut Connection, command: AlertCommand) -> Result<(), Failure> {
    match command {
        AlertCommand::List => list(api, "alerts", COLUMNS).await,
        AlertCommand::Blocked => list(api, BLOCKED, BLOCK_COLUMNS).await,
        AlertCommand::Block { address } => {
            let blocked =
                if address.contains(':') { format!("the /64 network of {address}") } else { address.clone() };
            api.change(
                Request::new(Method::PUT, &[BLOCKED, &address]),
                &format!("Blocked {blocked} for 7 days"),
            )
            .await
        }
        AlertCommand::Unblock { address } => {
            api.change(Request::new(Method::DELETE, &[BLOCKED, &address]), &format!("Unblocked {address}"))
                .await
        }
        AlertCommand::Dismiss { id } => {
            let request = Request::new(Method::DELETE, &["alerts", id.to_string().as_str()]);
            api.change(request, &format!("Dismissed alert {id}")).await
        }
        AlertCommand::Settings(args) => configure(api, args).await,
    }
}

async fn list(api: &mut Connection, collection: &str, columns: Columns) -> Result<(), Failure> {
    let page = api.send(get(&[collection])).await?;
    let mut listing = Listing::new(columns, api.prints_json);
    listing.add(items(&page))?;
    listing.finish()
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
