//! `conclave app provisioning`: outbound SCIM.

use std::path::PathBuf;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::apps::AppArg;
use super::connection::{Confirmation, Connection, Limit, get};
use super::end_dates::with_local_times;
use super::fields::{Body, SetArgs};
use super::print::{self, Columns, text};
use super::{access, provisioning_holds, provisioning_orphans, provisioning_preview};
use crate::config;
use crate::secret::Secret;
use crate::terminal::{Prompt, note, printable};
use crate::{BadInput, Failure, secret_input};

#[derive(Debug, Subcommand)]
pub(crate) enum ProvisioningCommand {
    /// Show the provisioning settings of an application, and their status.
    #[command(alias = "view")]
    Show(AppArg),
    /// Set up or change provisioning. New settings are paused until `start`. A list replaces the current one.
    ///
    /// A new SCIM URL requires the token. On a terminal, the command asks for it.
    #[command(after_help = SET_EXAMPLES)]
    Set(SettingsArgs),
    /// Test the token, and count who would be sent or deactivated. This changes nothing.
    Preview(AppArg),
    /// Start or resume sending users and groups to the application.
    #[command(alias = "resume")]
    Start(AppArg),
    /// Stop sending to the application. Until `start`, users who lose access stay active there.
    Pause(AppArg),
    /// Retry failures, and compare all users and groups with the application, in the background.
    Sync(AppArg),
    /// List the users that the application has or should have.
    Users {
        #[command(flatten)]
        app: AppArg,
        /// Only users in this state.
        #[arg(long, value_parser = ["active", "deactivated", "pending", "failed", "held", "unverified"])]
        state: Option<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// List the groups that are sent to the application.
    Groups {
        #[command(flatten)]
        app: AppArg,
        #[command(flatten)]
        limit: Limit,
    },
    /// List the users whose accounts wait for confirmation, and why.
    Held(AppArg),
    /// Confirm held accounts. Each is then activated or deactivated, as its user's access requires.
    Confirm {
        #[command(flatten)]
        app: AppArg,
        /// Usernames, email addresses or IDs.
        #[arg(required = true, value_name = "USER")]
        users: Vec<String>,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// List the application's active accounts that belong to no allowed user. Fails if the list is incomplete.
    #[command(alias = "reconcile")]
    Orphans {
        #[command(flatten)]
        app: AppArg,
        /// Print CSV for a spreadsheet. Its last row, not the exit code, says whether the list is complete.
        #[arg(long)]
        csv: bool,
    },
    /// Deactivate orphaned accounts, after showing them.
    Deactivate {
        #[command(flatten)]
        app: AppArg,
        /// Their IDs in the application, from `orphans`.
        #[arg(required = true, value_name = "REMOTE_ID")]
        remote_ids: Vec<String>,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// List the requested deactivations of orphaned accounts, with their results.
    Deactivations {
        #[command(flatten)]
        app: AppArg,
        #[command(flatten)]
        limit: Limit,
    },
    /// Forget the link of a user to an account in the application. That account stays as it is.
    ///
    /// A user who has access is searched and linked again.
    Forget {
        #[command(flatten)]
        app: AppArg,
        /// Username, email address or ID. A deleted user has only the ID.
        user: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Delete the provisioning settings and all links. Users stay active in the application.
    Delete {
        #[command(flatten)]
        app: AppArg,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Debug, Args)]
pub(crate) struct SettingsArgs {
    #[command(flatten)]
    app: AppArg,
    /// Base URL of the application's SCIM API, without `/Users`. A new URL forgets all links, and pauses.
    #[arg(long, value_name = "URL", value_parser = NonEmptyStringValueParser::new())]
    scim_url: Option<String>,
    /// Read the application's bearer token from standard input.
    #[arg(long, conflicts_with = "token_file")]
    token_stdin: bool,
    /// Read the application's bearer token from a file.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Whose rules the requests follow: generic, aws, slack, github or atlassian.
    #[arg(long, value_name = "NAME")]
    profile: Option<String>,
    /// Group to send. Can be repeated. An empty value clears the list.
    #[arg(long = "group", value_name = "GROUP")]
    groups: Vec<String>,
    /// SCIM attribute and its source, such as `title=attributes.title`. Can be repeated. An empty value clears the list.
    #[arg(long = "attribute", value_name = "NAME=SOURCE")]
    attributes: Vec<String>,
    /// Vouch that the application rejects a duplicate instead of overwriting it, so no creation is held. A new URL resets it.
    #[arg(long, value_name = "BOOL")]
    rejects_duplicates: Option<bool>,
    #[command(flatten)]
    set: SetArgs,
    #[command(flatten)]
    confirmation: Confirmation,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave app provisioning set slack --scim-url https://api.slack.com/scim/v2 --profile slack
  conclave app provisioning preview slack
  conclave app provisioning start slack
  conclave app provisioning users slack --state failed";

const SET_EXAMPLES: &str = "Examples:
  conclave app provisioning set wiki --scim-url https://wiki.example.com/scim/v2 --token-file token.txt
  conclave app provisioning set wiki --group Platform --attribute department=attributes.department
  conclave app provisioning set wiki --token-stdin < new-token.txt";

const USER_COLUMNS: Columns = &[
    ("USER", |user| text(user, if user.get("login").is_some() { "login" } else { "id" })),
    ("STATE", |user| text(user, "state")),
    ("REMOTE NAME", |user| text(user, "user_name")),
    ("REMOTE ID", |user| text(user, "remote_id")),
    ("ERROR", |user| text(user, "error")),
];

const GROUP_COLUMNS: Columns = &[
    ("GROUP", |group| text(group, if group.get("name").is_some() { "name" } else { "id" })),
    ("STATE", |group| text(group, "state")),
    ("REMOTE ID", |group| text(group, "remote_id")),
    ("ERROR", |group| text(group, "error")),
    ("WARNING", |group| text(group, "warning")),
];

const TIMES: [&str; 5] =
    ["created_at", "updated_at", "error_at", "last_sync_at", "deactivation_waiting_since"];

pub(super) async fn run(api: &mut Connection, command: ProvisioningCommand) -> Result<(), Failure> {
    let id = command.app().id(api).await?;
    let request = |method: Method, rest: &[&str]| {
        Request::new(method, &[["clients", id.as_str(), "provisioning"].as_slice(), rest].concat())
    };
    let set_state = |state: &str| request(Method::PATCH, &[]).json(json!({"state": state}));

    match command {
        ProvisioningCommand::Show(_) => show(api, &id).await,
        ProvisioningCommand::Set(args) => set(api, &id, args).await,
        ProvisioningCommand::Preview(_) => {
            provisioning_preview::show(api, request(Method::POST, &["preview"])).await
        }
        ProvisioningCommand::Start(_) => {
            api.change(set_state("active"), &format!("Started provisioning to {id}")).await
        }
        ProvisioningCommand::Pause(_) => {
            let message = format!(
                "Paused provisioning to {id}. Users who lose access stay active there until it is started"
            );
            api.change(set_state("paused"), &message).await
        }
        ProvisioningCommand::Sync(_) => {
            let settings = api.send(request(Method::POST, &["sync"])).await?;
            let remark = if is_paused(&settings) { ". It waits, because provisioning is paused" } else { "" };
            api.report(&settings, &format!("Requested a sync of {id}{remark}"))?;
            provisioning_preview::note_unknown_users(api, request(Method::POST, &["preview"])).await;
            Ok(())
        }
        ProvisioningCommand::Users { state, limit, .. } => {
            api.list(request(Method::GET, &["users"]).query("state", state), limit, USER_COLUMNS).await
        }
        ProvisioningCommand::Groups { limit, .. } => {
            api.list(request(Method::GET, &["groups"]), limit, GROUP_COLUMNS).await
        }
        ProvisioningCommand::Held(_) => provisioning_holds::list(api, &id).await,
        ProvisioningCommand::Confirm { users, confirmation, .. } => {
            provisioning_holds::confirm(api, &id, &users, confirmation).await
        }
        ProvisioningCommand::Orphans { csv: true, .. } => {
            access::print_csv(api, request(Method::GET, &["orphans"])).await
        }
        ProvisioningCommand::Orphans { csv: false, .. } => provisioning_orphans::list(api, &id).await,
        ProvisioningCommand::Deactivate { remote_ids, confirmation, .. } => {
            provisioning_orphans::deactivate(api, &id, &remote_ids, confirmation).await
        }
        ProvisioningCommand::Deactivations { limit, .. } => {
            api.list(request(Method::GET, &["deactivations"]), limit, provisioning_orphans::RESULT_COLUMNS)
                .await
        }
        ProvisioningCommand::Forget { user, confirmation, .. } => {
            api.confirm(confirmation, &format!("Forget the link of {user} to {id}")).await?;
            api.change(
                request(Method::DELETE, &["users", &user]),
                &format!("Forgot the link of {user} to {id}"),
            )
            .await
        }
        ProvisioningCommand::Delete { confirmation, .. } => {
            api.confirm(confirmation, &format!("Delete the provisioning settings and all links of {id}"))
                .await?;
            let message =
                format!("Deleted the provisioning settings of {id}. Its active users stay active there");
            api.change(request(Method::DELETE, &[]), &message).await
        }
    }
}

impl ProvisioningCommand {
    const fn app(&self) -> &AppArg {
        match self {
            Self::Show(app)
            | Self::Set(SettingsArgs { app, .. })
            | Self::Preview(app)
            | Self::Start(app)
            | Self::Pause(app)
            | Self::Sync(app)
            | Self::Held(app)
            | Self::Confirm { app, .. }
            | Self::Orphans { app, .. }
            | Self::Deactivate { app, .. }
            | Self::Deactivations { app, .. }
            | Self::Users { app, .. }
            | Self::Groups { app, .. }
            | Self::Forget { app, .. }
            | Self::Delete { app, .. } => app,
        }
    }
}

impl SettingsArgs {
    fn read_token(&self, is_required: bool) -> Result<Option<Secret<String>>, Failure> {
        if let Some(file) = &self.token_file {
            let content = config::text::read(file).map_err(|error| BadInput::unreadable(file, &error))?;
            return Ok(Some(Secret::new(content.trim().to_owned())));
        }
        if self.token_stdin {
            return secret_input::from_stdin("token").map(Some);
        }
        if !is_required {
            return Ok(None);
        }

        let no_terminal =
            || BadInput("a new SCIM URL requires the token: pass --token-stdin or --token-file".to_owned());
        Prompt::open(false).ok_or_else(no_terminal)?.secret("Enter the token").map(Some)
    }

    fn parse_attributes(&self) -> Result<Option<Value>, BadInput> {
        let parse = |pair: &String| match pair.split_once('=') {
            Some((name, source)) => Ok(json!({"name": name.trim(), "from": source.trim()})),
            None => Err(BadInput("--attribute takes NAME=SOURCE, such as title=attributes.title".to_owned())),
        };
        let given = self.attributes.iter().filter(|pair| !pair.trim().is_empty());
        (!self.attributes.is_empty())
            .then(|| given.map(parse).collect::<Result<Value, BadInput>>())
            .transpose()
    }
}

async fn show(api: &mut Connection, id: &str) -> Result<(), Failure> {
    let settings = api.find(get(&["clients", id, "provisioning"])).await?.ok_or_else(|| not_set_up(id))?;
    if api.prints_json {
        return print::json(&settings);
    }

    let groups =
        api.names(get(&["clients", id, "provisioning", "groups"]), |group| text(group, "name")).await?;
    print::details(&with_local_times(&settings, &TIMES), &[("group_names", groups)])
}

async fn set(api: &mut Connection, id: &str, args: SettingsArgs) -> Result<(), Failure> {
    let path = ["clients", id, "provisioning"];
    let attributes = args.parse_attributes()?;
    let current_url = api.find(get(&path)).await?.map(|current| text(&current, "url"));

    let is_new_url = match (&current_url, &args.scim_url) {
        (None, None) => return Err(BadInput(not_set_up(id)).into()),
        (None, Some(_)) => true,
        (Some(_), None) => false,
        (Some(old), Some(new)) => old.trim_end_matches('/') != new.trim().trim_end_matches('/'),
    };
    if is_new_url && current_url.is_some() {
        api.confirm(args.confirmation, &format!("Forget all links of {id} for a new SCIM URL")).await?;
    }

    let token = args.read_token(is_new_url)?;
    let body = Body::default()
        .with("url", args.scim_url)
        .with("token", token.as_ref().map(|token| token.expose().as_str()))
        .text("profile", args.profile)
        .list("groups", &args.groups)
        .with("attributes", attributes)
        .with("rejects_duplicates", args.rejects_duplicates)
        .finish(&args.set)?;

    let (method, verb) =
        if current_url.is_some() { (Method::PATCH, "Updated") } else { (Method::PUT, "Set up") };
    let settings = api.send(Request::new(method, &path).json(body)).await?;
    api.report(&settings, &format!("{verb} provisioning to {id}"))?;
    if is_paused(&settings) && !api.prints_json {
        note(&printable(&format!(
            "It is paused. Next: `conclave app provisioning preview {id}`, and then `start`."
        )));
    }
    Ok(())
}

fn is_paused(settings: &Value) -> bool {
    text(settings, "state") == "paused"
}

fn not_set_up(id: &str) -> String {
    printable(&format!("{id} has no provisioning: see `conclave app provisioning set {id} --scim-url URL`"))
}
