//! Ends a token or a SAML session with the first grant that it asserts. Other memberships do not shorten it.

use std::collections::BTreeSet;

use super::{Expiring, earliest, or_never};
use crate::access_policy::{self, PolicyState, Target};
use crate::access_request::eligibility;
use crate::group::{self, nested};
use crate::openid::client::{self, ClientId, GroupsClaim};
use crate::openid::mapping::{self, Source};
use crate::openid::options::{self, SharedGroups};
use crate::openid::session::OFFLINE_ACCESS;
use crate::openid::{access, api_access, keycloak};
use crate::saml::application::Attribute;
use crate::{
    AccountId, GroupId, Label, Principal, Read, Rejection, RoleName, Timestamp, effective, membership, role,
};

/// What an application is told about a principal. Each also says that the access rules and policies admit the principal.
#[derive(Clone, Copy, Debug)]
pub enum Asserted<'a> {
    Saml {
        client: &'a ClientId,
        attributes: &'a [Attribute],
    },
    /// An access token, and its ID token.
    Tokens {
        client: &'a ClientId,
        resources: &'a [Label],
        scopes: &'a [&'a str],
    },
}

/// The groups and roles on which an assertion depends.
#[derive(Default)]
pub(crate) struct UsedGrants {
    groups: BTreeSet<GroupId>,
    roles: BTreeSet<RoleName>,
    has_all_groups: bool,
    has_all_roles: bool,
    /// Scopes that may be permissions, and so depend on each role that grants them.
    permissions: Vec<String>,
}

/// Whether a token with this scope can depend on the groups or roles of its principal. The API reads those at each request.
pub(crate) fn reveals_grants(scope: &str) -> bool {
    !matches!(scope, "openid" | "profile" | "email" | OFFLINE_ACCESS | api_access::SCOPE)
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
        let audience = match *self {
            Self::Saml { client, .. } => (client, [].as_slice()),
            Self::Tokens { client, resources, .. } => (client, resources),
        };

        let mut used = UsedGrants::default();
        used.add_admission(rows, account, &access::list_guarding(rows, account, audience)?)?;
        used.add_claims(rows, account, self)?;
        Ok(used)
    }
}

impl UsedGrants {
    pub(crate) fn has_group(&self, group: GroupId) -> bool {
        self.has_all_groups || self.groups.contains(&group)
    }

    pub(crate) fn has_role(&self, rows: &dyn Read, account: AccountId, name: &RoleName) -> bool {
        self.has_all_roles
            || self.roles.contains(name)
            || self.permissions.iter().any(|scope| role::grants(rows, account, name, scope))
    }

    pub(crate) fn add_claims(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        asserted: &Asserted<'_>,
    ) -> Result<(), Rejection> {
        match *asserted {
            Asserted::Saml { client, attributes } => {
                for attribute in attributes {
                    self.groups.extend(attribute.if_group);
                    self.add_source(rows, account, client, &attribute.source)?;
                }
            }
            Asserted::Tokens { client, resources, scopes } => {
                self.add_scopes(rows, account, client, scopes)?;
                for id in &access::list_guarding(rows, account, (client, resources))? {
                    for claim in mapping::of(rows, account, id)? {
                        self.groups.extend(claim.if_group);
                        self.roles.extend(claim.if_role);
                        self.add_source(rows, account, id, &claim.source)?;
                    }
                }
            }
        }
        Ok(())
    }

    fn add_scopes(
        &mut self,
        rows: &dyn Read,
        account: AccountId,
        client: &ClientId,
        scopes: &[&str],
    ) -> Result<(), Rejection> {
        // Any group or role may shape a token in Keycloak's format.
        if keycloak::of(rows, account, client)?.is_some() {
            self.has_all_groups = true;
            self.has_all_roles = true;
        }

        for scope in scopes.iter().copied().filter(|scope| reveals_grants(scope)) {
            match scope {
                "roles" | "groups" => self.has_all_roles = true,
                _ => self.permissions.push(scope.to_owned()),
            }
        }

        // Older clients get roles in the claim `groups`.
        if scopes.contains(&"groups")
            && client::find(rows, account, client)?
                .is_none_or(|row| row.value.groups_claim == GroupsClaim::Groups)
        {
            self.add_source(rows, account, client, &Source::Groups)?;
        }
        Ok(())
    }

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
            | Source::Amr
            | Source::Hook(_)
            | Source::Organization(_) => {}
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
        let is_lost = |role: &RoleName| {
            self.has_role(rows, account, role)
                && !kept_roles.contains(role)
                && !membership::is_member(rows, account, principal, role)
        };

        for (date, id) in ending {
            let above = nested::above(rows, account, id)?;
            // The group itself always counts: Keycloak's format lists only direct memberships.
            if self.has_group(id)
                || above.ids().any(|outer| self.has_group(outer) && !kept_groups.contains(outer))
                || effective::roles_of_groups(rows, account, &above)?.iter().any(is_lost)
            {
                return Ok(Some(date));
            }
        }
        Ok(None)
    }
}
