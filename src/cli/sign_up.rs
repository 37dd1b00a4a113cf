//! `conclave sign-up`: shows, opens and closes the ways in which anybody can create an account.

use clap::Subcommand;
use serde::Deserialize;
use serde_json::json;

use super::{Failure, PlaceArgs, operator, say};
use crate::app::sign_up::Exposure;
use crate::config::Config;

#[derive(Debug, Subcommand)]
pub(super) enum SignUpCommand {
    /// Show whether anybody can create accounts, or self-register in the account `default`.
    Show {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Let anybody create accounts and key accounts. Self-registration in `default` stays as it is.
    Open {
        #[command(flatten)]
        place: PlaceArgs,
    },
    /// Let only operators create accounts, and close self-registration in the account `default`.
    Close {
        #[command(flatten)]
        place: PlaceArgs,
    },
}

impl SignUpCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Show { place, .. } | Self::Open { place } | Self::Close { place } => place,
        }
    }
}

/// The response of the node.
#[derive(Debug, Deserialize)]
pub(super) struct SignUp {
    accounts: bool,
    key_accounts: bool,
    #[serde(default)]
    open_to_anybody: Vec<String>,
}

pub(super) const PATH: &str = "/v1/cluster/sign-up";

impl SignUp {
    pub(super) fn exposures(&self) -> Vec<Exposure> {
        Exposure::ALL
            .into_iter()
            .filter(|way| self.open_to_anybody.iter().any(|name| name == way.name()))
            .collect()
    }

    fn text(&self) -> String {
        let exposures = self.exposures();
        let state = |way, is_allowed| match (exposures.contains(&way), is_allowed) {
            (true, _) => "open",
            (false, true) => "open in the cluster, but off in the settings of this node",
            (false, false) => "closed",
        };
        let is_open = exposures.contains(&Exposure::Registration);
        format!(
            "create an account with a root user:      {}\n\
             create an account owned by a client key: {}\n\
             register in the account default:         {}",
            state(Exposure::Accounts, self.accounts),
            state(Exposure::KeyAccounts, self.key_accounts),
            if is_open { "open" } else { "closed to the public" },
        )
    }
}

pub(super) async fn run(config: &Config, command: &SignUpCommand) -> Result<(), Failure> {
    let response = match command {
        SignUpCommand::Show { .. } => operator::ask(config, "GET", PATH).await?,
        SignUpCommand::Open { .. } | SignUpCommand::Close { .. } => {
            let is_open = matches!(command, SignUpCommand::Open { .. });
            let body = json!({"accounts": is_open, "key_accounts": is_open}).to_string();
            operator::send(config, "PUT", PATH, Some(&body)).await?
        }
    };
    if let SignUpCommand::Show { json: true, .. } = command {
        say(response.trim_end());
    } else {
        say(&operator::read::<SignUp>(&response)?.text());
    }
    Ok(())
}
