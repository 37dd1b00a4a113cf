//! `conclave operator`: manages the users who may see and change the cluster in the console.

use clap::Subcommand;
use serde::Deserialize;
use serde_json::json;

use super::terminal::{note, printable};
use super::{Failure, PlaceArgs, operator, say};
use crate::config::Config;
use crate::http::query::encode;

#[derive(Debug, Subcommand)]
pub(super) enum OperatorCliCommand {
    /// Let a user of the account `default` view and manage the cluster in the console.
    ///
    /// This also restores the rights: an operator loses them when an administrator who is not an operator changes
    /// the operator's password, email address or MFA factors, or enables the user again.
    Add {
        #[command(flatten)]
        place: PlaceArgs,
        /// Username or email address of the user.
        name: String,
        /// Grant read-only access.
        #[arg(long)]
        read_only: bool,
    },
    /// List the operators.
    List {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Revoke a user's operator rights. The user is not deleted.
    Remove {
        #[command(flatten)]
        place: PlaceArgs,
        /// Username or email address of the user.
        name: String,
    },
}

impl OperatorCliCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Add { place, .. } | Self::List { place, .. } | Self::Remove { place, .. } => place,
        }
    }
}

#[derive(Debug, Deserialize)]
struct Operators {
    operators: Vec<Operator>,
}

#[derive(Debug, PartialEq, Eq, Deserialize)]
struct Operator {
    id: String,
    login: String,
    rights: String,
    #[serde(default)]
    credentials_revoked: bool,
    #[serde(default)]
    has_email: bool,
    #[serde(default)]
    has_unknown_authors: bool,
}

const PATH: &str = "/v1/cluster/operators";

pub(super) async fn run(config: &Config, command: &OperatorCliCommand) -> Result<(), Failure> {
    match command {
        OperatorCliCommand::Add { name, read_only, .. } => {
            let (rights, does) = if *read_only { ("read", "view") } else { ("operate", "view and manage") };
            let body = json!({ "rights": rights }).to_string();
            let before = list(config).await?;
            operator::send(config, "PUT", &path_of(name), Some(&body)).await?;
            say(&format!("{name} can {does} the cluster in the console"));

            for one in list(config).await?.iter().filter(|one| !before.contains(one)) {
                if one.credentials_revoked {
                    note(&describe_revocation(one));
                }
                if one.has_unknown_authors {
                    note(&format!(
                        "warning: credentials of {} may have an unknown author, and those were not reviewed. If in doubt, \
                         recover the user as an operator.",
                        printable(&one.login)
                    ));
                }
            }
        }
        OperatorCliCommand::List { json, .. } => {
            let answer = operator::ask(config, "GET", PATH).await?;
            if *json {
                say(answer.trim_end());
                return Ok(());
            }
            let Operators { operators } = operator::read(&answer)?;
            for Operator { id, login, rights, .. } in operators {
                say(&format!("{rights:<8} {} ({id})", printable(&login)));
            }
        }
        OperatorCliCommand::Remove { name, .. } => {
            operator::send(config, "DELETE", &path_of(name), None).await?;
            say(&format!("{name} is no longer an operator"));
        }
    }
    Ok(())
}

async fn list(config: &Config) -> Result<Vec<Operator>, Failure> {
    let Operators { operators } = operator::read(&operator::ask(config, "GET", PATH).await?)?;
    Ok(operators)
}

fn describe_revocation(of: &Operator) -> String {
    let next = if of.has_email {
        "An operator can set a new password. With an SMTP server, the user can reset it by email."
    } else {
        "The user has no email address, so an operator must set a new password."
    };
    format!(
        "warning: somebody without these rights may have set credentials of {}. Revoked: the password, sessions, links and \
         app passwords, and any factor, identity or email address that they may have added. {next}",
        printable(&of.login)
    )
}

/// Encodes the name for a path, because it may contain any character.
fn path_of(name: &str) -> String {
    format!("{PATH}/{}", encode(&[("", name)]).trim_start_matches('='))
}
