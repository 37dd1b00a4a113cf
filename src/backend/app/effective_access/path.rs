//! Paths with the names that a caller may read, and how they read as text.

use std::fmt::{self, Display, Formatter};

use crate::domain::Timestamp;

/// A chain of grants, from the user outwards. As text: `Platform > Engineering > role engineer > Vault`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Path {
    pub steps: Vec<Step>,
}

/// One grant: the user, or what the step before leads to, has `to`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    pub to: Item,
    /// `to` is an application that allows all users.
    pub is_open_to_all: bool,
    /// `to` is a group that the user may activate.
    pub is_eligible: bool,
    /// `None` if it was never recorded.
    pub granted_at: Option<Timestamp>,
    /// `None` if it was never recorded.
    pub granted_by: Option<GrantedBy>,
    /// The end date of a membership or a binding.
    pub expires_at: Option<Timestamp>,
}

/// Something that a user can have.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    pub kind: Kind,
    /// Only if the caller may read the application, group or role.
    pub id: Option<String>,
    /// `None` if it is hidden from the caller, and for the kinds that have none.
    pub name: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Application,
    Group,
    Role,
    /// Being the root user.
    Root,
    /// Being an operator of the cluster.
    Operator,
    /// Being a SCIM client.
    ScimClient,
}

/// Who granted a step, and by which means. As text: `Maya Lindqvist (import)` or `Entra (SCIM)`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GrantedBy {
    pub kind: GrantorKind,
    /// `None` if it is hidden from the caller.
    pub id: Option<String>,
    /// `None` also if the grantor has been deleted.
    pub name: Option<String>,
    /// The username or email address of a user. Unlike the name, it is unique.
    pub login: Option<String>,
    pub via: Via,
    /// The name of the directory or provider, if it exists and the caller may read it.
    pub via_name: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GrantorKind {
    User,
    ServiceAccount,
    /// No user or service account decided.
    System,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Via {
    /// The console, the API or configuration as code.
    Direct,
    Invitation,
    Import,
    Scim,
    Ldap,
    Provider,
    Registration,
    AccountKey,
    Request,
    System,
}

impl Path {
    /// Whether it gives nothing until the user activates a group.
    pub fn is_eligible(&self) -> bool {
        self.steps.iter().any(|step| step.is_eligible)
    }

    /// Whether the user has the access only after an activation.
    pub fn are_all_eligible(paths: &[Self]) -> bool {
        !paths.is_empty() && paths.iter().all(Self::is_eligible)
    }

    /// When its first grant ends.
    pub fn find_end(&self) -> Option<Timestamp> {
        self.steps.iter().filter_map(|step| step.expires_at).min()
    }

    /// The newest grant: the one that completed the path.
    pub fn latest_step(&self) -> Option<&Step> {
        self.steps.iter().max_by_key(|step| step.granted_at)
    }
}

impl Display for Path {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        for (number, step) in self.steps.iter().enumerate() {
            let separator = if number == 0 { "" } else { " > " };
            let everyone = if step.is_open_to_all { "All users > " } else { "" };
            let eligible = if step.is_eligible { " (eligible)" } else { "" };
            write!(f, "{separator}{everyone}{}{eligible}", step.to)?;
        }
        Ok(())
    }
}

impl Display for Item {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match (self.kind, &self.name) {
            (Kind::Application | Kind::Group, Some(name)) => f.write_str(name),
            (Kind::Role, Some(name)) => write!(f, "role {name}"),
            (Kind::Application, None) => f.write_str("an application"),
            (Kind::Group, None) => f.write_str("a group"),
            (Kind::Role, None) => f.write_str("a role"),
            (Kind::Root, _) => f.write_str("root user"),
            (Kind::Operator, _) => f.write_str("cluster operator"),
            (Kind::ScimClient, _) => f.write_str("SCIM client"),
        }
    }
}

impl Kind {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Application => "application",
            Self::Group => "group",
            Self::Role => "role",
            Self::Root => "root",
            Self::Operator => "operator",
            Self::ScimClient => "scim_client",
        }
    }
}

impl Display for GrantedBy {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let who = match (self.kind, &self.name, &self.id) {
            (GrantorKind::System, ..) => self.via_name.clone(),
            (GrantorKind::User, Some(name), _) => Some(name.clone()),
            (GrantorKind::User, None, Some(id)) => Some(format!("deleted user {id}")),
            (GrantorKind::User, None, None) => Some("a user".to_owned()),
            (GrantorKind::ServiceAccount, Some(name), _) => Some(format!("service account {name}")),
            (GrantorKind::ServiceAccount, None, Some(id)) => Some(format!("deleted service account {id}")),
            (GrantorKind::ServiceAccount, None, None) => Some("a service account".to_owned()),
        };
        match who {
            Some(who) if self.via == Via::Direct => f.write_str(&who),
            Some(who) => write!(f, "{who} ({})", self.via.label()),
            None => f.write_str(self.via.label()),
        }
    }
}

impl GrantorKind {
    pub const fn name(self) -> &'static str {
        match self {
            Self::User => "user",
            Self::ServiceAccount => "service_account",
            Self::System => "system",
        }
    }
}

impl Via {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Direct => "direct",
            Self::Invitation => "invitation",
            Self::Import => "import",
            Self::Scim => "scim",
            Self::Ldap => "ldap",
            Self::Provider => "identity_provider",
            Self::Registration => "registration",
            Self::AccountKey => "account_key",
            Self::Request => "request",
            Self::System => "system",
        }
    }

    pub const fn label(self) -> &'static str {
        match self {
            Self::Direct | Self::Invitation | Self::Import | Self::Request | Self::System => self.name(),
            Self::Scim => "SCIM",
            Self::Ldap => "LDAP sync",
            Self::Provider => "identity provider",
            Self::Registration => "self-registration",
            Self::AccountKey => "account key",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(kind: Kind, name: Option<&str>, granted_at: Option<u64>) -> Step {
        let to = Item { kind, id: None, name: name.map(str::to_owned) };
        Step {
            to,
            is_open_to_all: false,
            is_eligible: false,
            granted_at: granted_at.map(Timestamp),
            granted_by: None,
            expires_at: None,
        }
    }

    #[test]
    fn a_path_reads_from_the_user_outwards_and_its_newest_step_completed_it() {
        let steps = vec![
            step(Kind::Group, Some("Platform"), Some(5)),
            step(Kind::Group, None, Some(9)),
            step(Kind::Role, Some("engineer"), Some(2)),
            step(Kind::Application, Some("Vault"), None),
        ];
        let path = Path { steps };
        assert_eq!(path.to_string(), "Platform > a group > role engineer > Vault");
        assert_eq!(path.latest_step(), path.steps.get(1));

        let open = Step { is_open_to_all: true, ..step(Kind::Application, Some("Wiki"), None) };
        assert_eq!(Path { steps: vec![open] }.to_string(), "All users > Wiki");
    }

    #[test]
    fn a_grantor_is_told_apart_from_a_deleted_and_a_hidden_one() {
        for (kind, id, name, via, via_name, expected) in [
            (GrantorKind::User, Some("7"), Some("Maya"), Via::Direct, None, "Maya"),
            (GrantorKind::User, Some("7"), Some("Maya"), Via::Import, None, "Maya (import)"),
            (GrantorKind::User, Some("7"), None, Via::Direct, None, "deleted user 7"),
            (GrantorKind::ServiceAccount, None, None, Via::Direct, None, "a service account"),
            (GrantorKind::System, None, None, Via::Scim, Some("Entra"), "Entra (SCIM)"),
            (GrantorKind::System, None, None, Via::Scim, None, "SCIM"),
        ] {
            let [id, name, via_name] = [id, name, via_name].map(|text| text.map(str::to_owned));
            assert_eq!(GrantedBy { kind, id, name, login: None, via, via_name }.to_string(), expected);
        }
    }
}
