//! The fields `manages` and `template` of a role.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::domain::delegation::{Manages, Template};
use crate::domain::{GroupId, Rejection};
use crate::fields::RoleNameText;
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::native::references;

/// The roles and groups that the holders of a role manage: they can assign them without having the application permissions
/// in them.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Manages)]
#[serde(untagged, expecting = "expected \"all\", or an object with the lists `roles` and `groups`")]
pub(super) enum ManagesField {
    All(All),
    Named(Named),
}

/// Every role and group. This replaces no `iam:` permission.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = ManagesAll)]
#[serde(rename_all = "snake_case")]
pub(super) enum All {
    All,
}

/// Roles and groups that a manager reads, and whose members it changes, without any `iam:` permission.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = ManagesNamed)]
#[serde(deny_unknown_fields)]
pub(super) struct Named {
    /// The names of at most 100 roles. A deleted role drops out.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    roles: Vec<RoleNameText>,
    /// The IDs of at most 100 groups. A deleted group drops out.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(required = false)]
    groups: Vec<String>,
}

/// A template of a role. `administrator` has `iam:*`. `help-desk` has `iam:users:*` and `iam:sessions:*`, and reads groups and
/// roles. Both manage `all`. `auditor` has each `iam:` permission to read.
#[derive(Clone, Copy, Deserialize, ToSchema)]
#[schema(as = RoleTemplate)]
#[serde(rename_all = "kebab-case")]
pub(super) enum TemplateName {
    Administrator,
    HelpDesk,
    Auditor,
}

impl ManagesField {
    pub(super) fn new(manages: &Manages) -> Self {
        match manages {
            Manages::All => Self::All(All::All),
            Manages::Named { roles, groups } => Self::Named(Named {
                roles: roles.iter().map(RoleNameText::new).collect(),
                groups: groups.iter().map(ToString::to_string).collect(),
            }),
        }
    }

    pub(super) fn parse(&self) -> Result<Manages, Problem> {
        let Self::Named(Named { roles, groups }) = self else { return Ok(Manages::All) };
        let roles =
            roles.iter().map(|name| references::role(name, "manages.roles")).collect::<Result<_, _>>()?;
        let groups = groups.iter().map(|id| id.parse::<GroupId>()).collect::<Result<_, _>>();
        let groups = groups.map_err(|_| Rejection::invalid("manages.groups", "must be the IDs of groups"))?;
        Ok(Manages::Named { roles, groups })
    }
}

impl From<TemplateName> for Template {
    fn from(name: TemplateName) -> Self {
        match name {
            TemplateName::Administrator => Self::Administrator,
            TemplateName::HelpDesk => Self::HelpDesk,
            TemplateName::Auditor => Self::Auditor,
        }
    }
}
