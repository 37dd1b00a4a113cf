//! What a SCIM client sees and changes: the whole account, or one organization. Every read of a request goes through here.

use std::ops::Range;

use conclave_scim::ResourceType;
use uuid::Uuid;

use super::ScimClient;
use crate::app::indexes::Indexes;
use crate::domain::directory::groups::GroupView;
use crate::domain::directory::listing::{self, Listed};
use crate::domain::directory::users::UserView;
use crate::domain::directory::{self, Directory, DirectoryCommand, Provision};
use crate::domain::organization::{self, OrganizationCommand, scim};
use crate::domain::{
    Action, Actor, Command, Expectation, GroupId, Noun, Origin, Principal, Rejection, SecretHash, UserId,
    group, user,
};

#[derive(Clone, Debug)]
pub(super) enum Scope {
    Account(Directory),
    /// The key goes into each command, which checks it again.
    Organization {
        id: GroupId,
        directory: crate::domain::ServiceId,
        key: SecretHash,
    },
}

impl ScimClient {
    /// Whether the client sets passwords.
    pub const fn sets_passwords(&self) -> bool {
        matches!(&self.scope, Scope::Account(directory) if directory.passwords)
    }

    pub(super) fn user(&self, id: UserId) -> Result<UserView, Rejection> {
        let found = match &self.scope {
            Scope::Account(own) => directory::users::find(&self.view, self.account, own.id, id)?,
            Scope::Organization { id: own, .. } => scim::users::find(&self.view, self.account, *own, id)?,
        };
        found.ok_or(Rejection::NotFound(Noun::User))
    }

    pub(super) fn group(&self, id: GroupId) -> Result<GroupView, Rejection> {
        let found = match &self.scope {
            Scope::Account(own) => directory::groups::find(&self.view, self.account, own.id, id)?,
            Scope::Organization { id: own, .. } => scim::groups::find(&self.view, self.account, *own, id)?,
        };
        found.ok_or(Rejection::NotFound(Noun::Group))
    }

    pub(super) fn list_groups_of(&self, user: UserId) -> Result<Vec<GroupId>, Rejection> {
        match &self.scope {
            Scope::Account(_) => group::groups_of(&self.view, self.account, &Principal::User(user)),
            Scope::Organization { id, .. } => {
                organization::groups::of_member(&self.view, self.account, *id, user)
            }
        }
    }

    /// The IDs at these positions of the unfiltered list, and its length.
    pub(super) fn list_ids(
        &self,
        indexes: &Indexes,
        of: ResourceType,
        positions: Range<usize>,
    ) -> Result<(Vec<Uuid>, usize), Rejection> {
        let (view, account) = (&self.view, self.account);
        let Scope::Organization { id, .. } = self.scope else {
            let listed = if of == ResourceType::User { Listed::Users } else { Listed::Groups };
            let counts = indexes.counts(view, account, listed)?;
            return Ok((listed.ids(view, account, &counts, positions)?, listing::total(&counts)));
        };

        let all: Vec<Uuid> = match of {
            ResourceType::User => {
                scim::users::list_ids(view, account, id)?.iter().map(|user| *user.uuid()).collect()
            }
            ResourceType::Group => {
                scim::groups::list(view, account, id)?.iter().map(|one| *one.group.id.uuid()).collect()
            }
        };
        Ok((all.iter().copied().skip(positions.start).take(positions.len()).collect(), all.len()))
    }

    /// A `userName` is stored as the directory has spelled it. Clients expect one user at most, so the exact spelling wins.
    pub(super) fn find_by_user_name(&self, name: &str) -> Result<Option<UserId>, Rejection> {
        let (view, account) = (&self.view, self.account);
        for spelling in [name.to_owned()].into_iter().chain(user::other_spellings(name)) {
            let found = match &self.scope {
                Scope::Account(_) => directory::users::find_by_user_name(view, account, &spelling)?,
                Scope::Organization { id, .. } => {
                    scim::users::find_by_user_name(view, account, *id, &spelling)?
                }
            };
            if found.is_some() {
                return Ok(found);
            }
        }
        Ok(None)
    }

    pub(super) fn find_users_by_external_id(&self, external_id: &str) -> Result<Vec<UserId>, Rejection> {
        let (view, account) = (&self.view, self.account);
        match &self.scope {
            Scope::Account(own) => directory::users::with_external_id(view, account, own.id, external_id),
            Scope::Organization { id, .. } => scim::users::with_external_id(view, account, *id, external_id),
        }
    }

    /// Candidates for a filter on `externalId`. An organization has few groups, so all of them are.
    pub(super) fn find_groups_by_external_id(&self, external_id: &str) -> Result<Vec<GroupId>, Rejection> {
        match &self.scope {
            Scope::Account(own) => {
                directory::groups::with_external_id(&self.view, self.account, own.id, external_id)
            }
            Scope::Organization { id, .. } => self.list_groups_in(*id),
        }
    }

    /// The same for `displayName`.
    pub(super) fn find_groups_by_name(&self, name: &str) -> Result<Vec<GroupId>, Rejection> {
        match &self.scope {
            Scope::Account(_) => Ok(group::find_named(&self.view, self.account, name)?
                .iter()
                .map(|row| row.value.id)
                .collect()),
            Scope::Organization { id, .. } => self.list_groups_in(*id),
        }
    }

    pub(super) fn command(
        &self,
        provision: Provision,
        expect: Option<Expectation>,
        origin: Origin,
    ) -> Command {
        let account = self.account;
        match self.scope {
            Scope::Account(_) => {
                let action = Action::Directory(DirectoryCommand::Provision(provision));
                Command {
                    account,
                    by: self.actor.clone(),
                    origin,
                    expect: expect.into_iter().collect(),
                    action,
                }
            }
            Scope::Organization { key, .. } => {
                let expected = expect.map(|expect| expect.revision);
                let command =
                    OrganizationCommand::Provision { key, provision: Box::new(provision), expected };
                Command {
                    account,
                    by: Actor::Anonymous,
                    origin,
                    expect: Vec::new(),
                    action: Action::Organization(command),
                }
            }
        }
    }

    fn list_groups_in(&self, organization: GroupId) -> Result<Vec<GroupId>, Rejection> {
        Ok(organization::groups::list(&self.view, self.account, organization)?
            .iter()
            .map(|row| row.value.id)
            .collect())
    }
}
