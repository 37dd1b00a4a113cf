//! `conclave user sign-in-failures`.

use clap::Args;
use serde_json::Value;

use super::connection::{Connection, get};
use super::print::{self, Columns, Listing, text};
use crate::Failure;
use crate::terminal::{note, printable};

#[derive(Debug, Args)]
pub(crate) struct FailuresArgs {
    /// Username, email address or ID.
    user: String,
    /// Print the failures as CSV.
    #[arg(long, conflicts_with = "json")]
    csv: bool,
}

const COLUMNS: Columns = &[
    ("TIME", |failure| text(failure, "at")),
    ("COUNT", |failure| text(failure, "count")),
    ("APPLICATION", |failure| text(failure, "application")),
    ("IP ADDRESS", |failure| text(failure, "ip_address")),
    ("CAUSE", |failure| text(failure, "message")),
];

pub(super) async fn run(api: &mut Connection, args: FailuresArgs) -> Result<(), Failure> {
    api.peek("user", &args.user).await?;
    let request = get(&["users", &args.user, "sign-in-failures"]);
    if args.csv {
        return print::bytes(api.response(request.query("format", Some("csv"))).await?.body());
    }

    let report = api.send(request).await?;
    if api.prints_json {
        return print::json(&report);
    }

    if let Some(obstacle) = report.get("obstacle") {
        note(&printable(&format!("Cannot sign in now: {}", text(obstacle, "message"))));
    }
    let mut listing = Listing::new(COLUMNS, false);
    listing.add(report.get("failures").and_then(Value::as_array).map_or(&[], Vec::as_slice))?;
    listing.finish()
}
