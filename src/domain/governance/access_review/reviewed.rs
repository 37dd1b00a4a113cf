//! The kinds of direct grants: who has one, who owns it, and which command removes it.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::binding::BindingKey;
use crate::configuration::{self, Object};
use crate::console::ConsoleCommand;
use crate::effective::grantor::Edge;
use crate::effective::{self, Audience, Entitlement, Grantor};
use crate::federation::identity;
use crate::group::{self, GroupCommand};
use crate::openid::OpenIdCommand;
use crate::openid::access::{self, AccessChanges, Match};
use crate::openid::client::{ClientId, ClientSetting};
use crate::openid::options::ClientOption;
use crate::operator::{self, OperatorCommand};
use crate::{
    AccountId, Action, GroupId, Label, Principal, Read, Rejection, RoleName, Timestamp, UserId, directory,
    end_date, level, membership, role,
};

/// What an item grants. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Reviewed {
    Group(GroupId),
    /// On `*`.
    Role(RoleName),
    /// An entry of `access.users`.
    Application(ClientId),
    /// Rights on the cluster.
    Operator,
    /// An application that has come to admit everyone during the review. Such items are only added at the close.
    Everyone(ClientId),
}

/// What would undo the removal of a grant, and so must carry it out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GrantOwner {
    /// SCIM or LDAP.
    Directory,
    /// By its group mapping.
    Provider,
    /// With its name.
    Configuration(Label),
}

/// Stands for a holder whom no rule protects.
const ANYBODY: UserId = UserId::new(Uuid::nil());

impl Reviewed {
    /// The name in the API. Keys and the evidence have it too, so never change it.
    pub const fn kind(&self) -> &'static str {
        match self {
            Self::Group(_) => "group",
            Self::Role(_) => "role",
            Self::Application(_) => "application",
            Self::Operator => "operator",
            Self::Everyone(_) => "everyone",
        }
    }

    pub fn id(&self) -> String {
        match self {
            Self::Group(id) => id.to_string(),
            Self::Role(name) => name.to_string(),
            Self::Application(id) | Self::Everyone(id) => id.to_string(),
            Self::Operator => "cluster".to_owned(),
        }
    }

    pub(super) fn list_holders(
        &self,
        rows: &dyn Read,
        account: AccountId,
        after: Option<&Principal>,
        limit: usize,
    ) -> Result<Vec<Principal>, Rejection> {
        let mut users: Vec<UserId> = match self {
            Self::Group(id) => return group::members_of(rows, account, *id, after, limit),
            Self::Role(name) => return membership::members_of(rows, account, name, after, limit),
            Self::Application(id) => access::of(rows, account, id)?.unwrap_or_default().users,
            Self::Operator => operator::list(rows)?.into_iter().map(|(user, _)| user).collect(),
            Self::Everyone(id) => {
                let audience = Audience::Of(Entitlement::Application(id.clone()));
                effective::users_of(rows, account, &audience, after.copied().map(user_of), limit)?
            }
        };

        users.sort_unstable();
        Ok(users.into_iter().map(Principal::User).filter(|user| after < Some(user)).take(limit).collect())
    }

    pub(super) fn is_held(
        &self,
        rows: &dyn Read,
        account: AccountId,
        holder: Principal,
    ) -> Result<bool, Rejection> {
        Ok(match self {
            Self::Group(id) => group::is_member(rows, account, *id, &holder),
            Self::Role(name) => membership::is_member(rows, account, &holder, name),
            Self::Application(_) => self.list_holders(rows, account, None, usize::MAX)?.contains(&holder),
            Self::Operator => operator::rights(rows, account, &holder)?.is_some(),
            Self::Everyone(id) => access::of(rows, account, id)?.is_none_or(|rule| rule.everyone),
        })
    }

    /// Whether the next sync, sign-in or apply would undo a removal.
    pub(super) fn is_managed_elsewhere(
        &self,
        rows: &dyn Read,
        account: AccountId,
        holder: Principal,
    ) -> Result<bool, Rejection> {
        if level::of(rows)? >= level::FINAL_ACCESS {
            return Ok(self.find_owner(rows, account, holder)?.is_some());
        }

        let (Self::Group(id), Principal::User(_)) = (self, holder) else { return Ok(false) };
        Ok(!end_date::is_allowed_in(rows, account, *id)?)
    }

    pub(super) fn find_owner(
        &self,
        rows: &dyn Read,
        account: AccountId,
        holder: Principal,
    ) -> Result<Option<GrantOwner>, Rejection> {
        if let Some(object) = self.find_object(holder) {
            return Ok(configuration::owner_of(rows, account, &object)?.map(GrantOwner::Configuration));
        }
        // Directories and providers do not see service accounts.
        let (Self::Group(group), Principal::User(user)) = (self, holder) else { return Ok(None) };

        if directory::groups::manager_of(rows, account, *group)?.is_some() {
            return Ok(Some(GrantOwner::Directory));
        }

        // Only a sign-in of this user applies a mapping.
        let identities = identity::of_user(rows, account, user)?;
        let is_mapped = identities.iter().any(|(_, provider)| provider.is_enabled && provider.maps(*group));
        Ok(is_mapped.then_some(GrantOwner::Provider))
    }

    /// The object under which configuration files list the grant. They have no members of groups, and no roles of users.
    pub(super) fn find_object(&self, holder: Principal) -> Option<Object> {
        match (self, holder) {
            (Self::Role(_), Principal::Service(id)) => Some(Object::ServiceAccount(id)),
            (Self::Application(id), _) => Some(Object::Client(id.clone())),
            (Self::Group(_) | Self::Role(_) | Self::Operator | Self::Everyone(_), _) => None,
        }
    }

    /// The key of its [`Edge`], if the grant is one of this holder alone, and belongs to the account.
    pub(super) fn edge_key(&self, holder: Principal) -> Option<Vec<u8>> {
        match (self, holder) {
            (Self::Group(id), _) => Some(Edge::Member(*id, holder).key()),
            (Self::Role(name), _) => Some(Edge::Binding(&BindingKey::of_member(holder, name.clone())).key()),
            (Self::Application(id), Principal::User(user)) => Some(Edge::Rule(id, &Match::User(user)).key()),
            (Self::Application(_) | Self::Operator | Self::Everyone(_), _) => None,
        }
    }

    /// Whether it gives administrative rights, or lets its holders activate them.
    pub(super) fn is_administrative(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        match self {
            Self::Group(id) => Ok(!group::select_administrative(rows, account, [*id])?.is_empty()),
            Self::Role(name) => role::is_administrative(rows, account, name),
            Self::Operator => Ok(true),
            Self::Application(_) | Self::Everyone(_) => Ok(false),
        }
    }

    pub(super) fn find_origin(
        &self,
        rows: &dyn Read,
        account: AccountId,
        holder: Principal,
    ) -> Result<(Option<Timestamp>, Option<Grantor>), Rejection> {
        match self {
            Self::Group(id) => Edge::Member(*id, holder).find_origin(rows, account),
            Self::Role(name) => {
                let key = BindingKey::of_member(holder, name.clone());
                Edge::Binding(&key).find_origin(rows, account)
            }
            Self::Application(id) => Edge::Rule(id, &Match::User(user_of(holder))).find_origin(rows, account),
            Self::Everyone(id) => Edge::Rule(id, &Match::Everyone).find_origin(rows, account),
            Self::Operator => {
                Ok(operator::find_grant(rows, user_of(holder))?.map(|grant| (grant.at, grant.by)).unzip())
            }
        }
    }

    /// The usual command that removes the grant. Without a holder, it serves only to ask who may remove such grants.
    pub(super) fn build_removal(
        &self,
        rows: &dyn Read,
        account: AccountId,
        holder: Option<Principal>,
    ) -> Result<Action, Rejection> {
        let member = holder.unwrap_or(Principal::User(ANYBODY));
        Ok(match self {
            Self::Group(id) if crate::organization::exists(rows, account, *id) => {
                let user = if let Principal::User(user) = member { user } else { ANYBODY };
                crate::organization::Change::RemoveMember { user }.to(*id)
            }
            Self::Group(id) => Action::Group(GroupCommand::RemoveMember { group: *id, member }),
            Self::Role(name) => Action::UnassignRole { principal: member, role: name.clone() },
            Self::Application(id) | Self::Everyone(id) => {
                let mut rule = access::of(rows, account, id)?.unwrap_or_default();
                rule.users.retain(|user| holder.is_some() && Principal::User(*user) != member);

                let changes = AccessChanges {
                    everyone: Some(rule.everyone),
                    users: Some(rule.users),
                    ..AccessChanges::default()
                };
                let settings = vec![ClientSetting::Option(ClientOption::Access(Some(changes)))];
                Action::OpenId(OpenIdCommand::UpdateClient { client: id.clone(), settings })
            }
            Self::Operator => {
                Action::Console(ConsoleCommand::Operators(OperatorCommand::Remove { user: user_of(member) }))
            }
        })
    }
}

/// For the grants that only users have.
const fn user_of(holder: Principal) -> UserId {
    if let Principal::User(user) = holder { user } else { ANYBODY }
}
