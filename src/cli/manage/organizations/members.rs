//! `conclave organization members`.

use clap::{Args, Subcommand};
use hyper::Method;
use serde_json::{Value, json};

use super::OrganizationArg;
use crate::Failure;
use crate::manage::connection::{Connection, Limit};
use crate::manage::end_dates::{ExpiresArg, local_time};
use crate::manage::print::{Columns, member, text};

#[derive(Debug, Subcommand)]
pub(crate) enum MemberCommand {
    /// List the members.
    #[command(alias = "ls")]
    List {
        #[command(flatten)]
        of: OrganizationArg,
        #[command(flatten)]
        limit: Limit,
    },
    /// Add an existing user, or change a member. What has no flag stays as it is.
    #[command(alias = "update")]
    Add(AddArgs),
    /// Remove a member, and end their sessions in the organization.
    Remove {
        #[command(flatten)]
        of: OrganizationArg,
        /// Username, email address or ID.
        user: String,
    },
}

#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    #[command(flatten)]
    of: OrganizationArg,
    /// Username, email address or ID.
    user: String,
    /// The member's roles, from the setting `organization_roles`. Can be repeated; `''` removes all.
    #[arg(long = "role", value_name = "NAME")]
    roles: Vec<String>,
    /// Whether the member administers the organization.
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    administrator: Option<bool>,
    #[command(flatten)]
    end: ExpiresArg,
}

const COLUMNS: Columns = &[
    ("USER", |member| text(member, if member.get("email").is_some() { "email" } else { "name" })),
    ("ID", |member| text(member, "id")),
    ("ROLES", |member| text(member, "effective_roles")),
    ("ADMINISTRATOR", |member| text(member, "administrator")),
    ("EXPIRES", |member| local_time(member, "expires_at")),
];

pub(super) async fn run(api: &mut Connection, command: MemberCommand) -> Result<(), Failure> {
    match command {
        MemberCommand::List { of, limit } => {
            api.list(of.request(Method::GET, &["members"]), limit, COLUMNS).await
        }
        MemberCommand::Add(args) => add(api, args).await,
        MemberCommand::Remove { of, user } => {
            let message = format!("Removed {user} from {}", of.organization);
            api.change(of.request(Method::DELETE, &["members", &user]), &message).await
        }
    }
}

/// The API replaces a membership as a whole, so this reads what the flags leave unchanged.
async fn add(api: &mut Connection, args: AddArgs) -> Result<(), Failure> {
    let AddArgs { of, user, roles, administrator, end } = args;
    let path = ["members", user.as_str()];
    let found = api.find(of.request(Method::GET, &path)).await?;
    let message = match found {
        Some(_) => format!("Updated {user} in {}{}", of.organization, end.remark()),
        None => format!("Added {user} to {}{}", of.organization, end.remark()),
    };

    let current = found.unwrap_or_default();
    let roles = if roles.is_empty() {
        member(&current, "roles").clone()
    } else {
        roles.into_iter().filter(|role| !role.is_empty()).collect()
    };
    let administrator = administrator.unwrap_or(member(&current, "administrator") == true);
    let mut body = json!({"roles": roles, "administrator": administrator});
    if let (Some(fields), Some(end)) = (body.as_object_mut(), end.expires) {
        fields.insert("expires_at".to_owned(), Value::from(end));
    }

    api.change(of.request(Method::PUT, &path).json(body), &message).await
}
