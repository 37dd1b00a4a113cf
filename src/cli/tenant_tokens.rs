//! `conclave account token`: manages the tokens with which programs create accounts.

use std::time::Duration;

use clap::Subcommand;
use serde::Deserialize;
use serde_json::json;

use super::terminal::printable;
use super::{Failure, PlaceArgs, operator, say};
use crate::config::Config;
use crate::secret::Secret;

#[derive(Debug, Subcommand)]
pub(super) enum TenantTokenCommand {
    /// Create a tenant creation token, and print it once. Treat it like a password.
    Create {
        #[command(flatten)]
        place: PlaceArgs,
        /// Name of the token in lists and in the audit log.
        name: String,
        /// How long the token is valid, up to 366d.
        #[arg(long, value_name = "TIME", default_value = "90d", value_parser = crate::date::parse_duration)]
        expires: Duration,
        /// Quota: how many accounts the token can create in all. Without it, there is no limit.
        #[arg(long, value_name = "COUNT")]
        max_accounts: Option<u32>,
    },
    /// Change the quota of a tenant creation token.
    Set {
        #[command(flatten)]
        place: PlaceArgs,
        /// ID of the token, from `conclave account token list`.
        id: uuid::Uuid,
        /// How many accounts the token can create in all.
        #[arg(long, value_name = "COUNT", required_unless_present = "unlimited")]
        max_accounts: Option<u32>,
        /// Remove the quota.
        #[arg(long, conflicts_with = "max_accounts")]
        unlimited: bool,
    },
    /// List the tenant creation tokens, without their secrets.
    List {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Revoke a tenant creation token. The accounts that it has created stay.
    Revoke {
        #[command(flatten)]
        place: PlaceArgs,
        /// ID of the token, from `conclave account token list`.
        id: uuid::Uuid,
    },
}

impl TenantTokenCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Create { place, .. }
            | Self::Set { place, .. }
            | Self::List { place, .. }
            | Self::Revoke { place, .. } => place,
        }
    }
}

#[derive(Deserialize)]
struct CreatedToken {
    token: Secret<String>,
}

#[derive(Deserialize)]
struct TokenList {
    tokens: Vec<ListedToken>,
}

#[derive(Deserialize)]
struct ListedToken {
    id: String,
    name: String,
    state: String,
    expires_at: String,
    max_accounts: Option<u32>,
    #[serde(default)]
    accounts_created: u32,
}

impl ListedToken {
    fn describe_usage(&self) -> String {
        let quota = self.max_accounts.map_or_default(|most| format!(" of {most}"));
        format!("{}{quota}", self.accounts_created)
    }
}

const PATH: &str = "/v1/cluster/tenant-tokens";

pub(super) async fn run(config: &Config, command: &TenantTokenCommand) -> Result<(), Failure> {
    match command {
        TenantTokenCommand::Create { name, expires, max_accounts, .. } => {
            // A node of an earlier release rejects the field, even as `null`.
            let body = match max_accounts {
                Some(most) => json!({"name": name, "expires_in_s": expires.as_secs(), "max_accounts": most}),
                None => json!({"name": name, "expires_in_s": expires.as_secs()}),
            };
            let body = body.to_string();
            let response = Secret::new(operator::send(config, "POST", PATH, Some(&body)).await?);
            say(operator::read::<CreatedToken>(response.expose())?.token.expose());
        }
        TenantTokenCommand::Set { id, max_accounts, .. } => {
            let body = json!({"max_accounts": max_accounts}).to_string();
            let response = operator::send(config, "PATCH", &format!("{PATH}/{id}"), Some(&body)).await?;
            let usage = operator::read::<ListedToken>(&response)?.describe_usage();
            say(&format!("accounts that the token has created: {usage}"));
        }
        TenantTokenCommand::List { json: true, .. } => {
            say(operator::ask(config, "GET", PATH).await?.trim_end());
        }
        TenantTokenCommand::List { json: false, .. } => {
            let TokenList { tokens } = operator::read(&operator::ask(config, "GET", PATH).await?)?;
            say(&format!("{:38}{:9}{:26}{:16}NAME", "ID", "STATE", "EXPIRES", "ACCOUNTS"));
            for token in &tokens {
                let ListedToken { id, name, state, expires_at, .. } = token;
                say(&format!(
                    "{id:38}{state:9}{expires_at:26}{:15} {}",
                    token.describe_usage(),
                    printable(name)
                ));
            }
        }
        TenantTokenCommand::Revoke { id, .. } => {
            operator::send(config, "DELETE", &format!("{PATH}/{id}"), None).await?;
            say(&format!("the tenant creation token {id} is revoked"));
        }
    }
    Ok(())
}
