//! The names in records about organizations, and those that an organization's own log may show.

use conclave_cluster::state::View;

use super::{Kind, Name, Named, Names, called, readable};
use crate::domain::audit::AuditRecord;
use crate::domain::authority::{self, permission};
use crate::domain::federation::ProviderId;
use crate::domain::mail::outbox::{self, Content};
use crate::domain::organization::{domains, groups, members, scim};
use crate::domain::user::{self, User, UserStatus};
use crate::domain::{AccountId, GroupId, Principal, Rejection, directory};

/// The detail of a record whose actor is an organization's SCIM client.
const BY_SCIM: &str = "scim";

impl<'r> Names<'r> {
    /// For the log of one organization. It names only its members and its own objects, whoever reads it.
    pub fn of_organization(rows: &'r View, account: AccountId, organization: GroupId) -> Self {
        let readable = vec![
            Kind::Organization,
            Kind::User,
            Kind::Recipient,
            Kind::Directory,
            Kind::Provider,
            Kind::Group,
            Kind::Role,
        ];
        Self { rows, account, viewer: None, readable, within: Some(organization) }
    }

    /// Whether a provider, directory or group is an organization's, and so has no page among those of the account.
    pub fn is_of_organization(&self, name: &Name) -> bool {
        let Self { rows, account, .. } = *self;
        if name.kind == Kind::Provider {
            ProviderId::parse_any(&name.id).is_ok_and(|id| id.organization().is_some())
        } else if let (Kind::Group, Ok(id)) = (name.kind, name.id.parse()) {
            matches!(groups::owner_of(rows, account, id), Ok(Some(_)))
        } else if let (Kind::Directory, Ok(id)) = (name.kind, name.id.parse()) {
            matches!(directory::find(rows, account, id), Ok(None))
        } else {
            false
        }
    }

    /// Looks up what only has a name within the organization of the record, and hides what its own log must not show.
    pub(super) fn adapt_to_organization(
        &self,
        record: &AuditRecord,
        named: &mut Named,
    ) -> Result<(), Rejection> {
        let Some(organization) = organization_in(record) else { return Ok(()) };
        if named.actor.kind == Kind::Service && record.detail == BY_SCIM {
            named.actor = Name::new(Kind::Directory, &named.actor.id);
        }
        for name in named.targets.iter_mut().chain([&mut named.actor]) {
            self.look_up_within(organization, name)?;
        }

        if self.within.is_some() {
            for name in &mut named.targets {
                self.restrict_target(organization, name)?;
            }
            self.restrict_actor(organization, &mut named.actor)?;
        }
        Ok(())
    }

    fn look_up_within(&self, organization: GroupId, name: &mut Name) -> Result<(), Rejection> {
        let Self { rows, account, .. } = *self;
        if let (Kind::Directory, Ok(id), true) = (name.kind, name.id.parse(), self.may_read(Kind::Directory))
        {
            let found = scim::find(rows, account, organization, id)?;
            *name = Name::new(Kind::Directory, &name.id).with(found.map(|found| found.name.to_string()));
        } else if let (Kind::Recipient, Ok(id)) = (name.kind, name.id.parse()) {
            // After a restore, another email can have the ID.
            let mail = outbox::find(rows, account, id)?;
            if mail.is_none_or(|mail| mail.content != Content::OrganizationInvitation(organization)) {
                name.text = None;
            }
        }
        Ok(())
    }

    fn restrict_target(&self, organization: GroupId, name: &mut Name) -> Result<(), Rejection> {
        if let (Kind::Provider, Ok(id)) = (name.kind, ProviderId::parse_any(&name.id)) {
            id.local_name().clone_into(&mut name.id);
        } else if name.kind == Kind::User {
            *name = match self.find_user(name)? {
                Some(user) => self.name_user(organization, &user)?,
                None => Name::new(Kind::User, &name.id).with(None),
            };
        }
        Ok(())
    }

    /// Only who is known to be the organization's own is shown, so that former staff stay hidden too.
    fn restrict_actor(&self, organization: GroupId, actor: &mut Name) -> Result<(), Rejection> {
        let Self { rows, account, .. } = *self;
        if matches!(actor.kind, Kind::Directory | Kind::System | Kind::Anonymous) {
            return Ok(());
        }

        let staff = Name::new(Kind::Staff, "staff");
        *actor = match self.find_user(actor)? {
            Some(user)
                if members::is_or_was_member(rows, account, organization, user.id)?
                    && !self.is_staff(&user)? =>
            {
                self.name_user(organization, &user)?
            }
            // Nothing says any more whether it was a member, so even its ID is hidden.
            None if actor.kind == Kind::User => Name::new(Kind::User, "").with(None),
            Some(_) | None => staff,
        };
        Ok(())
    }

    fn find_user(&self, name: &Name) -> Result<Option<User>, Rejection> {
        let (Kind::User, Ok(id)) = (name.kind, name.id.parse()) else { return Ok(None) };
        let found = user::find(self.rows, self.account, id)?.map(|row| row.value);
        Ok(found.filter(|user| user.status != UserStatus::Deleted))
    }

    fn is_staff(&self, user: &User) -> Result<bool, Rejection> {
        let principal = Principal::User(user.id);
        match authority::holds(self.rows, self.account, &principal, permission::WRITE_ORGANIZATIONS) {
            Err(Rejection::NotFound(_)) => Ok(false),
            other => other,
        }
    }

    /// The login of somebody who has left is shown only at the organization's domains, because it could name her next employer.
    fn name_user(&self, organization: GroupId, user: &User) -> Result<Name, Rejection> {
        let Self { rows, account, .. } = *self;
        let name = Name::new(Kind::User, &user.id.to_string());
        if members::is_member(rows, account, organization, user.id) {
            return Ok(Name { text: Some(called(user)), login: readable(&user.login()), ..name });
        }

        let email = match &user.email {
            Some(email) if domains::has_address(rows, account, organization, email)? => {
                Some(readable(email.as_str()))
            }
            Some(_) | None => None,
        };
        let full_name = Some(called(user)).filter(|text| *text != readable(&user.login()));
        Ok(Name { text: full_name.or_else(|| email.clone()), login: email.unwrap_or_default(), ..name })
    }
}

/// The organization that a record is about.
pub(super) fn organization_in(record: &AuditRecord) -> Option<GroupId> {
    let first = record.target.split(' ').next().filter(|_| record.action.starts_with("organization."))?;
    first.strip_prefix("organization/")?.parse().ok()
}
