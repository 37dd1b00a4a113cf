//! `conclave node read-lease`: shows read leases, and turns them on and off.

use clap::Subcommand;
use serde::Deserialize;
use serde_json::json;

use super::{Failure, PlaceArgs, operator, say};
use crate::config::{Config, ReadLease};

#[derive(Debug, Subcommand)]
pub(super) enum ReadLeaseCommand {
    /// Show the length of read leases, and the nodes that hold one.
    Show {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Turn read leases on. No node's clock may then stop, or run more than 10% faster than another.
    On {
        #[command(flatten)]
        place: PlaceArgs,
        /// The length of a lease, from 100ms to 2s.
        #[arg(long = "length", value_name = "DURATION", default_value = "1s", value_parser = ReadLease::parse_length)]
        length_ms: u32,
    },
    /// Turn read leases off.
    Off {
        #[command(flatten)]
        place: PlaceArgs,
    },
}

impl ReadLeaseCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Show { place, .. } | Self::On { place, .. } | Self::Off { place } => place,
        }
    }
}

/// The response of the node.
#[derive(Debug, Deserialize)]
pub(super) struct Leases {
    pub(super) length_ms: Option<u32>,
    holders: Vec<Holder>,
}

#[derive(Debug, Deserialize)]
struct Holder {
    node: u64,
    is_leaving: bool,
}

pub(super) const PATH: &str = "/v1/cluster/read-lease";

impl Leases {
    pub(super) fn describe(&self) -> String {
        let Some(length_ms) = self.length_ms else { return "off".to_owned() };
        let holders = self.holders.iter().filter(|holder| !holder.is_leaving);
        let nodes: Vec<String> = holders.map(|holder| holder.node.to_string()).collect();

        let nodes = if nodes.is_empty() { "none yet".to_owned() } else { nodes.join(", ") };
        format!("{length_ms} ms; nodes with a lease: {nodes}")
    }
}

pub(super) async fn run(config: &Config, command: &ReadLeaseCommand) -> Result<(), Failure> {
    let response = match command {
        ReadLeaseCommand::Show { .. } => operator::ask(config, "GET", PATH).await?,
        ReadLeaseCommand::On { length_ms, .. } => set_length(config, Some(*length_ms)).await?,
        ReadLeaseCommand::Off { .. } => set_length(config, None).await?,
    };

    if let ReadLeaseCommand::Show { json: true, .. } = command {
        say(response.trim_end());
    } else {
        say(&format!("read leases: {}", operator::read::<Leases>(&response)?.describe()));
    }
    Ok(())
}

async fn set_length(config: &Config, length_ms: Option<u32>) -> Result<String, Failure> {
    let body = json!({"enabled": length_ms.is_some(), "length_ms": length_ms}).to_string();
    operator::send(config, "PUT", PATH, Some(&body)).await
}
