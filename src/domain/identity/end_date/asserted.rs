//! Ends a token or a SAML session with the first grant that it asserts. Other memberships do not shorten it.

use std::collections::BTreeSet;

use super::{Expiring, earliest, or_never};
use crate::access_policy::{self, PolicyState, Target};
use crate::access_request::eligibility;
use crate::group::{self, nested};
use crate::openid::access;
use crate::openid::client::ClientId;
use crate::openid::mapping::{self, Source};
use crate::openid::options::{self, SharedGroups};
use crate::saml::application::Attribute;
use crate::{
    AccountId, GroupId, Label, Principal, Read, Rejection, RoleName, Timestamp, effective, membership,
};

/// What an application is told about a principal. Each also says that the access rules and policies admit the principal.
#[derive(Clone, Copy, Debug)]
pub enum Asserted<'a> {
    Saml {
        client: &'a ClientId,
        attributes: &'a [Attribute],
    },
    /// An access token in the standard format, and its ID token.
    Tokens {
        client: &'a ClientId,
        resources: &'a [Label],
        has_roles: bool,
        has_groups: bool,
    },
}

/// The groups and roles on which an assertion depends.
#[derive(Default)]
struct UsedGrants {
    groups: BTreeSet<GroupId>,
    roles: BTreeSet<RoleName>,
    has_all_groups: bool,
    has_all_roles: bool,
}

impl Asserted<'_> {
    /// `end`, or the first date at which the principal is disabled or loses something that is asserted.
    pub fn cap(
        &self,
        rows: &dyn Read,
        account: AccountId,
        principal: &Principal,
        end: Timestamp,
    ) -> Result<Timestamp, Rejection> {
        if end <= or_never(earliest(rows, account, principal)?) {
            return Ok(end);
        }

        let end = match principal {
            Principal::User(user) => end.min(or_never(Expiring::User(*user).stored_date(rows, account)?)),
            Principal::Service(_) | Principal::Subject(_) => end,
        };
        Ok(self.read_grants(rows, account)?.find_first_loss(rows, account, principal, end)?.unwrap_or(end))
    }

    fn read_grants(&self, rows: &dyn Read, account: AccountId) -> Result<UsedGrants, Rejection> {
        let mut used = UsedGrants::default();
        match *self {
            Self::Saml { client, attributes } => {
                used.add_admission(rows, account, &access::list_guarding(rows, account, (client, &[]))?)?;
                for attribute in attributes {
                    used.groups.extend(attribute.if_group);
                    used.add_source(rows, account, client, &attribute.source)?;
                }
            }
            Self::Tokens { client, resources, has_roles, has_groups } => {
                let clients = access::list_guarding(rows, account, (client, resources))?;
                used.add_admission(rows, account, &clients)?;
                used.has_all_roles = has_roles;
                if has_groups {
                    used.add_source(rows, account, client, &Source::Groups)?;
                }

                for id in &clients {
                    for claim in mapping::of(rows, account, id)? {
                        used.groups.extend(claim.if_group);
                        used.roles.extend(claim.if_role);
                        used.add_source(rows, account, id, &claim.source)?;
                    }
                }
            }
        }
        Ok(used)
    }
}

impl UsedGrants {
    fn add_admission(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        clients: &[ClientId],
    ) -> Result<(), Rejection> {
        for client in clients {
            if let Some(rule) = access::of(rows, account, client)?.filter(|rule| !rule.everyone) {
                self.groups.extend(rule.groups);
                self.roles.extend(rule.roles);
            }
        }

        for row in access_policy::list(rows, account)? {
            let policy = row.value;
            if policy.state == PolicyState::Enforced
                && clients.iter().any(|id| policy.covers(Target::Application(id)))
            {
                self.groups.extend(policy.except_groups);
            }
        }
        Ok(())
    }

    fn add_source(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        client: &ClientId,
        source: &Source,
    ) -> Result<(), Rejection> {
        match source {
            Source::Groups => match options::shared_groups(rows, account, client)? {
                SharedGroups::All => self.has_all_groups = true,
                SharedGroups::Only(groups) => self.groups.extend(groups),
            },
            Source::Roles => self.has_all_roles = true,
            Source::Value(_)
            | Source::Attribute(_)
            | Source::Id
            | Source::Login
            | Source::Email
            | Source::Name
            | Source::GivenName
            | Source::FamilyName
            | Source::Amr => {}
        }
        Ok(())
    }

    /// The first date before `end` that takes one of them away. What the principal also has in a lasting way is not lost.
    fn find_first_loss(
        &self,
        rows: &dyn Read,
        account: AccountId,
        principal: &Principal,
        end: Timestamp,
    ) -> Result<Option<Timestamp>, Rejection> {
        let mut lasting = Vec::new();
        let mut ending = BTreeSet::new();
        for id in group::groups_of(rows, account, principal)? {
            let date = match Expiring::Member(id, *principal).stored_date(rows, account)? {
                Some(own) => own.min(or_never(eligibility::find_end(rows, account, id, principal)?)),
                None => end,
            };
            if date < end {
                ending.insert((date, id));
            } else {
                lasting.push(id);
            }
        }

        let kept_groups = nested::above_any(rows, account, lasting)?;
        let kept_roles = effective::roles_of_groups(rows, account, &kept_groups)?;
        let is_used = |id: GroupId| self.has_all_groups || self.groups.contains(&id);
        let is_lost = |role: &RoleName| {
            (self.has_all_roles || self.roles.contains(role))
                && !kept_roles.contains(role)
                && !membership::is_member(rows, account, principal, role)
        };

        for (date, id) in ending {
            let above = nested::above(rows, account, id)?;
            // The group itself always counts: Keycloak's format lists only direct memberships.
            if is_used(id)
                || above.ids().any(|outer| is_used(outer) && !kept_groups.contains(outer))
                || effective::roles_of_groups(rows, account, &above)?.iter().any(is_lost)
            {
                return Ok(Some(date));
            }
        }
        Ok(None)
    }
}
