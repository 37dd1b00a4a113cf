//! `conclave config`: keeps the configuration of an account in files. The cluster validates and plans; this module reads the
//! files, and says where in them each error is.

mod files;
mod plan;
mod slips;
mod sources;
mod substitution;
mod yaml;

use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;

use clap::{Args, Subcommand};
use conclave_client::Error;
use conclave_client::native::{ConfigPlan, ConfigRequest};
use serde_json::{Value, json};

use super::output::{Output, is_standard_stream};
use super::remote::{Remote, RemoteArgs};
use super::terminal::{Prompt, counted};
use super::{BadInput, Failure, say};
use sources::Sources;

/// Returns the JSON Schema of a configuration.
pub type ConfigSchema = fn() -> &'static Value;

#[derive(Debug, Subcommand)]
pub(super) enum ConfigCommand {
    /// Print the configuration of the account as YAML, without users and secrets.
    Export(ExportArgs),
    /// Show what applying the files would change. The exit code is 3 if the account differs from them.
    Diff(PlanArgs),
    /// Make the account match the files: all changes take effect at once, or none.
    ///
    /// The command shows the plan and asks first.
    Apply(ApplyArgs),
    /// Print the JSON Schema of the files, for editors.
    Schema,
}

#[derive(Debug, Args)]
pub(super) struct ExportArgs {
    /// File to write, or - for standard output.
    #[arg(short, long, value_name = "FILE", default_value = "-")]
    out: PathBuf,
    /// Name to give the configuration [default: default].
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Also list the settings that have their default, so that `diff` reports a change of them.
    #[arg(long)]
    all_settings: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    remote: RemoteArgs,
}

#[derive(Debug, Args)]
pub(super) struct PlanArgs {
    /// YAML or JSON files, directories of them, or - for standard input. Together they are one configuration.
    #[arg(short, long = "file", value_name = "PATH", required = true, num_args = 1..)]
    files: Vec<PathBuf>,
    /// Also delete the objects that this configuration applied last and no longer lists.
    #[arg(long)]
    prune: bool,
    /// Print the plan as JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    remote: RemoteArgs,
}

#[derive(Debug, Args)]
pub(super) struct ApplyArgs {
    /// Do not ask. Required without a terminal, and with --json.
    #[arg(short, long)]
    yes: bool,
    /// Apply only if the plan still has this digest from `config diff --json`.
    #[arg(long, value_name = "DIGEST")]
    digest: Option<String>,
    #[command(flatten)]
    plan: PlanArgs,
}

/// The account differs from the files. The plan has said so already.
#[derive(Debug, thiserror::Error)]
#[error("the account differs from the configuration")]
pub(super) struct Drift;

pub(super) async fn run(command: &ConfigCommand, schema: ConfigSchema) -> Result<(), Failure> {
    match command {
        ConfigCommand::Export(args) => export(args).await,
        ConfigCommand::Diff(args) => diff(args).await,
        ConfigCommand::Apply(args) => apply(args).await,
        ConfigCommand::Schema => {
            say(&format!("{:#}", schema()));
            Ok(())
        }
    }
}

async fn export(args: &ExportArgs) -> Result<(), Failure> {
    let mut remote = Remote::connect(&args.remote).await?;
    let config =
        remote.call(|account| account.export_config(args.name.as_deref(), args.all_settings)).await?.value;
    let is_json = args.json || args.out.extension().is_some_and(|extension| extension == "json");
    let text = if is_json { format!("{config:#}\n") } else { yaml::write(&config)? };
    let mut output = Output::create(&args.out)?;
    output.write(text.as_bytes())?;
    output.finish()?;

    let note =
        "A configuration has no users, members or bindings with an end date: `conclave export` has them.";
    let _ = writeln!(io::stderr(), "{note}");
    Ok(())
}

async fn diff(args: &PlanArgs) -> Result<(), Failure> {
    let (_, _, plan) = request_plan(args).await?;
    if args.json {
        say(&format!("{:#}", json!(plan)));
    }
    if plan.changes.is_empty() { Ok(()) } else { Err(Drift.into()) }
}

async fn apply(args: &ApplyArgs) -> Result<(), Failure> {
    let (mut remote, request, plan) = request_plan(&args.plan).await?;
    if !(args.yes || (plan.changes.is_empty() && plan.warnings.is_empty())) {
        let prompt = Prompt::open(args.plan.files.iter().any(|file| is_standard_stream(file)));
        let prompt = prompt.filter(|_| !args.plan.json);
        let prompt = prompt.ok_or_else(|| {
            BadInput("nothing was changed: pass --yes to apply without a question".to_owned())
        })?;
        if !prompt
            .confirm(&format!("Apply this plan to the account {} at {}?", remote.name(), remote.url()))
            .await
        {
            return Err("nothing was changed".into());
        }
    }
    // Even without changes: the configuration then owns what it lists.
    let request = request.digest(args.digest.as_ref().unwrap_or(&plan.digest));
    let applied = remote.call(|account| account.apply_config(&request)).await?;
    if args.plan.json {
        let mut response = json!(applied.value);
        crate::http::json::set(&mut response, "revision", applied.revision);
        say(&format!("{response:#}"));
    } else if !applied.changes.is_empty() {
        say(&format!(
            "Applied {} at revision {}.",
            counted(applied.changes.len() as u64, "change"),
            applied.revision
        ));
    }
    Ok(())
}

/// Reads the files, and prints their plan unless the output is JSON.
async fn request_plan(args: &PlanArgs) -> Result<(Remote, ConfigRequest, ConfigPlan), Failure> {
    let (config, mut sources) = Sources::merge(&files::read(&args.files)?, &|name| std::env::var_os(name))?;
    let mut remote = match Remote::connect(&args.remote).await {
        Ok(remote) => remote,
        Err(failure) => return Err(sources.check().err().map_or(failure, Into::into)),
    };
    // The cluster is asked even if there are errors already, so that all are shown at once.
    let request = ConfigRequest::new(config).prune(args.prune);
    let planned = remote.try_call(|account| account.plan_config(&request)).await?;
    if let Err(Error::Refused(refusal)) = &planned
        && let Some(Value::Array(errors)) = refusal.members.get("errors")
    {
        for error in errors {
            let text = |name| error.get(name).and_then(Value::as_str).unwrap_or_default();
            sources.add_remote_error(text("path"), text("detail"));
        }
    }
    sources.check()?;
    let plan = planned.map_err(|error| remote.failure(&error))?.value;
    if !args.json {
        say(&plan::render(&plan, has_colors()));
    }
    Ok((remote, request, plan))
}

fn has_colors() -> bool {
    io::stdout().is_terminal()
        && std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty())
        && std::env::var_os("TERM").is_none_or(|term| term != "dumb")
}
