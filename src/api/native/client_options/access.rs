//! The members `access` and `shared_groups` of a client.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{each, invalid, texts};
use crate::domain::openid::access::{Access, AccessChanges};
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::options::SharedGroups;
use crate::fields::RoleNameText;
use crate::http::problem::Problem;
use crate::native::references::{self, Names};

/// Who may use an application. One match is enough, and empty lists admit nobody. A response has all members.
#[derive(Default, PartialEq, Eq, Deserialize, Serialize, ToSchema)]
#[schema(as = ClientAccess)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct AccessBody {
    /// Whether every user is admitted. A request that has one of the lists sets it to `false` by default.
    everyone: Option<bool>,
    /// The groups whose members are admitted, also through other groups: at most 50 IDs. Requests may use names.
    groups: Option<Vec<String>>,
    /// The roles whose holders are admitted, also through groups: at most 50 names.
    roles: Option<Vec<RoleNameText>>,
    /// The users who are admitted: at most 50 IDs. Requests may use usernames and email addresses.
    users: Option<Vec<String>>,
    /// The required authentication: `aal1` (the default), `aal2` for MFA, or `phr` for a passkey.
    assurance: Option<String>,
}

impl AccessBody {
    pub(super) fn new(access: &Access) -> Self {
        Self {
            everyone: Some(access.everyone),
            groups: Some(texts(&access.groups)),
            roles: Some(access.roles.iter().map(RoleNameText::new).collect()),
            users: Some(texts(&access.users)),
            assurance: Some(access.assurance.name().to_owned()),
        }
    }

    pub(in crate::native) fn changes(self, names: Names<'_>) -> Result<AccessChanges, Problem> {
        if self == Self::default() {
            return Err(invalid("access", "must have `everyone`, `groups`, `roles`, `users` or `assurance`"));
        }
        let group = |text: &str| names.group(text, "access.groups");
        let role = |text: &str| references::role(text, "access.roles");
        let user = |text: &str| names.user(text, "access.users");
        let assurance = |name: String| {
            Assurance::named(&name)
                .ok_or_else(|| invalid("access.assurance", "must be `aal1`, `aal2` or `phr`"))
        };
        Ok(AccessChanges {
            everyone: self.everyone,
            groups: self.groups.map(|list| each(&list, "access.groups", group)).transpose()?,
            roles: self.roles.map(|list| each(&list, "access.roles", role)).transpose()?,
            users: self.users.map(|list| each(&list, "access.users", user)).transpose()?,
            assurance: self.assurance.map(assurance).transpose()?,
        })
    }
}

/// `"all"`, or at most 50 group IDs. Requests may use names.
#[derive(Deserialize, Serialize, ToSchema)]
#[schema(as = SharedGroups)]
#[serde(untagged, expecting = "\"all\" or a list of groups")]
pub(in crate::native) enum SharedGroupsBody {
    Keyword(String),
    Only(Vec<String>),
}

impl SharedGroupsBody {
    pub(super) fn new(shared: &SharedGroups) -> Self {
        match shared {
            SharedGroups::All => Self::Keyword("all".to_owned()),
            SharedGroups::Only(groups) => Self::Only(texts(groups)),
        }
    }

    pub(super) fn parse(self, names: Names<'_>) -> Result<SharedGroups, Problem> {
        let group = |text: &str| names.group(text, "shared_groups");
        match self {
            Self::Keyword(word) if word == "all" => Ok(SharedGroups::All),
            Self::Keyword(_) => Err(invalid("shared_groups", "must be \"all\" or a list of groups")),
            Self::Only(list) => each(&list, "shared_groups", group).map(SharedGroups::Only),
        }
    }
}
