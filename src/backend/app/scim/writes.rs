//! Creates, changes and deletes resources, each with one command.

use std::time::Duration;

use conclave_scim::offboarding::Method;
use conclave_scim::{Error, MemberChange, Object, Patch, ResourceType, resource};
use uuid::Uuid;

use super::scope::Scope;
use super::{ScimClient, ScimFailure, groups, text};
use crate::app::{App, Done, Failure, Request};
use crate::domain::directory::Provision;
use crate::domain::{Expectation, GroupId, Rejection, Resource, UserId};
use crate::replica::Consistency;

/// The resource that a write names.
#[derive(Clone, Copy, Debug)]
pub struct Target<'t> {
    pub of: ResourceType,
    pub id: Uuid,
    /// The resource must have one of these revisions (`If-Match`).
    pub revisions: Option<&'t [u64]>,
}

/// What a PUT or a PATCH does to a resource. It has no `Debug`, because it may contain a password.
pub(super) enum Change {
    Replace(Object, Vec<MemberChange>),
    Patch(Patch),
    /// What is left of a rejected request that disables a user.
    Disable,
    /// What is left of a rejected request about a group. It counts only if a member leaves.
    Removal {
        members: Vec<MemberChange>,
        also_adds: bool,
    },
}

/// The command for a [`Change`].
pub(super) struct Update {
    pub(super) provision: Provision,
    pub(super) expect: Option<Expectation>,
    /// What administrators must be told if it succeeds.
    pub(super) left_out: Option<String>,
}

impl Change {
    fn parse(of: ResourceType, method: Method, body: &[u8]) -> Result<Self, Error> {
        match method {
            Method::Put => resource::parse(of, body).map(|(wanted, members)| Self::Replace(wanted, members)),
            Method::Patch => Patch::parse(of, body).map(Self::Patch),
        }
    }
}

impl App {
    /// Creates a resource. Afterwards, `client` reads the rows that have it.
    pub async fn scim_create(
        &self,
        client: &mut ScimClient,
        of: ResourceType,
        body: &[u8],
        request: &Request,
    ) -> Result<Uuid, ScimFailure> {
        let (wanted, members) = resource::parse(of, body)?;
        let id = self.draw_id(request)?;
        let provision = match of {
            ResourceType::User => self.user_creation(client, UserId::new(id), &wanted).await?,
            ResourceType::Group => groups::creation(client, GroupId::new(id), &wanted, &members, request)?,
        };
        client.view = self.provision(client, provision, None, request).await?.view;

        // An organization's client may have made an existing user a member.
        if of == ResourceType::User && matches!(client.scope, Scope::Organization { .. }) {
            let member = client.find_by_user_name(text(&wanted, "userName").unwrap_or_default())?;
            return Ok(member.map_or(id, |member| *member.uuid()));
        }
        Ok(id)
    }

    pub async fn scim_delete(
        &self,
        client: &ScimClient,
        target: Target<'_>,
        request: &Request,
    ) -> Result<(), ScimFailure> {
        let revision = client.revision(target.of, target.id)?;
        target.check(revision)?;
        let provision = match target.of {
            ResourceType::User => Provision::DeleteUser { user: UserId::new(target.id) },
            ResourceType::Group => Provision::DeleteGroup { group: GroupId::new(target.id) },
        };
        let expect = target.revisions.map(|_| target.expect(revision));
        match self.provision(client, provision, expect, request).await {
            Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => Err(ScimFailure::OtherVersion),
            done => Ok(done.map(drop)?),
        }
    }

    /// Changes a resource. Afterwards, `client` reads the rows that have the change.
    pub async fn scim_update(
        &self,
        client: &mut ScimClient,
        target: Target<'_>,
        method: Method,
        body: &[u8],
        request: &Request,
    ) -> Result<(), ScimFailure> {
        let result = match Change::parse(target.of, method, body) {
            Ok(change) => self.apply_change(client, target, &change, request).await,
            Err(error) => Err(error.into()),
        };

        let Err(failure) = result else { return Ok(()) };
        self.end_access(client, target, (method, body), failure, &request.step(ATTEMPTS)).await
    }

    /// Returns whether the change applies to the resource.
    ///
    /// The node computes the new resource from the one that it has read. If another write came in between, it starts again, so
    /// concurrent requests lose nothing.
    pub(super) async fn apply_change(
        &self,
        client: &mut ScimClient,
        target: Target<'_>,
        change: &Change,
        request: &Request,
    ) -> Result<bool, ScimFailure> {
        let mut password = None;
        for attempt in 0..ATTEMPTS {
            let update = match target.of {
                ResourceType::User => self.user_update(client, target, change, &mut password).await?,
                ResourceType::Group => self.group_update(client, target, change, request).await?,
            };
            let Some(Update { provision, expect, left_out }) = update else { return Ok(false) };

            match self.provision(client, provision, expect, &request.step(attempt)).await {
                Err(Failure::Rejected(Rejection::PreconditionFailed { .. })) => {
                    client.view = self.view(Consistency::Linearizable, request.deadline).await?;
                }
                done => {
                    client.view = done?.view;
                    if let Some(note) = left_out {
                        self.report_left_out(client, note).await;
                    }
                    return Ok(true);
                }
            }
        }
        Err(Failure::Busy { retry_after: Duration::from_secs(1) }.into())
    }

    async fn provision(
        &self,
        client: &ScimClient,
        provision: Provision,
        expect: Option<Expectation>,
        request: &Request,
    ) -> Result<Done, Failure> {
        self.execute(&client.command(provision, expect, request.origin.clone()), request).await
    }
}

impl Target<'_> {
    pub(super) fn check(&self, revision: u64) -> Result<(), ScimFailure> {
        if self.revisions.is_none_or(|allowed| allowed.contains(&revision)) {
            Ok(())
        } else {
            Err(ScimFailure::OtherVersion)
        }
    }

    pub(super) fn expect(&self, revision: u64) -> Expectation {
        let resource = match self.of {
            ResourceType::User => Resource::DirectoryUser(UserId::new(self.id)),
            ResourceType::Group => Resource::Group(GroupId::new(self.id)),
        };
        Expectation { resource, revision }
    }
}

/// One of the competing writes succeeds in each round, so this many can compete.
const ATTEMPTS: u32 = 200;
