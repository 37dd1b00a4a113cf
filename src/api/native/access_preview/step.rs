//! The actions of a preview: those of a transaction that change access, and four that have only routes of their own.

use conclave_cluster::state::View;
use serde::Deserialize;
use utoipa::openapi::schema::Type;
use utoipa::openapi::{Array, Object, RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use crate::Api;
use crate::app::Caller;
use crate::app::permit::{ReadClients, ReadServices};
use crate::domain::group::{GroupCommand, MAX_MEMBERS_AT_ONCE};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::ClientSetting;
use crate::domain::openid::options::ClientOption;
use crate::domain::{Action, Rejection};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::native::bindings::{self, NewBinding};
use crate::native::client_options::AccessBody;
use crate::native::clients::client_id;
use crate::native::references::{self, Names};
use crate::native::roles::{NewRole, RolePatch, role_name};
use crate::native::transactions::{add_group_member, named, remove_group_member, schema};

#[derive(Deserialize)]
#[serde(tag = "action", rename_all = "snake_case", deny_unknown_fields)]
pub(super) enum PreviewStep {
    CreateRole(NewRole),
    UpdateRole { role: String, changes: RolePatch },
    DeleteRole { role: String },
    AssignRole { principal: String, role: String },
    UnassignRole { principal: String, role: String },
    CreateBinding(NewBinding),
    DeleteBinding { principal: String, role: String, on: String },
    AddGroupMember { group: String, member: String },
    RemoveGroupMember { group: String, member: String },
    SetGroupMembers { group: String, members: Vec<String> },
    DeleteGroup { group: String },
    UpdateClient { client: String, changes: ClientAccessPatch },
    DeleteClient { client: String },
}

/// The settings of a client that decide who may use it.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ClientAccessPatch {
    /// Changes of the access rule. `null` removes it, which admits every user.
    #[serde(default)]
    #[schema(value_type = Option<AccessBody>)]
    access: Patch<AccessBody>,
    /// Whether the client is enabled.
    enabled: Option<bool>,
}

impl PreviewStep {
    /// Rejects a caller who may not read what the step names. An error would tell whether it exists.
    pub(super) fn authorize(&self, caller: &Caller, rows: &View) -> Result<(), Problem> {
        let is_service = |name: &str| name.starts_with("service-accounts/");
        let names_service = match self {
            Self::AssignRole { principal: name, .. }
            | Self::UnassignRole { principal: name, .. }
            | Self::DeleteBinding { principal: name, .. }
            | Self::CreateBinding(NewBinding { principal: name, .. })
            | Self::AddGroupMember { member: name, .. }
            | Self::RemoveGroupMember { member: name, .. } => is_service(name),
            Self::SetGroupMembers { members, .. } => members.iter().any(|name| is_service(name)),
            Self::UpdateClient { .. } | Self::DeleteClient { .. } => {
                caller.authorize::<ReadClients>(rows, rows)?;
                false
            }
            Self::CreateRole(_)
            | Self::UpdateRole { .. }
            | Self::DeleteRole { .. }
            | Self::DeleteGroup { .. } => false,
        };

        if names_service {
            caller.authorize::<ReadServices>(rows, rows)?;
        }
        Ok(())
    }

    /// `earlier` are the actions of the preceding steps.
    pub(super) fn parse(
        self,
        api: &Api,
        rows: &View,
        caller: &Caller,
        earlier: &[Action],
    ) -> Result<Vec<Action>, Problem> {
        let find_group = |text: &str| references::group(rows, caller.account(), text, "group");
        let action = match self {
            Self::CreateRole(new) => return new.parse(),
            Self::UpdateRole { role, changes } => return changes.parse(api, &role),
            Self::DeleteRole { role } => Action::DeleteRole { role: role_name(&role)? },
            Self::AssignRole { principal, role } => {
                Action::AssignRole { principal: named(rows, caller, &principal)?, role: role_name(&role)? }
            }
            Self::UnassignRole { principal, role } => {
                Action::UnassignRole { principal: named(rows, caller, &principal)?, role: role_name(&role)? }
            }
            Self::CreateBinding(new) => new.parse(api, rows, caller, earlier)?.1,
            Self::DeleteBinding { principal, role, on } => {
                bindings::parse_key(rows, caller, &principal, &role, &on)?.delete()
            }
            Self::AddGroupMember { group, member } => add_group_member(rows, caller, &group, &member)?,
            Self::RemoveGroupMember { group, member } => remove_group_member(rows, caller, &group, &member)?,
            Self::SetGroupMembers { members, .. } if members.len() > MAX_MEMBERS_AT_ONCE => {
                return Err(Rejection::invalid("members", "must have at most 1000 entries").into());
            }
            Self::SetGroupMembers { group, members } => {
                let members =
                    members.iter().map(|member| named(rows, caller, member)).collect::<Result<_, _>>()?;
                Action::Group(GroupCommand::SetMembers { group: find_group(&group)?, members })
            }
            Self::DeleteGroup { group } => Action::Group(GroupCommand::Delete { group: find_group(&group)? }),
            Self::UpdateClient { client, changes } => {
                let settings = changes.parse(Names::of(rows, caller))?;
                Action::OpenId(OpenIdCommand::UpdateClient { client: client_id(&client)?, settings })
            }
            Self::DeleteClient { client } => {
                Action::OpenId(OpenIdCommand::DeleteClient { client: client_id(&client)? })
            }
        };
        Ok(vec![action])
    }
}

impl ClientAccessPatch {
    fn parse(self, names: Names<'_>) -> Result<Vec<ClientSetting>, Problem> {
        let access = match self.access {
            Patch::Keep => None,
            Patch::Remove => Some(ClientOption::Access(None)),
            Patch::Set(body) => Some(ClientOption::Access(Some(body.changes(names)?))),
        };
        let settings = [access.map(ClientSetting::Option), self.enabled.map(ClientSetting::IsEnabled)];
        Ok(settings.into_iter().flatten().collect())
    }
}

impl PartialSchema for PreviewStep {
    fn schema() -> RefOr<Schema> {
        let client = || schema::text("client", "The client ID.");
        let members = Array::builder()
            .items(Object::with_type(Type::String))
            .max_items(Some(MAX_MEMBERS_AT_ONCE))
            .description(Some(
                "All its users and service accounts: `users/{user}` or `service-accounts/{service}`.",
            ))
            .build();

        schema::one_of(schema::about_access().chain([
            schema::with_fields(
                "set_group_members",
                &[schema::group(), ("members", RefOr::T(Schema::Array(members)))],
            ),
            schema::with_fields("delete_group", &[schema::group()]),
            schema::with_fields("update_client", &[client(), schema::changes("ClientAccessPatch")]),
            schema::with_fields("delete_client", &[client()]),
        ]))
    }
}

impl ToSchema for PreviewStep {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.push((RolePatch::name().into_owned(), RolePatch::schema()));
        schemas.push((ClientAccessPatch::name().into_owned(), ClientAccessPatch::schema()));
        ClientAccessPatch::schemas(schemas);
    }
}
