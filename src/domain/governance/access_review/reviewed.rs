//! The kinds of direct grants: who has one, and which command removes it.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::binding::BindingKey;
use crate::console::ConsoleCommand;
use crate::effective::Grantor;
use crate::effective::grantor::Edge;
use crate::group::{self, GroupCommand};
use crate::openid::OpenIdCommand;
use crate::openid::access::{self, AccessChanges, Match};
use crate::openid::client::{ClientId, ClientSetting};
use crate::openid::options::ClientOption;
use crate::operator::{self, OperatorCommand};
use crate::{
    AccountId, Action, GroupId, Principal, Read, Rejection, RoleName, Timestamp, UserId, end_date, membership,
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
        }
    }

    pub fn id(&self) -> String {
        match self {
            Self::Group(id) => id.to_string(),
            Self::Role(name) => name.to_string(),
            Self::Application(id) => id.to_string(),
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
        })
    }

    /// Whether the next sync or sign-in would undo a removal. Neither sees service accounts.
    pub(super) fn is_managed_elsewhere(
        &self,
        rows: &dyn Read,
        account: AccountId,
        holder: Principal,
    ) -> Result<bool, Rejection> {
        let (Self::Group(id), Principal::User(_)) = (self, holder) else { return Ok(false) };
        Ok(!end_date::is_allowed_in(rows, account, *id)?)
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
            Self::Group(id) => Action::Group(GroupCommand::RemoveMember { group: *id, member }),
            Self::Role(name) => Action::UnassignRole { principal: member, role: name.clone() },
            Self::Application(id) => {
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
