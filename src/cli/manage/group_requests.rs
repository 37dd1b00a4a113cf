//! `conclave group requests`: who may request a group.

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Connection, get};
use super::durations::{format_seconds, parse_seconds};
use super::groups;
use super::print::{self, list, plain, text};
use crate::{BadInput, Failure};

#[derive(Debug, Subcommand)]
pub(crate) enum GroupRequestsCommand {
    /// Show who may request a group.
    Show {
        /// Name or ID of the group.
        group: String,
    },
    /// Let users request a group. Settings that you leave out stay as they are.
    Set(SettingsArgs),
    /// Stop requests for a group. This cancels its pending requests and its activations.
    Remove {
        /// Name or ID of the group.
        group: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct SettingsArgs {
    /// Name or ID of the group.
    group: String,
    /// A group whose users may request it. Can be repeated, and replaces the list.
    #[arg(long, value_name = "GROUP", value_parser = NonEmptyStringValueParser::new())]
    eligible: Vec<String>,
    /// All users may request it.
    #[arg(long, conflicts_with = "eligible")]
    everyone: bool,
    /// The longest membership, such as `8h`: from 5 minutes to a year, or to 24 hours without approval.
    #[arg(long, value_name = "DURATION", value_parser = parse_seconds)]
    max_duration: Option<u64>,
    /// Whether a manager must approve. If not, users activate the group themselves, with MFA. At first it is true.
    #[arg(long, value_name = "BOOL")]
    approval: Option<bool>,
    /// Whether an activation ends sessions without MFA, and rejects a factor that was set up with only a password.
    #[arg(long, value_name = "BOOL")]
    strict_mfa: Option<bool>,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave group requests set 'AWS developers' --eligible Engineering --max-duration 30d
  conclave group requests set 'Emergency admins' --eligible Security --max-duration 1h --approval false --strict-mfa true";

pub(super) async fn run(api: &mut Connection, command: GroupRequestsCommand) -> Result<(), Failure> {
    match command {
        GroupRequestsCommand::Show { group } => show(api, &group).await,
        GroupRequestsCommand::Set(args) => set(api, args).await,
        GroupRequestsCommand::Remove { group } => {
            let id = groups::id(api, &group).await?;
            let request = Request::new(Method::PATCH, &["groups", &id]).json(json!({"requests": null}));
            api.change(request, &format!("Users can no longer request {group}")).await
        }
    }
}

async fn show(api: &mut Connection, name: &str) -> Result<(), Failure> {
    let id = groups::id(api, name).await?;
    let group = api.send(get(&["groups", &id])).await?;
    let settings = group.get("requests").unwrap_or(&Value::Null);
    if api.prints_json {
        return print::json(settings);
    }
    if settings.is_null() {
        return print::line(&format!("Users cannot request {name}"));
    }

    let mut names = Vec::new();
    for eligible in list(settings, "eligible").iter().map(plain) {
        let found = api.peek("group", &eligible).await?;
        names.push(found.map_or(eligible, |found| text(&found, "name")));
    }
    names.sort();

    let mut pairs = vec![
        ("eligible", if names.is_empty() { text(settings, "eligible") } else { names.join(", ") }),
        ("approval", text(settings, "approval")),
        ("max duration", format_seconds(settings, "max_duration_s")),
    ];
    pairs.extend(settings.get("strict_mfa").map(|is_on| ("strict MFA", plain(is_on))));
    print::pairs(&pairs)
}

async fn set(api: &mut Connection, args: SettingsArgs) -> Result<(), Failure> {
    let SettingsArgs { group, eligible, everyone, max_duration, approval, strict_mfa } = args;
    let id = groups::id(api, &group).await?;
    let response = api.response(get(&["groups", &id])).await?;
    let current = response.json().map_err(|error| api.failure(&error))?;
    let stored = |field: &str| current.get("requests").and_then(|all| all.get(field)).cloned();

    let named = (!eligible.is_empty()).then(|| Value::from(eligible));
    let eligible = if everyone { Some(json!("everyone")) } else { named.or_else(|| stored("eligible")) };
    let longest = max_duration.map(Value::from).or_else(|| stored("max_duration_s"));
    let approval = approval.unwrap_or_else(|| stored("approval") != Some(Value::Bool(false)));
    if eligible.is_none() || longest.is_none() {
        let problem = "the group takes no requests yet: pass --max-duration, and --eligible or --everyone";
        return Err(BadInput(problem.to_owned()).into());
    }

    let mut fields = vec![
        ("eligible", json!(eligible)),
        ("approval", json!(approval)),
        ("max_duration_s", json!(longest)),
    ];
    fields.extend(strict_mfa.map(|is_on| ("strict_mfa", json!(is_on))));
    let body = json!({"requests": Value::from_iter(fields)});
    let message = if approval {
        format!("Users can now request {group}")
    } else {
        format!("Users can now activate {group} without approval")
    };
    api.change(Request::new(Method::PATCH, &["groups", &id]).json(body).if_match(response.tag()), &message)
        .await
}
