//! `conclave group`.

use clap::{Args, Subcommand};
use conclave_client::native::Request;
use hyper::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use super::access::{self, UsersArgs};
use super::connection::{Confirmation, Connection, Limit, get, items};
use super::end_dates::{ExpiresArg, with_expiry};
use super::fields::{Body, SetArgs};
use super::group_requests::{self, GroupRequestsCommand};
use super::preview::{self, DryRun};
use super::print::{self, Columns, plain, text};
use super::{direct_grants, users};
use crate::terminal::note;
use crate::{BadInput, Failure};

#[derive(Debug, Subcommand)]
pub(crate) enum GroupCommand {
    /// List groups.
    #[command(alias = "ls")]
    List(Limit),
    /// Show a group, with its roles and first members.
    #[command(alias = "view")]
    Show {
        /// Name or ID of the group.
        group: String,
    },
    /// List the users of a group and of the groups in it, with who added them.
    #[command(alias = "members", after_help = access::HELP)]
    Users {
        /// Name or ID of the group.
        group: String,
        #[command(flatten)]
        args: UsersArgs,
    },
    /// Create a group.
    Create {
        /// Name of the group.
        name: String,
        #[command(flatten)]
        fields: Fields,
    },
    /// Change the name or description of a group.
    #[command(alias = "edit")]
    Update {
        /// Name or ID of the group.
        group: String,
        /// New name.
        #[arg(long)]
        name: Option<String>,
        #[command(flatten)]
        fields: Fields,
    },
    /// Delete a group. Its members lose the roles that they had through it.
    Delete {
        /// Name or ID of the group.
        group: String,
        #[command(flatten)]
        confirmation: Confirmation,
        #[command(flatten)]
        preview: DryRun,
    },
    /// Add a member to a group, or change the end date of a membership.
    ///
    /// Without `--expires`, a member keeps their end date.
    Add {
        #[command(flatten)]
        membership: MembershipArgs,
        #[command(flatten)]
        end: ExpiresArg,
    },
    /// Remove a member from a group.
    Remove(MembershipArgs),
    /// Set who may request a group, or activate it just in time.
    #[command(subcommand, after_help = group_requests::EXAMPLES)]
    Requests(GroupRequestsCommand),
}

#[derive(Debug, Args)]
pub(crate) struct Fields {
    /// What the group is for.
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    #[command(flatten)]
    set: SetArgs,
}

#[derive(Debug, Args)]
pub(crate) struct MembershipArgs {
    /// Name or ID of the group.
    #[arg(value_name = "GROUP")]
    parent: String,
    #[command(flatten)]
    member: MemberArgs,
    #[command(flatten)]
    preview: DryRun,
}

/// Who joins a group, or gets a role.
#[derive(Debug, Args)]
pub(crate) struct MemberArgs {
    /// Username, email address or ID.
    #[arg(required_unless_present_any = ["group", "service_account"], conflicts_with_all = ["group", "service_account"])]
    user: Option<String>,
    /// A group instead of a user.
    #[arg(long, value_name = "NAME", conflicts_with = "service_account")]
    pub(super) group: Option<String>,
    /// A service account instead of a user.
    #[arg(long, value_name = "NAME")]
    service_account: Option<String>,
}

pub(super) struct Member {
    pub(super) collection: &'static str,
    /// What identifies it in a path.
    pub(super) key: String,
    pub(super) name: String,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave group create Platform --description 'Runs the infrastructure'
  conclave group add Platform maya
  conclave group add On-call tomas --expires 7d
  conclave group add Engineering --group Platform
  conclave group users Engineering
  conclave group delete Platform --dry-run";

const COLUMNS: Columns = &[
    ("NAME", |group| text(group, "name")),
    ("ID", |group| text(group, "id")),
    ("DESCRIPTION", |group| text(group, "description")),
];

pub(super) async fn run(api: &mut Connection, command: GroupCommand) -> Result<(), Failure> {
    let (request, message) = match command {
        GroupCommand::List(limit) => return api.list(get(&["groups"]), limit, COLUMNS).await,
        GroupCommand::Show { group } => return show(api, &group).await,
        GroupCommand::Users { group, args } => {
            let id = id(api, &group).await?;
            return access::list_users(api, &["groups", &id, "users"], args).await;
        }
        GroupCommand::Create { name, fields } => {
            let message = format!("Created the group {name}");
            (Request::new(Method::POST, &["groups"]).json(fields.body(Some(name))?), message)
        }
        GroupCommand::Update { group, name, fields } => {
            let request = Request::new(Method::PATCH, &["groups", &id(api, &group).await?]);
            (request.json(fields.body(name)?), format!("Updated the group {group}"))
        }
        GroupCommand::Delete { group, confirmation, preview } => {
            let id = id(api, &group).await?;
            let action = json!({"action": "delete_group", "group": id});
            if preview.dry_run {
                return preview::show(api, action).await;
            }
            preview::confirm(api, confirmation, action, &format!("Delete the group {group}")).await?;
            (Request::new(Method::DELETE, &["groups", &id]), format!("Deleted the group {group}"))
        }
        GroupCommand::Add { membership, end } if end.expires.is_some() => {
            return add_until(api, membership, end).await;
        }
        GroupCommand::Add { membership, .. } => return change_member(api, membership, true).await,
        GroupCommand::Remove(args) => return change_member(api, args, false).await,
        GroupCommand::Requests(command) => return Box::pin(group_requests::run(api, command)).await,
    };
    api.change(request, &message).await
}

async fn change_member(api: &mut Connection, args: MembershipArgs, is_added: bool) -> Result<(), Failure> {
    let MembershipArgs { parent, member, preview } = args;
    let member = member.resolve(api).await?;
    let group = id(api, &parent).await?;

    let (action, method, message) = if is_added {
        ("add_group_member", Method::PUT, format!("Added {} to {parent}", member.name))
    } else {
        ("remove_group_member", Method::DELETE, format!("Removed {} from {parent}", member.name))
    };
    let action = json!({"action": action, "group": group, "member": member.reference()});
    let request = member.request(method, &group);
    if preview.dry_run {
        preview::show(api, action).await?;
    } else if is_added {
        preview::grant(api, action, request, &message).await?;
    } else {
        api.change(request, &message).await?;
    }

    if !is_added {
        direct_grants::mention(api, &member).await;
    }
    Ok(())
}

/// Not by `PUT`, whose body an older cluster ignores: it would add the member for ever.
async fn add_until(api: &mut Connection, args: MembershipArgs, end: ExpiresArg) -> Result<(), Failure> {
    if args.member.group.is_some() {
        return Err(BadInput("only users and service accounts can have an end date".to_owned()).into());
    }
    if args.preview.dry_run {
        return change_member(api, args, true).await;
    }

    let member = args.member.resolve(api).await?;
    let group = id(api, &args.parent).await?;
    let body = json!({"member": member.reference(), "expires_at": end.expires.map(Value::from)});
    let action = json!({"action": "add_group_member", "group": group, "member": member.reference()});
    let warning = preview::describe_revocation(api, action).await;

    let response =
        end.send(api, Request::new(Method::POST, &["groups", &group, "members"]).json(body)).await?;
    if let Some(warning) = warning {
        note(&warning);
    }
    api.report_change(&response, &format!("Added {} to {}{}", member.name, args.parent, end.remark()))
}

impl Fields {
    fn body(self, name: Option<String>) -> Result<Value, Failure> {
        Ok(Body::default().with("name", name).text("description", self.description).finish(&self.set)?)
    }
}

impl MemberArgs {
    pub(super) async fn resolve(self, api: &mut Connection) -> Result<Member, Failure> {
        if let Some(name) = self.group {
            return Ok(Member { collection: "groups", key: id(api, &name).await?, name });
        }
        if let Some(user) = &self.user {
            api.peek("user", user).await?;
        }
        let collection = if self.user.is_some() { "users" } else { "service-accounts" };
        let name = self.user.or(self.service_account).unwrap_or_default();
        Ok(Member { collection, key: name.clone(), name })
    }
}

impl Member {
    /// As the body of a request names it.
    pub(super) fn reference(&self) -> String {
        format!("{}/{}", self.collection, self.key)
    }

    fn request(&self, method: Method, group: &str) -> Request {
        Request::new(method, &["groups", group, "members", self.collection, &self.key])
    }
}

/// An ID comes first: else a group could be named after the ID of another, and get its members.
pub(super) async fn id(api: &mut Connection, group: &str) -> Result<String, Failure> {
    if Uuid::try_parse(group).is_ok() && !api.lacks("groups", group).await? {
        return Ok(group.to_owned());
    }
    let found = api.all(get(&["groups"]).query("name", Some(group))).await?;
    found.first().map(|found| text(found, "id")).ok_or_else(|| api.unknown("group", group))
}

/// Replaces the group IDs in the list at `pointer` with names, as far as the caller may read them. JSON output keeps the IDs.
pub(super) async fn replace_ids(api: &mut Connection, resource: &mut Value, pointer: &str) {
    if api.prints_json {
        return;
    }
    let Some(Value::Array(entries)) = resource.pointer_mut(pointer) else { return };

    for entry in entries {
        if let Ok(group) = api.send(get(&["groups", &plain(entry)])).await {
            *entry = Value::from(text(&group, "name"));
        }
    }
}

async fn show(api: &mut Connection, group: &str) -> Result<(), Failure> {
    let id = id(api, group).await?;
    let mut group = api.send(get(&["groups", &id])).await?;
    replace_ids(api, &mut group, "/requests/eligible").await;
    if api.prints_json {
        return print::json(&group);
    }
    let role = |binding: &Value| match text(binding, "on").as_str() {
        _ if text(binding, "expired") == "true" => format!("{} (expired)", text(binding, "role")),
        super::roles::EVERYWHERE => text(binding, "role"),
        resource => format!("{} on {resource}", text(binding, "role")),
    };
    let roles = api.names(get(&["bindings"]).query("principal", Some(format!("groups/{id}"))), role).await?;
    let groups = api.names(get(&["groups", &id, "members", "groups"]), |group| text(group, "name")).await?;
    let users = list_first_users(api, &id).await?;
    print::details(&group, &[("roles", roles), ("groups", groups), ("users", users)])
}

/// One list has the names, and another the end dates, in another order. So only a small group shows its dates here.
async fn list_first_users(api: &mut Connection, group: &str) -> Result<String, Failure> {
    let page = api.send(get(&["groups", group, "members"]).query("limit", Some(200))).await?;
    let is_whole = text(&page, "next").is_empty();
    if !is_whole && items(&page).iter().any(|member| member.get("expires_at").is_some()) {
        note("This group is too large to show its end dates here: see `conclave group users`.");
    }

    let describe = |user: &Value| {
        let membership = items(&page).iter().find(|member| is_whole && member.get("id") == user.get("id"));
        with_expiry(users::name(user), membership.unwrap_or(&Value::Null))
    };
    api.names(get(&["users"]).query("group", Some(group)), describe).await
}
