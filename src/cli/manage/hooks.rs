//! `conclave hook`.

use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Confirmation, Connection, get};
use super::fields::{Body, SetArgs};
use super::objects::{list_all, report_fields};
use super::print::{self, Columns, member, text};
use crate::{BadInput, Failure, secret_input};

pub(super) const EXAMPLES: &str = "Examples:
  conclave hook set billing --point token --receiver https://billing.example.com/conclave --app portal
  conclave hook test billing --user ana@acme.example
  conclave hook set billing --state enforced
  conclave hook calls billing";

#[derive(Debug, Subcommand)]
pub(crate) enum HookCommand {
    /// List hooks.
    #[command(alias = "ls")]
    List,
    /// Show a hook.
    #[command(alias = "view")]
    Show {
        /// Name of the hook.
        name: String,
    },
    /// Create a hook and print its signing secret, or change some of its fields.
    Set(SetHookArgs),
    /// Call a hook for a user, and show the request and the response.
    Test {
        /// Name of the hook.
        name: String,
        /// Username, email address or ID. For a registration hook, any email address.
        #[arg(long, default_value = "me")]
        user: String,
        /// Client ID of the application. Default: the first of the hook's.
        #[arg(long, value_name = "ID")]
        app: Option<String>,
    },
    /// Show the recent outcomes and the latency of a hook.
    Calls {
        /// Name of the hook.
        name: String,
    },
    /// Print a new signing secret. The old one stays valid for 24 hours.
    RotateSecret {
        /// Name of the hook.
        name: String,
    },
    /// Delete a hook.
    Delete {
        /// Name of the hook.
        name: String,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Debug, Args)]
pub(crate) struct SetHookArgs {
    /// Name of the hook.
    name: String,
    /// When it is called.
    #[arg(long, value_parser = ["registration", "sign_in", "token"])]
    point: Option<String>,
    /// URL of the receiver.
    #[arg(long, value_name = "URL")]
    receiver: Option<String>,
    /// Client ID of an application that it applies to. Can be repeated.
    #[arg(long = "app", value_name = "ID", value_delimiter = ',')]
    apps: Vec<String>,
    /// Apply it to all applications.
    #[arg(long, conflicts_with = "apps")]
    all_apps: bool,
    /// A new hook is report-only: it is called and recorded, but not awaited.
    #[arg(long, value_parser = ["report_only", "enforced", "paused"])]
    state: Option<String>,
    /// Origin to which a sign-in hook may send the browser. Can be repeated.
    #[arg(long = "redirect-origin", value_name = "ORIGIN", value_delimiter = ',')]
    redirect_origins: Vec<String>,
    /// Send this header with every request. Its value is read from standard input.
    #[arg(long, value_name = "NAME")]
    header: Option<String>,
    #[command(flatten)]
    fields: SetArgs,
}

const COLLECTION: &str = "hooks";
const COLUMNS: Columns = &[
    ("NAME", |hook| text(hook, "name")),
    ("POINT", |hook| text(hook, "point")),
    ("STATE", |hook| text(hook, "state")),
    ("APPLICATIONS", |hook| text(hook, "applications")),
    ("URL", |hook| text(hook, "url")),
];

pub(super) async fn run(api: &mut Connection, command: HookCommand) -> Result<(), Failure> {
    match command {
        HookCommand::List => list_all(api, get(&[COLLECTION]), COLUMNS).await,
        HookCommand::Show { name } => {
            let found = api.find(get(&[COLLECTION, name.as_str()])).await?;
            api.show(&found.ok_or_else(|| api.unknown("hook", &name))?)
        }
        HookCommand::Set(args) => set(api, args).await,
        HookCommand::Test { name, user, app } => {
            let request = Request::new(Method::POST, &[COLLECTION, name.as_str(), "test"]);
            let tested = api.send(request.json(json!({"user": user, "application": app}))).await?;
            print::json(&tested)?;
            if member(&tested, "outcome") == "failed" { Err(text(&tested, "error").into()) } else { Ok(()) }
        }
        HookCommand::Calls { name } => {
            print::json(&api.send(get(&[COLLECTION, name.as_str(), "calls"])).await?)
        }
        HookCommand::RotateSecret { name } => {
            let rotated =
                api.send(Request::new(Method::POST, &[COLLECTION, name.as_str(), "secret"])).await?;
            report_fields(api, &rotated, "Rotated the secret", &["secret"])
        }
        HookCommand::Delete { name, confirmation } => {
            api.peek("hook", &name).await?;
            api.confirm(confirmation, &format!("Delete the hook {name}")).await?;
            api.change(
                Request::new(Method::DELETE, &[COLLECTION, name.as_str()]),
                &format!("Deleted hook {name}"),
            )
            .await
        }
    }
}

async fn set(api: &mut Connection, args: SetHookArgs) -> Result<(), Failure> {
    let SetHookArgs { name, point, receiver, apps, all_apps, state, redirect_origins, header, fields } = args;
    if fields.fills("header") {
        return Err(BadInput("other users can see arguments: use --header".to_owned()).into());
    }
    let current = api.find(get(&[COLLECTION, name.as_str()])).await?;
    let has_scope = all_apps || !apps.is_empty() || point.as_deref() == Some("registration");
    if current.is_none() && fields.is_empty() && (point.is_none() || receiver.is_none() || !has_scope) {
        let how = "to create it, pass --point, --receiver and, except for registration, --app or --all-apps";
        return Err(BadInput(format!("there is no hook {name}: {how}")).into());
    }

    let value = header.as_ref().map(|_| secret_input::from_stdin("header's value")).transpose()?;
    let body = Body::from(current.as_ref().and_then(Value::as_object).cloned().unwrap_or_default())
        .with("point", point)
        .with("url", receiver)
        .list("applications", &apps)
        .with("applications", all_apps.then_some("all"))
        .with("state", state)
        .list("redirect_origins", &redirect_origins)
        .with("header", value.map(|value| json!({"name": header, "value": value.expose()})));
    let saved =
        api.send(Request::new(Method::PUT, &[COLLECTION, name.as_str()]).json(body.finish(&fields)?)).await?;

    if current.is_some() {
        return api.report(&saved, &format!("Updated hook {name}"));
    }
    report_fields(
        api,
        &saved,
        &format!("Created hook {name}, which is {}", text(&saved, "state")),
        &["secret"],
    )
}
