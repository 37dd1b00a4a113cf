//! `conclave openid realm`: the issuers that accounts take over from Keycloak realms.

use std::io::{self, Write};

use clap::Subcommand;
use serde::Deserialize;
use serde_json::json;

use crate::config::Config;
use crate::{Failure, PlaceArgs, operator};

#[derive(Debug, Subcommand)]
pub(crate) enum RealmCommand {
    /// Give an account the issuer of a Keycloak realm, in addition to its own.
    Add {
        #[command(flatten)]
        place: PlaceArgs,
        /// For example `https://sso.example.com/realms/demo`.
        issuer: String,
        /// The account's ID or slug.
        #[arg(long)]
        account: String,
    },
    /// Remove a realm issuer. Applications that still use it stop working.
    Remove {
        #[command(flatten)]
        place: PlaceArgs,
        /// The issuer, as `list` shows it.
        issuer: String,
    },
    /// List the realm issuers with their accounts.
    List {
        #[command(flatten)]
        place: PlaceArgs,
    },
}

impl RealmCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        let (Self::Add { place, .. } | Self::Remove { place, .. } | Self::List { place }) = self;
        place
    }
}

#[derive(Deserialize)]
struct RealmIssuers {
    realms: Vec<RealmIssuer>,
}

#[derive(Deserialize)]
struct RealmIssuer {
    issuer: String,
    account: String,
}

pub(super) async fn run(config: &Config, command: &RealmCommand) -> Result<(), Failure> {
    match command {
        RealmCommand::Add { issuer, account, .. } => {
            if account.is_empty() || !account.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
            {
                return Err(format!("`{account}` is not an account ID or slug").into());
            }
            let body = json!({"issuer": issuer}).to_string();
            operator::send(config, "PUT", &format!("{PATH}/{account}"), Some(&body)).await?;
            writeln!(io::stdout(), "{issuer} is an issuer of the account {account}")?;
        }
        RealmCommand::Remove { issuer, .. } => {
            let all = list(config).await?;
            let Some(found) = all.iter().find(|one| one.issuer == issuer.trim_end_matches('/')) else {
                return Err(format!("no account has the realm issuer {issuer}").into());
            };
            operator::ask(config, "DELETE", &format!("{PATH}/{}", found.account)).await?;
            writeln!(io::stdout(), "{issuer} is no longer an issuer")?;
        }
        RealmCommand::List { .. } => {
            for RealmIssuer { issuer, account } in list(config).await? {
                writeln!(io::stdout(), "{issuer}  {account}")?;
            }
        }
    }
    Ok(())
}

async fn list(config: &Config) -> Result<Vec<RealmIssuer>, Failure> {
    let response = operator::ask(config, "GET", PATH).await?;
    Ok(operator::read::<RealmIssuers>(&response)?.realms)
}

const PATH: &str = "/v1/cluster/openid/realms";
