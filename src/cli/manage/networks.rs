//! `conclave network`.

use std::path::{Path, PathBuf};

use clap::Subcommand;
use conclave_client::native::Request;
use hyper::Method;
use serde_json::json;

use super::connection::{Confirmation, Connection, get};
use super::objects::list_all;
use super::print::{Columns, text};
use crate::config::text::read as read_text;
use crate::domain::access_policy::network::split_ranges;
use crate::terminal::note;
use crate::{BadInput, Failure};

pub(super) const EXAMPLES: &str = "Examples:
  conclave network set office 203.0.113.0/24 2001:db8::/48
  conclave network set vpn --file gateways.txt
  conclave network list";

#[derive(Debug, Subcommand)]
pub(crate) enum NetworkCommand {
    /// List networks.
    #[command(alias = "ls")]
    List,
    /// Show a network.
    #[command(alias = "view")]
    Show {
        /// Name of the network.
        name: String,
    },
    /// Create a network, or replace all its ranges.
    Set {
        /// Name of the network.
        name: String,
        /// IP addresses, or ranges in CIDR notation. Required without --file.
        ranges: Vec<String>,
        /// File with ranges. White space, commas and semicolons separate them, and `#` starts a comment.
        #[arg(long, value_name = "FILE")]
        file: Option<PathBuf>,
    },
    /// Delete a network that no policy names.
    Delete {
        /// Name of the network.
        name: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

const COLLECTION: &str = "networks";
const COLUMNS: Columns =
    &[("NAME", |network| text(network, "name")), ("RANGES", |network| text(network, "ranges"))];

pub(super) async fn run(api: &mut Connection, command: NetworkCommand) -> Result<(), Failure> {
    match command {
        NetworkCommand::List => list_all(api, get(&[COLLECTION]), COLUMNS).await,
        NetworkCommand::Show { name } => {
            let found = api.find(get(&[COLLECTION, name.as_str()])).await?;
            api.show(&found.ok_or_else(|| api.unknown("network", &name))?)
        }
        NetworkCommand::Set { name, ranges, file } => set(api, &name, &ranges, file.as_deref()).await,
        NetworkCommand::Delete { name, confirmation } => {
            api.peek("network", &name).await?;
            api.confirm(confirmation, &format!("Delete the network {name}")).await?;
            let request = Request::new(Method::DELETE, &[COLLECTION, name.as_str()]);
            api.change(request, &format!("Deleted network {name}")).await
        }
    }
}

async fn set(api: &mut Connection, name: &str, given: &[String], file: Option<&Path>) -> Result<(), Failure> {
    let mut lines = given.join("\n");
    if let Some(file) = file {
        let content = read_text(file).map_err(|error| BadInput::unreadable(file, &error))?;
        lines.extend(["\n", content.as_str()]);
    }
    let ranges = split_ranges(&lines);
    if ranges.is_empty() {
        return Err(BadInput("pass at least one range, as an argument or with --file".to_owned()).into());
    }

    let request = Request::new(Method::PUT, &[COLLECTION, name]).json(json!({"ranges": ranges}));
    let response = api.try_send(request).await?.map_err(|error| api.failure(&error))?;
    let saved = response.json().map_err(|error| api.failure(&error))?;
    let verb = if response.is_created() { "Created" } else { "Updated" };
    api.report(&saved, &format!("{verb} network {name}"))?;

    if !ranges.iter().any(|range| range.contains(':')) {
        note("This network has no IPv6 range, so whoever connects over IPv6 is outside it");
    }
    Ok(())
}
