//! The command line: arguments, signals and exit codes.
//!
//! This crate must not know how a node is built: the caller passes that in, see [`run`].
//!
//! # Why
//! - Exit code 2 means that the operator must change arguments or settings; 1 is for all other failures.
//! - No flag for a secret: every user of a machine can see command lines.

// These panic if the reader has closed the pipe: use `say` and `terminal::note`.
#![deny(clippy::print_stdout, clippy::print_stderr)]

mod account;
mod account_states;
mod admin;
pub mod ask;
mod audit;
mod backup;
mod configuration;
mod container;
pub mod dev;
mod doctor;
mod export;
mod health;
mod help;
mod import;
mod join;
mod keys;
mod mail;
mod manage;
mod members;
mod node_commands;
mod nodes;
mod openid;
mod operator;
mod operators;
mod output;
mod passwords;
mod pinned;
mod read_lease;
mod recover;
mod remote;
mod secret_input;
mod secrets;
mod settings;
mod setup;
mod shell;
mod sign_up;
mod stop;
mod systemd;
mod tenant_tokens;
mod terminal;
mod tokens;
mod transfer;

use std::error::Error;
use std::fmt::Display;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, CommandFactory, FromArgMatches, Parser, Subcommand};
use conclave_backend::{app, auth, clock, config, date, replica, secret, telemetry};
use conclave_domain as domain;
use conclave_http as http;
use futures_util::future::LocalBoxFuture;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::runtime::Runtime;

use crate::config::{Config, ConfigError, Flags};
use crate::telemetry::Telemetry;
use backup::BackupCommand;
use node_commands::NodeCommand;

pub use configuration::ConfigSchema;
pub use manage::RecipeClient;
pub use stop::{Stop, end_in_time};

/// Conclave, a self-hosted identity provider: single sign-on (OIDC), MFA and role-based access control.
#[derive(Debug, Parser)]
#[command(name = "conclave", version, arg_required_else_help = true)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    #[command(flatten)]
    Manage(manage::ManageCommand),
    /// Run a whole cluster on this machine, for development. Each node is a separate process.
    Dev(dev::Options),
    /// The earlier name of `dev --init-only`.
    #[command(hide = true)]
    Prepare(dev::Options),
    /// Run a node. The first start creates a new cluster, unless the configuration lists other nodes.
    Start(StartArgs),
    /// Join a cluster with a join token, and run the node.
    Join(JoinArgs),
    /// List, add, remove and replace the nodes of the cluster.
    #[command(subcommand, after_help = node_commands::EXAMPLES)]
    Node(NodeCommand),
    #[command(flatten)]
    EarlierNode(NodeCommand),
    /// Set up a new cluster: print a link to the setup page, or do the setup here with `--organization`.
    ///
    /// The link works once and expires after 30 minutes. The setup creates the first administrator and closes tenant creation.
    Setup(setup::SetupArgs),
    /// Show, open or close tenant creation: whether anybody can create accounts.
    #[command(subcommand)]
    SignUp(sign_up::SignUpCommand),
    /// Create the files that the nodes of a new cluster share: a certificate authority and a key file.
    #[command(alias = "secrets")]
    InitSecrets {
        /// Directory for the files.
        #[arg(value_name = "DIR")]
        folder: PathBuf,
    },
    /// Check whether the node on this machine is ready. If not, the exit code is 1.
    Health(PlaceArgs),
    /// Diagnose common problems of the node and its cluster. If a check fails, the exit code is 1.
    Doctor(MembersArgs),
    /// Print all settings with their defaults and descriptions, as a configuration file.
    Settings,
    /// Show or rotate the keys that encrypt data at rest, while the nodes run.
    #[command(subcommand)]
    Keys(keys::KeysCommand),
    /// Build the file of breached passwords, which users cannot choose.
    #[command(subcommand)]
    Passwords(passwords::PasswordsCommand),
    /// Create administrators of the account `default`, which `/api/v1` uses.
    #[command(subcommand)]
    Admin(AdminCommand),
    /// Manage operators: users of the account `default` who can view and manage the cluster in the console.
    #[command(subcommand)]
    Operator(operators::OperatorCliCommand),
    /// Show your account (tenant) and its settings. On a node: create, list and recover accounts.
    #[command(subcommand)]
    Account(AccountCommand),
    /// Set the cluster's URL for OpenID Connect (OIDC).
    #[command(subcommand, name = "openid")]
    OpenId(openid::OpenIdCliCommand),
    /// Configure the SMTP server, and show the delivery status of emails.
    #[command(subcommand)]
    Mail(mail::MailCliCommand),
    /// Import users with their passwords, groups, roles and clients from the files of another system.
    ///
    /// The command shows the result of a dry run and asks before it changes anything. Importing the same files again is safe,
    /// and continues an interrupted import. It works from any machine.
    Import(import::ImportArgs),
    /// Export the users, groups, roles and clients of an account to a file. This works from any machine.
    Export(export::ExportArgs),
    /// Manage the roles, groups, applications and settings of an account as code. This works from any machine.
    #[command(subcommand)]
    Config(configuration::ConfigCommand),
    /// List or export an audit log, or verify an exported one.
    #[command(subcommand)]
    Audit(audit::AuditCommand),
    /// Save, verify, restore and list backups.
    #[command(subcommand)]
    Backup(BackupCommand),
    /// Print the completion script for a shell.
    #[command(after_help = shell::EXAMPLES)]
    Completions {
        /// Name of the shell.
        shell: clap_complete::Shell,
    },
    /// Write the man pages into a directory.
    #[command(hide = true)]
    Man {
        /// Directory for the pages.
        #[arg(value_name = "DIR")]
        directory: PathBuf,
    },
}

#[derive(Debug, Subcommand)]
enum AccountCommand {
    #[command(flatten)]
    Remote(manage::RemoteAccountCommand),
    #[command(flatten)]
    Local(account::AccountCommand),
}

#[derive(Debug, Subcommand)]
enum AdminCommand {
    /// Create an administrator.
    Create {
        #[command(flatten)]
        place: PlaceArgs,
        /// Username to sign in with.
        #[arg(long, value_name = "NAME", default_value = "admin")]
        username: String,
        /// Email address.
        #[arg(long, value_name = "ADDRESS")]
        email: Option<String>,
        /// Read the password from standard input, one line. Without this flag, a password is generated and
        /// printed.
        #[arg(long)]
        password_stdin: bool,
    },
}

#[derive(Debug, Args)]
struct StartArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// IP address and port of the HTTP API.
    #[arg(long, value_name = "ADDR:PORT")]
    http_listen: Option<String>,
    /// IP address and port for Raft connections from the other nodes.
    #[arg(long, value_name = "ADDR:PORT")]
    peer_listen: Option<String>,
    /// Host and port at which the other nodes reach this node.
    #[arg(long, value_name = "HOST:PORT")]
    advertise_address: Option<String>,
    /// The earlier name of `advertise_address`.
    #[arg(long, value_name = "HOST:PORT", hide = true)]
    peer_advertise: Option<String>,
    /// URL at which clients reach this node.
    #[arg(long, value_name = "URL")]
    public_url: Option<String>,
    /// Peer address of a node of the cluster to join. Can be repeated.
    #[arg(long, value_name = "HOST:PORT")]
    join: Vec<String>,
    /// Log level: error, warn, info, debug, trace, or module=level, ...
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<String>,
    /// Log format: text or json.
    #[arg(long, value_name = "FORMAT")]
    log_format: Option<String>,
    /// Stop when standard input is closed. `dev` starts its nodes with this flag, so that they stop with it.
    #[arg(long, hide = true)]
    stop_with_stdin: bool,
    /// Stop when the `dev` process exits that wrote these settings. For nodes that are restarted by hand.
    #[arg(long, hide = true)]
    with_dev: bool,
}

#[derive(Debug, Args)]
struct JoinArgs {
    /// Join token, or - to read it from standard input. Environment variable: `CONCLAVE_JOIN_TOKEN`.
    token: Option<String>,
    /// Only join the cluster. Run the node later with `conclave start`.
    #[arg(long)]
    no_start: bool,
    #[command(flatten)]
    start: StartArgs,
}

#[derive(Debug, Args)]
struct MembersArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Debug, Args)]
struct PlaceArgs {
    /// Configuration file (TOML). Environment variable: `CONCLAVE_CONFIG`.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Data directory.
    #[arg(long, value_name = "DIR")]
    data_dir: Option<String>,
    /// The earlier name of `data_dir`.
    #[arg(long, value_name = "DIR", hide = true)]
    data: Option<String>,
}

/// The access token for commands that send requests to a node. It belongs to a client, so it is not a setting.
const TOKEN_VARIABLE: &str = "CONCLAVE_TOKEN";

/// Why a command failed; its text is for the operator.
pub type Failure = Box<dyn Error + Send + Sync>;

/// The user must change the arguments, or a file that they name.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct BadInput(String);

impl BadInput {
    fn unreadable(file: &Path, error: &std::io::Error) -> Self {
        Self(format!("cannot read {}: {error}", file.display()))
    }
}

/// Runs a node until it is told to stop, or fails.
pub type Serve = fn(Config, Stop) -> LocalBoxFuture<'static, Result<(), Failure>>;

/// A target of fuzzing: the check of an exported audit log.
#[doc(hidden)]
pub fn check_export(bytes: &[u8]) {
    drop(audit::verify::check(bytes, None));
}

/// All commands and their arguments, from which the manual's reference is generated.
pub fn command() -> clap::Command {
    help::with_headings(Cli::command())
}

/// Runs the command of the process's arguments.
pub fn run(
    serve: Serve,
    fill_sample: dev::FillSample,
    config_schema: ConfigSchema,
    recipe_client: RecipeClient,
) -> ExitCode {
    // For invalid arguments, this prints an error and exits with code 2.
    let cli = Cli::from_arg_matches(&command().get_matches()).unwrap_or_else(|error| error.exit());
    allow_open_files();
    let mut builder = if matches!(cli.command, Command::Manage(_)) {
        // These send a few requests in turn, and should start quickly.
        tokio::runtime::Builder::new_current_thread()
    } else {
        // One thread per core. With one thread for two cores, a single write is a sixth faster, but 64 parallel writes
        // are a tenth slower.
        tokio::runtime::Builder::new_multi_thread()
    };
    // Long reads must leave Tokio's usual 512 threads to the disks.
    builder.max_blocking_threads(512 + conclave_backend::app::read_budget::MAX_THREADS);
    let runtime = match builder.enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return failed(&error, 1),
    };
    let outcome = if let Command::Start(args) = &cli.command {
        start(args, &runtime, serve)
    } else if let Command::Join(args) = &cli.command {
        join(args, &runtime, serve)
    } else {
        runtime.block_on(execute(cli.command, fill_sample, config_schema, recipe_client))
    };
    // Tasks that still run have had their time to finish.
    runtime.shutdown_timeout(Duration::from_secs(1));
    telemetry::flush_log();
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if error.is::<manage::ClosedPipe>() => ExitCode::SUCCESS,
        Err(error) if error.is::<configuration::Drift>() => ExitCode::from(3),
        Err(error) => failed(&*error, exit_code(&*error)),
    }
}

/// Raises the soft limit of open files to the hard limit: the soft limit is low for the sake of old programs.
fn allow_open_files() {
    let limit = getrlimit(Resource::Nofile);
    if limit.current != limit.maximum {
        // If this is not allowed, the node uses fewer connections, and logs it.
        let _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
    }
}

/// 2 if other arguments or settings would help, 3 if an audit log lacks lost records, so that scripts can distinguish
/// it from a changed one. Also 3 if a user is disabled, but keeps access somewhere.
fn exit_code(error: &(dyn Error + Send + Sync + 'static)) -> u8 {
    match error {
        _ if error.is::<ConfigError>() || error.is::<join::BadToken>() || error.is::<BadInput>() => 2,
        _ if error.is::<audit::NotWhole>() || error.is::<manage::IncompleteOffboarding>() => 3,
        _ => 1,
    }
}

/// Runs the node on this machine until it is told to stop.
fn start(args: &StartArgs, runtime: &Runtime, serve: Serve) -> Result<(), Failure> {
    let config = load(&args.place, args.flags())?;
    let telemetry = start_telemetry(&config, runtime);
    let ended = runtime.block_on(async {
        let telling = tokio::spawn(systemd::tell(config.clone()));
        let ended = serve(config, args.stop(&telemetry)?).await;
        telling.abort();
        ended
    });
    runtime.block_on(telemetry.end());
    ended
}

/// Joins a cluster with this machine, and runs its node.
fn join(args: &JoinArgs, runtime: &Runtime, serve: Serve) -> Result<(), Failure> {
    let token = join::token(args.token.as_deref())?;
    let config = load(&args.start.place, args.start.flags())?;
    let telemetry = start_telemetry(&config, runtime);
    let ended = runtime.block_on(async {
        let mut stop = args.start.stop(&telemetry)?;
        join::enrol_here(&config, &token, &mut stop).await?;
        if args.no_start {
            return Ok(());
        }
        let telling = tokio::spawn(join::tell(config.clone()));
        let ended = serve(config, stop).await;
        telling.abort();
        ended
    });
    runtime.block_on(telemetry.end());
    ended
}

/// Runs a command that does not run a node itself.
async fn execute(
    command: Command,
    fill_sample: dev::FillSample,
    config_schema: ConfigSchema,
    recipe_client: RecipeClient,
) -> Result<(), Failure> {
    let settings = load_of_running;
    match command {
        Command::Start(_) | Command::Join(_) => Err("this command runs a node".into()),
        Command::Dev(options) if !options.init_only => {
            Ok(dev::run(options, fill_sample, Stop::new(false)?).await?)
        }
        Command::Dev(options) | Command::Prepare(options) => Ok(dev::prepare(&options)?),
        Command::Settings => {
            say(settings::text().trim_end());
            Ok(())
        }
        Command::Completions { shell } => shell::print_completions(shell),
        Command::Man { directory } => shell::write_man_pages(&directory),
        Command::InitSecrets { folder } => secrets::make(&folder),
        Command::Node(command) | Command::EarlierNode(command) => Box::pin(command.run()).await,
        Command::Setup(args) => setup::run(&settings(&args.place)?, &args).await,
        Command::SignUp(command) => sign_up::run(&settings(command.place())?, &command).await,
        Command::Health(place) => health::check(&settings(&place)?).await,
        Command::Doctor(args) => doctor::run(settings(&args.place), args.json).await,
        Command::Keys(command) => keys::run(&settings(command.place())?, &command).await,
        Command::Passwords(command) => passwords::run(&command),
        Command::Admin(command) => {
            let AdminCommand::Create { place, .. } = &command;
            admin::run(&settings(place)?, &command).await
        }
        Command::OpenId(command) => openid::run(&settings(command.place())?, &command).await,
        Command::Operator(command) => operators::run(&settings(command.place())?, &command).await,
        Command::Mail(command) => mail::run(&settings(command.place())?, &command).await,
        Command::Manage(command) => Box::pin(command.run(recipe_client)).await,
        Command::Account(AccountCommand::Remote(command)) => command.run().await,
        Command::Account(AccountCommand::Local(command)) => {
            account::run(&settings(command.place())?, &command).await
        }
        Command::Import(args) => import::run(&args).await,
        Command::Export(args) => export::run(&args).await,
        Command::Config(command) => configuration::run(&command, config_schema).await,
        Command::Audit(command) => {
            let config = audit::place(&command).map(settings).transpose()?;
            audit::run(command, config.as_ref()).await
        }
        // This creates a data folder, so the settings of a running node must not be used.
        Command::Backup(command @ BackupCommand::Restore(backup::RestoreArgs { account: None, .. })) => {
            let config = load(command.place(), command.place().flags())?;
            let data = config.data_dir.clone();
            backup::run(config, command).await.map_err(|error| explain_data_access(&data, error))
        }
        Command::Backup(command) => backup::run(settings(command.place())?, command).await,
    }
}

/// Adds to the error of a denied access who owns the data directory, and what to do.
fn explain_data_access(data: &Path, error: Failure) -> Failure {
    let text = error.to_string();
    let is_denied = ["Permission denied", "Read-only file system"].iter().any(|cause| text.contains(cause));

    match config::access::find_obstacle_in_data(data).filter(|obstacle| is_denied && !text.contains(obstacle))
    {
        Some(obstacle) => format!("{text}: {obstacle}").into(),
        None => error,
    }
}

fn start_telemetry(config: &Config, runtime: &Runtime) -> Telemetry {
    let telemetry = telemetry::start(config, runtime.handle());
    for notice in &config.notices {
        tracing::warn!("{notice}");
    }
    telemetry
}

/// Prints a line; unlike `println!`, it does not panic if standard output is closed.
pub(crate) fn say(line: &str) {
    let _ = writeln!(std::io::stdout(), "{line}");
}

/// The settings that identify a node, if the environment contains them. `PORT` and `HOST` do not count, because other
/// programs set them too.
const NODE_SETTINGS: [&str; 5] = ["config", "data_dir", "http_listen", "key_file", "encryption_key"];

/// Loads the settings of the node to ask. If neither arguments nor environment identify a node, and there is no data
/// folder here, uses a node of `conclave dev` in this folder.
fn load_of_running(place: &PlaceArgs) -> Result<Config, ConfigError> {
    let has_arguments = place.config.is_some() || place.data_dir.is_some() || place.data.is_some();
    if let Some(node) = container::find_running_node().filter(|_| !has_arguments) {
        let own_file = config::file_of_environment()?;
        if own_file.is_none() && (node.stop_with_stdin || node.with_dev) {
            return Config::load(Flags::default(), node.place.config.as_deref(), Vec::new());
        }
        if own_file.is_none() || node.place.config.is_none() {
            return load(&node.place, node.flags());
        }
    }

    let config = load(place, place.flags())?;
    // An empty variable counts as not set, as for all settings.
    let is_set = |name: String| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    let is_named = has_arguments || NODE_SETTINGS.into_iter().flat_map(config::variables).any(is_set);
    let is_told = is_named || config.data_dir.try_exists().unwrap_or(true);
    match dev::running(Path::new(dev::FOLDER)).filter(|_| !is_told) {
        // `dev` also starts its nodes without these variables.
        Some(settings) => Config::load(Flags::default(), Some(&settings), Vec::new()),
        None => Ok(config),
    }
}

fn load(place: &PlaceArgs, flags: Flags) -> Result<Config, ConfigError> {
    let is_of_client = |name: &std::ffi::OsStr| {
        name == join::TOKEN_VARIABLE || remote::VARIABLES.iter().any(|one| name == *one)
    };
    let settings = std::env::vars_os().filter(|(name, _)| !is_of_client(name));
    let file = match &place.config {
        Some(file) => Some(file.clone()),
        None => config::file_of_environment()?,
    };
    Config::load(flags, file.as_deref(), settings)
}

fn failed(error: &(impl Display + ?Sized), code: u8) -> ExitCode {
    terminal::note(&format!("conclave: {error}"));
    ExitCode::from(code)
}

impl PlaceArgs {
    fn flags(&self) -> Flags {
        Flags::default().with("data_dir", self.data_dir.as_deref()).with("data", self.data.as_deref())
    }
}

impl StartArgs {
    /// Listens for signals. SIGHUP reads the settings again; only the log level can change while a node runs.
    fn stop(&self, telemetry: &Telemetry) -> std::io::Result<Stop> {
        let mut stop = Stop::new(self.stop_with_stdin)?;
        if let Some(dev) = self.place.config.as_deref().filter(|_| self.with_dev).and_then(dev::lock_beside) {
            stop.with_holder(dev);
        }
        let (place, flags, level) = (self.place.clone(), self.flags(), telemetry.log_level());
        stop.on_hangup(move || match load(&place, flags.clone()) {
            Ok(config) => {
                level.set(&config.log_level);
                tracing::info!(
                    log_level = config.log_level,
                    "SIGHUP: reloaded the log level; other settings require a restart"
                );
            }
            Err(error) => {
                tracing::error!(%error, "SIGHUP: cannot read the configuration; the log level is unchanged");
            }
        });
        Ok(stop)
    }

    fn flags(&self) -> Flags {
        self.place
            .flags()
            .with("http_listen", self.http_listen.as_deref())
            .with("peer_listen", self.peer_listen.as_deref())
            .with("advertise_address", self.advertise_address.as_deref())
            .with("peer_advertise", self.peer_advertise.as_deref())
            .with("public_url", self.public_url.as_deref())
            .with_list("join", self.join.clone())
            .with("log_level", self.log_level.as_deref())
            .with("log_format", self.log_format.as_deref())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_arguments_are_consistent() {
        Cli::command().debug_assert();
    }
}
