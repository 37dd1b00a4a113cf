//! `conclave openid`: sets the address where applications and browsers reach the cluster.

mod realm;

use std::io::{self, Write};

use clap::Subcommand;
use serde_json::json;

use super::{Failure, PlaceArgs, operator};
use crate::config::Config;

#[derive(Debug, Subcommand)]
pub(super) enum OpenIdCliCommand {
    /// Set the URL that all issuers begin with, and enable OpenID Connect.
    Base {
        #[command(flatten)]
        place: PlaceArgs,
        /// For example `https://id.example.com`. `none` disables OpenID Connect.
        address: String,
        /// The one account whose issuer is the URL itself, for clients that do not support a path in an issuer.
        #[arg(long, value_name = "ACCOUNT")]
        root: Option<String>,
        /// WebAuthn relying party ID: a parent domain of the URL's host, like `example.com`. Passkeys then stay
        /// valid when the host changes.
        #[arg(long, value_name = "DOMAIN")]
        passkey_domain: Option<String>,
        /// Replace an existing URL. Every application must be reconfigured with its new issuer.
        #[arg(long)]
        confirm: bool,
    },
    /// Take over the issuers of Keycloak realms.
    #[command(subcommand)]
    Realm(realm::RealmCommand),
}

impl OpenIdCliCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Base { place, .. } => place,
            Self::Realm(command) => command.place(),
        }
    }
}

pub(super) async fn run(config: &Config, command: &OpenIdCliCommand) -> Result<(), Failure> {
    match command {
        OpenIdCliCommand::Realm(command) => realm::run(config, command).await,
        OpenIdCliCommand::Base { address, root, passkey_domain, confirm, .. } => {
            let base = (address != "none").then_some(address.trim_end_matches('/'));
            let body =
                json!({"base": base, "root": root, "passkey_domain": passkey_domain, "confirm": confirm});
            operator::send(config, "PUT", "/v1/cluster/openid", Some(&body.to_string())).await?;
            let said = match (base, root) {
                (Some(base), Some(root)) => {
                    format!("the issuer of {root} is {base}\nother issuers are {base}/oidc/ACCOUNT")
                }
                (Some(base), None) => format!("issuers are {base}/oidc/ACCOUNT"),
                (None, _) => "OpenID Connect is off".to_owned(),
            };
            Ok(writeln!(io::stdout(), "{said}")?)
        }
    }
}
