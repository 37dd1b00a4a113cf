//! `conclave audit list`. The other `audit` commands run on a node, or need none.

use std::num::NonZeroUsize;

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use serde_json::Value;

use super::connection::{Connection, ConnectionArgs, Limit, get};
use super::print::{self, Columns, text};
use crate::Failure;
use crate::clock::DATE_LENGTH;

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct AuditListArgs {
    #[command(flatten)]
    filters: Filters,
    /// Add a column with every changed field, from and to.
    #[arg(long)]
    changes: bool,
    /// Print OCSF events for a SIEM, one JSON object per line.
    #[arg(long, conflicts_with = "changes")]
    ocsf: bool,
    /// List the oldest records first.
    #[arg(long)]
    oldest_first: bool,
    /// List at most this many.
    #[arg(short = 'L', long, value_name = "COUNT", default_value = "50")]
    limit: NonZeroUsize,
    /// List all matching records.
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    #[command(flatten)]
    connection: ConnectionArgs,
}

// The API ignores an empty filter, and a script with an unset variable must not get all records.
#[derive(Debug, Args)]
struct Filters {
    /// Which log: changes and sign-ins (acts), access decisions (checks), or the denied sign-ins among those (denials).
    #[arg(long, value_parser = ["acts", "checks", "denials"], default_value = "acts")]
    trail: String,
    /// Event type. A final `*` matches any ending.
    #[arg(long, value_name = "EVENT", value_parser = NonEmptyStringValueParser::new())]
    action: Option<String>,
    /// Records by or about this user: a username, an email address or an ID.
    #[arg(long, value_name = "USER", value_parser = NonEmptyStringValueParser::new())]
    user: Option<String>,
    /// Actor: a user, a service account, `me`, `anonymous` or `system`.
    #[arg(long, value_name = "ACTOR", value_parser = NonEmptyStringValueParser::new())]
    by: Option<String>,
    /// An ID anywhere in the target, such as a client ID or the name of a role.
    #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    about: Option<String>,
    /// The whole target, such as `client/wiki`. A final `*` matches any ending.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    target: Option<String>,
    /// IP address that the request came from.
    #[arg(long, value_name = "IP", value_parser = NonEmptyStringValueParser::new())]
    address: Option<String>,
    /// Only successes (true), or only failures and denials (false).
    #[arg(long, value_name = "BOOL")]
    success: Option<bool>,
    /// Only records from this time on: an RFC 3339 time, or a date for its start in UTC.
    #[arg(long, value_name = "TIME", value_parser = NonEmptyStringValueParser::new())]
    since: Option<String>,
    /// Only records before this time.
    #[arg(long, value_name = "TIME", value_parser = NonEmptyStringValueParser::new())]
    until: Option<String>,
}

const EXAMPLES: &str = "Examples:
  conclave audit list --user maya
  conclave audit list --about wiki --action client.update --changes
  conclave audit list --trail checks --user maya --success false
  conclave audit list --since 2026-01-01 --until 2026-04-01 --all --json";

const COLUMNS: Columns = &[
    ("RECORD", |record| text(record, "sequence")),
    ("TIME", |record| text(record, "at")),
    ("EVENT", |record| text(record, "action")),
    ("DESCRIPTION", |record| text(record, "description")),
    ("CHANGES", list_changes),
];

impl AuditListArgs {
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let Filters { trail, action, user, by, about, target, address, success, since, until } = self.filters;
        let path: &[&str] = if self.ocsf { &["audit", "ocsf"] } else { &["audit"] };
        let request = get(path)
            .query("describe", Some(true))
            .query("order", Some(if self.oldest_first { "asc" } else { "desc" }))
            .query("trail", Some(trail))
            .query("action", action)
            .query("user", user)
            .query("by", by)
            .query("about", about)
            .query("target", target)
            .query("address", address)
            .query("success", success)
            .query("since", since.map(complete_time))
            .query("until", until.map(complete_time));
        let limit = if self.all { Limit::default() } else { Limit::at_most(self.limit) };
        let columns = match COLUMNS {
            [others @ .., _] if !self.changes => others,
            all => all,
        };

        let mut connection = Connection::open(&self.connection).await?;
        if self.ocsf {
            return connection
                .each_page(request, limit, &mut |events| events.iter().try_for_each(print::json_line))
                .await;
        }
        connection.list(request, limit, columns).await
    }
}

/// A date stands for its start in UTC.
pub(super) fn complete_time(text: String) -> String {
    if text.len() == DATE_LENGTH { format!("{text}T00:00:00Z") } else { text }
}

fn list_changes(record: &Value) -> String {
    let changes = record.get("changes").and_then(Value::as_array).into_iter().flatten();
    changes.map(|change| text(change, "text")).collect::<Vec<_>>().join("; ")
}

#[cfg(test)]
mod tests {
    use clap::Command;

    use super::*;

    #[test]
    fn an_empty_filter_is_refused() {
        let is_accepted = |flag: &str, value: &str| {
            Filters::augment_args(Command::new("list")).try_get_matches_from(["list", flag, value]).is_ok()
        };
        for flag in ["--action", "--user", "--by", "--about", "--target", "--address", "--since", "--until"] {
            assert!(is_accepted(flag, "x") && !is_accepted(flag, ""), "{flag}");
        }
    }
}
