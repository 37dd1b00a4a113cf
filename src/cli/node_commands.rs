//! `conclave node`: the members of the cluster. Each subcommand also works without `node`, as in earlier releases.

use clap::Subcommand;

use super::{
    Failure, MembersArgs, explain_data_access, load, load_of_running, members, nodes, read_lease, recover,
    tokens,
};

pub(super) const EXAMPLES: &str = "Examples:
  conclave node members
  conclave node token create
  conclave node replace 3";

#[derive(Debug, Subcommand)]
pub(super) enum NodeCommand {
    /// List the members of the cluster and their state.
    Members(MembersArgs),
    /// Create, list and revoke join tokens.
    #[command(subcommand)]
    Token(tokens::TokenCommand),
    /// Promote a learner to a Raft voter.
    Promote(nodes::NodeArgs),
    /// Demote a voter to a learner, which replicates all data but never votes.
    Demote(nodes::NodeArgs),
    /// Remove a node from the cluster permanently.
    Remove(nodes::NodeArgs),
    /// Replace a node, dead or alive, with another one.
    Replace(nodes::ReplaceArgs),
    /// Transfer leadership to another voter.
    StepDown(nodes::StepDownArgs),
    /// Show read leases, or turn them on or off: nodes then check access without a round trip.
    #[command(subcommand)]
    ReadLease(read_lease::ReadLeaseCommand),
    /// List, rotate and revoke the certificates of the nodes.
    #[command(subcommand)]
    Certs(nodes::CertsCommand),
    Recover(recover::RecoverArgs),
}

impl NodeCommand {
    pub(super) async fn run(self) -> Result<(), Failure> {
        let settings = load_of_running;
        match self {
            Self::Members(args) => members::print(&settings(&args.place)?, args.json).await,
            Self::Token(command) => tokens::run(&settings(command.place())?, &command).await,
            Self::Promote(args) => nodes::promote(&settings(&args.place)?, &args).await,
            Self::Demote(args) => nodes::demote(&settings(&args.place)?, &args).await,
            Self::Remove(args) => nodes::remove(&settings(&args.place)?, &args).await,
            Self::Replace(args) => nodes::replace(&settings(&args.place)?, &args).await,
            Self::StepDown(args) => nodes::step_down(&settings(&args.place)?, &args).await,
            Self::ReadLease(command) => read_lease::run(&settings(command.place())?, &command).await,
            Self::Certs(command) => nodes::certs(&settings(command.place())?, &command).await,
            Self::Recover(args) => {
                let config = load(&args.place, args.place.flags())?;
                let data = config.data_dir.clone();
                recover::run(config, args).await.map_err(|error| explain_data_access(&data, error))
            }
        }
    }
}
