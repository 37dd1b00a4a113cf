//! `conclave audit`: lists the records of an audit log, exports it to a file, and verifies such a file.
//!
//! # Why a separate file
//! A hash chain proves nothing if one must trust the node that stores it. So the audit log is exported unchanged, with
//! the bytes that were hashed, and verified without a node: by this program or by another one, see
//! [`Chain`](crate::domain::audit::Chain) for the bytes. The file alone cannot prove that the whole chain was not
//! created again. For this, keep a hash (from `GET …/audit/head`) elsewhere and pass it to `verify`.
//!
//! # Lost records
//! Records that no node has any more cannot be exported: a line in their place says so. Such a file is never complete.

mod export;
pub(super) mod verify;

use std::io::Write as _;
use std::path::PathBuf;

use clap::{Args, Subcommand};

use super::manage::AuditListArgs;
use super::{Failure, PlaceArgs};
use crate::app::record::{FORMAT, FirstLine, Lost, LostLine};
use crate::config::Config;

/// What can be done with a trail.
#[derive(Debug, Subcommand)]
pub(super) enum AuditCommand {
    /// List the audit log of the account that you are signed in to, newest first. This works from any machine.
    #[command(alias = "ls")]
    List(Box<AuditListArgs>),
    /// Export an audit log from the node on this machine, with one JSON object per line.
    Export(ExportArgs),
    /// Verify that an exported audit log is complete and unchanged. This needs no node. If the only missing records
    /// are ones that the cluster has lost, the exit code is 3.
    Verify(VerifyArgs),
}

#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Account ID [default: the cluster's own audit log, for events that belong to no account].
    #[arg(long, value_name = "ID")]
    account: Option<String>,
    /// Which records to export: changes and sign-ins (acts), access decisions (checks), or denied sign-ins (denials, only as OCSF).
    #[arg(long, value_parser = ["acts", "checks", "denials"], default_value = "acts")]
    trail: String,
    /// Export OCSF events, which cannot be verified. Those of an account have names only with an access token.
    #[arg(long)]
    ocsf: bool,
    /// File to create [default: standard output].
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// File with an access token. Environment variable for the token: `CONCLAVE_TOKEN` [default: an operator token,
    /// derived from the key file].
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(super) struct VerifyArgs {
    /// Exported audit log.
    file: PathBuf,
    /// Hash that one of the records must have. Use one from a copy that you keep elsewhere.
    #[arg(long, value_name = "HASH")]
    head: Option<String>,
}

/// The audit log is unbroken, but the cluster has lost some of its records.
#[derive(Debug, thiserror::Error)]
#[error("the audit log is incomplete: the cluster has lost some of its records")]
pub(super) struct NotWhole;

/// Returns the settings that the command needs: only an export needs any.
pub(super) fn place(command: &AuditCommand) -> Option<&PlaceArgs> {
    match command {
        AuditCommand::Export(args) => Some(&args.place),
        AuditCommand::List(_) | AuditCommand::Verify(_) => None,
    }
}

pub(super) async fn run(command: AuditCommand, config: Option<&Config>) -> Result<(), Failure> {
    match (command, config) {
        (AuditCommand::List(args), _) => Box::pin(args.run()).await,
        (AuditCommand::Export(args), Some(config)) => export::export(&args, config).await,
        (AuditCommand::Export(_), None) => Err("the settings are missing".into()),
        (AuditCommand::Verify(args), _) => {
            let unbroken = verify::file(&args.file, args.head.as_deref())?;
            // Not `println!`, which panics if standard output is closed.
            writeln!(std::io::stdout(), "{unbroken}")?;
            if unbroken.is_whole() { Ok(()) } else { Err(NotWhole.into()) }
        }
    }
}
