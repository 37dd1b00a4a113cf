//! Imports organizations and their members. Their roles follow as ordinary bindings.
//!
//! # Why a slug never finds an organization
//! Anybody may have signed up under a customer's slug, and would then get its members. So only the ID counts.

use serde::{Deserialize, Serialize};

use super::marks;
use super::report::{Part, Reason};
use super::step::Step;
use crate::binding::Target;
use crate::end_date::EndDateCommand;
use crate::organization::domains::DomainProof;
use crate::organization::members::{self, Grant};
use crate::organization::{self, Change, NewOrganization, OrganizationCommand};
use crate::{Action, GroupId, Label, Principal, Rejection, Timestamp, UserId, resource};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedOrganization {
    pub new: NewOrganization,
    pub domains: Vec<ImportedDomain>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedDomain {
    pub name: Label,
    pub token: Label,
    /// The author of the import then vouches for it.
    pub is_verified: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedMember {
    pub organization: GroupId,
    /// As in [`super::ImportedUser::source_id`].
    pub source_id: Option<String>,
    /// In lower case. It finds a user without an ID.
    pub login: String,
    pub is_administrator: bool,
    pub expires_at: Option<Timestamp>,
}

/// The kinds of the marks of members.
const ADDED: &str = "member";
const REJECTED: &str = "rejected member";

impl Step<'_> {
    /// An organization that exists stays as it is.
    pub(super) fn create_organization(&mut self, imported: &ImportedOrganization) -> Result<(), Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let (id, slug) = (imported.new.id, imported.new.slug.as_str());
        let key = marks::key(&self.plan.source, "organization", id.uuid().as_bytes());
        if organization::exists(rows, account, id) {
            return Ok(());
        }
        if marks::has(rows, account, &key) {
            self.report(slug, Reason::DefinitionDeletedHere);
            return Ok(());
        }

        let create = Action::Organization(OrganizationCommand::Create(imported.new.clone()));
        if !self.perform_all(slug, (Part::Organization, slug), [create])? {
            return Ok(());
        }
        marks::set(&mut self.context, &key)?;

        for ImportedDomain { name, token, is_verified } in &imported.domains {
            let claim = Change::AddDomain { domain: name.clone(), token: token.clone() };
            let verify = Change::VerifyDomain { domain: name.clone(), proof: DomainProof::Administrator };
            let changes = std::iter::once(claim).chain(is_verified.then_some(verify));
            self.perform_all(slug, (Part::Domain, name.as_str()), changes.map(|change| change.to(id)))?;
        }
        Ok(())
    }

    /// Adds each member once, so that a later import does not undo a removal here.
    pub(super) fn add_member(&mut self, member: &ImportedMember) -> Result<(), Rejection> {
        let (rows, account, source) = (&*self.context.rows, self.context.account, &self.plan.source);
        let ImportedMember { organization: id, source_id, login, is_administrator, expires_at } = member;
        let user_key = source_id
            .as_ref()
            .map_or_else(|| marks::login_key(source, login), |source_id| marks::id_key(source, source_id));

        // The report has a line about a user or an organization that was left out.
        let Some((_, mark)) = marks::resolve_user(rows, account, user_key)? else { return Ok(()) };
        let user = mark.user;
        let rejected = self.member_key(REJECTED, *id, user);
        let Some(row) = organization::find(rows, account, *id)? else {
            return marks::set(&mut self.context, &rejected);
        };

        let key = self.member_key(ADDED, *id, user);
        if marks::has(rows, account, &key) {
            return Ok(());
        }
        if members::is_member(rows, account, *id, user) {
            return marks::set(&mut self.context, &key);
        }

        let part = (Part::Organization, row.value.slug.as_str());
        let join = |is_administrator| {
            Change::SetMember { user, grant: Grant { roles: Vec::new(), is_administrator } }.to(*id)
        };
        let until =
            EndDateCommand::AddMember { group: *id, member: Principal::User(user), expires_at: *expires_at };
        let actions = [
            Some(join(false)),
            expires_at.map(|_| Action::EndDate(until)),
            is_administrator.then(|| join(true)),
        ];

        if self.perform_all(login, part, actions.into_iter().flatten())? {
            return marks::set(&mut self.context, &key);
        }
        marks::set(&mut self.context, &rejected)?;
        // She must not stay without her end date.
        self.perform(&Change::RemoveMember { user }.to(*id)).map(drop)
    }

    /// Whether the resource is in an organization that has the user as a member at the source, but not here. Her roles there depend
    /// on that membership, and no removal would reach them.
    pub(super) fn is_outside_organization(&self, user: UserId, on: &Target) -> Result<bool, Rejection> {
        let (rows, account) = (&*self.context.rows, self.context.account);
        let ancestors = resource::ancestors_of(rows, account, on)?.unwrap_or_default();
        Ok(ancestors.iter().chain([on]).filter_map(organization::id_in).any(|id| {
            !members::is_member(rows, account, id, user)
                && [ADDED, REJECTED]
                    .iter()
                    .any(|kind| marks::has(rows, account, &self.member_key(kind, id, user)))
        }))
    }

    fn member_key(&self, kind: &str, organization: GroupId, user: UserId) -> marks::Key {
        let ids = [*organization.uuid().as_bytes(), *user.uuid().as_bytes()];
        marks::key(&self.plan.source, kind, ids.as_flattened())
    }

    /// Stops at the first action that is rejected, and reports it. Returns whether none was.
    fn perform_all(
        &mut self,
        login: &str,
        part: (Part, &str),
        actions: impl IntoIterator<Item = Action>,
    ) -> Result<bool, Rejection> {
        for action in actions {
            let result = self.perform(&action)?;
            if self.or_report(login, part, result).is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }
}
