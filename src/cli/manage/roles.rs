//! `conclave role`.

use clap::builder::PossibleValuesParser;
use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};

use super::access::{self, UsersArgs};
use super::connection::{Confirmation, Connection, Limit, get};
use super::fields::{Body, SetArgs};
use super::groups::{self, Member, MemberArgs};
use super::preview::{self, DryRun};
use super::print::{Columns, text};
use crate::Failure;
use crate::domain::delegation::Template;
use crate::terminal::printable;

#[derive(Debug, Subcommand)]
pub(crate) enum RoleCommand {
    /// List roles.
    #[command(alias = "ls")]
    List(Limit),
    /// Show a role.
    #[command(alias = "view")]
    Show {
        /// Name of the role.
        role: String,
    },
    /// List the users who have a role, directly or through a group, with who granted it.
    #[command(after_help = access::HELP)]
    Users {
        /// Name of the role.
        role: String,
        #[command(flatten)]
        args: UsersArgs,
    },
    /// Create a role.
    Create {
        /// Name of the role.
        role: String,
        /// Permission of the role. Can be repeated.
        #[arg(long = "permission", value_name = "PERMISSION", value_delimiter = ',')]
        permissions: Vec<String>,
        /// Copy a template for administrators.
        #[arg(long, value_parser = PossibleValuesParser::new(Template::ALL.map(Template::name)))]
        template: Option<String>,
        #[command(flatten)]
        fields: Fields,
    },
    /// Change the permissions or description of a role.
    #[command(alias = "edit")]
    Update {
        /// Name of the role.
        role: String,
        /// Permission to add. Can be repeated.
        #[arg(long = "add-permission", value_name = "PERMISSION", value_delimiter = ',')]
        add: Vec<String>,
        /// Permission to remove. Can be repeated.
        #[arg(long = "remove-permission", value_name = "PERMISSION", value_delimiter = ',')]
        remove: Vec<String>,
        #[command(flatten)]
        fields: Fields,
        #[command(flatten)]
        preview: DryRun,
    },
    /// Delete a role, and remove it from all who have it.
    Delete {
        /// Name of the role.
        role: String,
        #[command(flatten)]
        confirmation: Confirmation,
        #[command(flatten)]
        preview: DryRun,
    },
    /// Assign a role to a user, group or service account.
    Assign(Assignment),
    /// Remove a role from a user, group or service account.
    Unassign(Assignment),
}

#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// What the role is for.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    #[command(flatten)]
    set: SetArgs,
}

#[derive(Debug, Args)]
pub(crate) struct Assignment {
    /// Name of the role.
    role: String,
    #[command(flatten)]
    member: MemberArgs,
    #[command(flatten)]
    preview: DryRun,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave role create engineer --permission deploy:staging,logs:read
  conclave role create support --template help-desk
  conclave role assign engineer maya
  conclave role assign engineer --group Platform --dry-run
  conclave role users engineer --without-mfa";

/// A group has a role through a binding on this resource.
pub(super) const EVERYWHERE: &str = "*";

const COLUMNS: Columns = &[
    ("NAME", |role| text(role, "name")),
    ("PERMISSIONS", |role| role.get("permissions").and_then(Value::as_array).map_or(0, Vec::len).to_string()),
    ("DESCRIPTION", |role| text(role, "description")),
];

pub(super) async fn run(api: &mut Connection, command: RoleCommand) -> Result<(), Failure> {
    let (request, message) = match command {
        RoleCommand::List(limit) => return api.list(get(&["roles"]), limit, COLUMNS).await,
        RoleCommand::Show { role } => {
            let found = api.find(get(&["roles", &role])).await?;
            let mut found = found.ok_or_else(|| api.unknown("role", &role))?;
            groups::replace_ids(api, &mut found, "/manages/groups").await;
            return api.show(&found);
        }
        RoleCommand::Users { role, args } => {
            api.peek("role", &role).await?;
            return access::list_users(api, &["roles", &role, "users"], args).await;
        }
        RoleCommand::Create { role, permissions, template, fields } => {
            let body = Body::default().with("name", Some(role.as_str())).with("template", template);
            let body = fields.finish(body.list("permissions", &permissions))?;
            (Request::new(Method::POST, &["roles"]).json(body), format!("Created the role {role}"))
        }
        RoleCommand::Update { role, add, remove, fields, preview } => {
            let current = api.peek("role", &role).await?;
            // The API replaces `manages` as a whole.
            if current.is_none() && fields.set.objects().next().is_some() {
                return Err("setting a part of a field requires the permission iam:roles:read".into());
            }
            let body = Body::keeping(&current.unwrap_or_default(), fields.set.objects());
            let body =
                fields.finish(body.list("add_permissions", &add).list("remove_permissions", &remove))?;
            let action = json!({"action": "update_role", "role": role, "changes": body});
            if preview.dry_run {
                return preview::show(api, action).await;
            }
            let request = Request::new(Method::PATCH, &["roles", &role]).json(body);
            return preview::grant(api, action, request, &format!("Updated the role {role}")).await;
        }
        RoleCommand::Delete { role, confirmation, preview } => {
            api.peek("role", &role).await?;
            let action = json!({"action": "delete_role", "role": role});
            if preview.dry_run {
                return preview::show(api, action).await;
            }
            preview::confirm(api, confirmation, action, &format!("Delete the role {role}")).await?;
            (Request::new(Method::DELETE, &["roles", &role]), format!("Deleted the role {role}"))
        }
        RoleCommand::Assign(assignment) if assignment.preview.dry_run => {
            return preview_assignment(api, assignment, true).await;
        }
        RoleCommand::Unassign(assignment) if assignment.preview.dry_run => {
            return preview_assignment(api, assignment, false).await;
        }
        RoleCommand::Assign(assignment) => return assign(api, assignment).await,
        RoleCommand::Unassign(assignment) => return unassign(api, assignment).await,
    };
    api.change(request, &message).await
}

impl Fields {
    fn finish(self, body: Body) -> Result<Value, Failure> {
        Ok(body.text("description", self.description).finish(&self.set)?)
    }
}

async fn preview_assignment(
    api: &mut Connection,
    assignment: Assignment,
    is_assigned: bool,
) -> Result<(), Failure> {
    let Assignment { role, member, .. } = assignment;
    api.peek("role", &role).await?;
    if let Some(group) = &member.group
        && !is_assigned
        && find_binding(api, &role, group).await?.is_none()
    {
        return Err(printable(&format!("the role {role} is not assigned directly to {group}")).into());
    }
    let principal = member.resolve(api).await?.reference();

    let action = if is_assigned { "create_binding" } else { "delete_binding" };
    preview::show(api, json!({"action": action, "principal": principal, "role": role, "on": EVERYWHERE}))
        .await
}

async fn assign(api: &mut Connection, Assignment { role, member, .. }: Assignment) -> Result<(), Failure> {
    api.peek("role", &role).await?;
    let (request, grantee, name) = if let Some(group) = member.group {
        let binding = json!({"principal": principal(&group), "role": role, "on": EVERYWHERE});
        (Request::new(Method::POST, &["bindings"]).json(binding), principal(&group), group)
    } else {
        let member = member.resolve(api).await?;
        let request = Request::new(Method::PUT, &[member.collection, &member.key, "roles", &role]);
        (request, member.reference(), member.name)
    };

    let action = json!({"action": "create_binding", "principal": grantee, "role": role, "on": EVERYWHERE});
    preview::grant(api, action, request, &format!("Assigned the role {role} to {name}")).await
}

/// The cluster resolves the name, because the manager of a role may not be allowed to read groups.
fn principal(group: &str) -> String {
    format!("groups/{group}")
}

async fn find_binding(api: &mut Connection, role: &str, group: &str) -> Result<Option<Value>, Failure> {
    let bindings = get(&["bindings"])
        .query("principal", Some(principal(group)))
        .query("role", Some(role))
        .query("on", Some(EVERYWHERE));
    Ok(api.all(bindings).await?.pop())
}

async fn unassign(api: &mut Connection, Assignment { role, member, .. }: Assignment) -> Result<(), Failure> {
    // A mistyped role must not pass as one that was not assigned.
    api.peek("role", &role).await?;
    let (request, name) = if let Some(group) = member.group {
        let binding = find_binding(api, &role, &group).await?;
        (binding.map(|binding| Request::new(Method::DELETE, &["bindings", &text(&binding, "id")])), group)
    } else {
        let Member { collection, key, name } = member.resolve(api).await?;
        (Some(Request::new(Method::DELETE, &[collection, &key, "roles", &role])), name)
    };
    let unchanged = json!({"changed": false});
    let response = if let Some(request) = request { api.send(request).await? } else { unchanged.clone() };
    // A role that comes from a group stays, so this must not read like a removal.
    let message = if response == unchanged {
        format!("No change: the role {role} is not assigned directly to {name}")
    } else {
        format!("Removed the role {role} from {name}")
    };
    api.report(&response, &message)
}
