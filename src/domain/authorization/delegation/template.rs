//! Templates of the roles that most organizations need. A role is a copy: it does not follow its template in later releases.

use std::collections::BTreeSet;

use super::{DelegationCommand, Manages};
use crate::authority::permission;
use crate::role::NewRole;
use crate::{Action, Label, Permission, Rejection, RoleName, level};

/// A template of a role. The setup creates these roles inside `apply`, so their content can change only with a new feature level.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Template {
    Administrator,
    HelpDesk,
    Auditor,
}

/// The permissions that the templates have got since their release, each with its feature level.
const LATER: [(&str, u32); 2] =
    [(permission::READ_RESOURCES, level::RESOURCES), (permission::READ_ORGANIZATIONS, level::ORGANIZATIONS)];

impl Template {
    pub const ALL: [Self; 3] = [Self::Administrator, Self::HelpDesk, Self::Auditor];

    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|template| template.name() == name)
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::Administrator => "administrator",
            Self::HelpDesk => "help-desk",
            Self::Auditor => "auditor",
        }
    }

    pub const fn description(self) -> &'static str {
        match self {
            Self::Administrator => "Administers users, groups, roles, applications and settings",
            Self::HelpDesk => "Creates users, resets passwords and MFA, and ends sessions",
            Self::Auditor => "Reads everything, including the audit log, and changes nothing",
        }
    }

    pub const fn permissions(self) -> &'static [&'static str] {
        match self {
            Self::Administrator => &["iam:*"],
            Self::HelpDesk => {
                &[permission::READ_GROUPS, permission::READ_ROLES, "iam:sessions:*", "iam:users:*"]
            }
            Self::Auditor => &[
                permission::READ_AUDIT,
                permission::CHECK,
                permission::READ_CLIENTS,
                permission::READ_GROUPS,
                permission::READ_ORGANIZATIONS,
                permission::READ_RESOURCES,
                permission::READ_ROLES,
                permission::READ_SERVICES,
                permission::READ_SESSIONS,
                permission::READ_SETTINGS,
                permission::READ_USERS,
                permission::READ_WEBHOOKS,
            ],
        }
    }

    pub const fn manages(self) -> Option<Manages> {
        match self {
            Self::Administrator | Self::HelpDesk => Some(Manages::All),
            Self::Auditor => None,
        }
    }

    /// The actions that create a copy. Without a description, it has that of the template.
    pub fn copy(self, name: RoleName, description: Option<Label>) -> Result<Vec<Action>, Rejection> {
        self.copy_at_level(name, description, level::LEVEL)
    }

    /// The same with the content that the template has at a feature level.
    pub(crate) fn copy_at_level(
        self,
        name: RoleName,
        description: Option<Label>,
        feature_level: u32,
    ) -> Result<Vec<Action>, Rejection> {
        let is_known =
            |text: &&&str| LATER.iter().all(|(later, since)| *text != later || feature_level >= *since);
        let description = Some(description.map_or_else(|| Label::parse(self.description()), Ok)?);
        let permissions: BTreeSet<Permission> = self
            .permissions()
            .iter()
            .filter(is_known)
            .map(|text| Permission::parse(text))
            .collect::<Result<_, _>>()?;
        Ok(create_role(NewRole { name, description, permissions }, self.manages()))
    }
}

/// The actions that create a role with its `manages`.
pub fn create_role(new: NewRole, manages: Option<Manages>) -> Vec<Action> {
    let role = new.name.clone();
    let mut actions = vec![Action::CreateRole(new)];
    if manages.is_some() {
        actions.push(Action::Delegation(DelegationCommand::SetManages { role, manages }));
    }
    actions
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_auditor_has_every_permission_to_read_and_no_other() {
        let reads: BTreeSet<&str> =
            permission::ALL.into_iter().filter(|one| one.ends_with(":read")).collect();
        assert_eq!(Template::Auditor.permissions().iter().copied().collect::<BTreeSet<_>>(), reads);
    }

    #[test]
    fn the_auditor_gets_later_permissions_only_from_their_level_on() {
        for (later, since) in LATER {
            for feature_level in [since - 1, since] {
                let name = RoleName::parse("auditor").unwrap();
                let actions = Template::Auditor.copy_at_level(name, None, feature_level).unwrap();
                let [Action::CreateRole(new)] = actions.as_slice() else { panic!("{actions:?}") };

                assert_eq!(new.permissions.iter().any(|one| one.as_str() == later), feature_level == since);
            }
        }
    }
}
