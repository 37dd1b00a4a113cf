//! What tokens and assertions say about the organization of their session.

use std::collections::BTreeSet;

use serde_json::{Map, Value};

use crate::domain::openid::mapping::{ORGANIZATION_CLAIMS, OrganizationField};
use crate::domain::openid::resource;
use crate::domain::organization::access::{self, Mode};
use crate::domain::organization::{self, Organization, members};
use crate::domain::session::Session;
use crate::domain::{AccountId, GroupId, Label, Principal, Read, Rejection, RoleName, Timestamp, role};

/// The organization of a session, with the roles that its user has there now.
pub(in crate::app) struct Membership {
    organization: Organization,
    roles: BTreeSet<RoleName>,
    /// Whether the session comes from the organization's provider.
    pub(super) is_confined: bool,
}

impl Membership {
    pub(in crate::app) fn of_session(
        rows: &dyn Read,
        account: AccountId,
        session: &Session,
        now: Timestamp,
    ) -> Result<Option<Self>, Rejection> {
        let Principal::User(user) = session.principal else { return Ok(None) };
        let Some(id) = access::of_session(rows, account, session.id)? else { return Ok(None) };

        // A token without the claims could pass for one that no organization limits.
        let organization = organization::find(rows, account, id)?.ok_or(Rejection::Unauthenticated)?.value;
        let roles = members::roles_of(rows, account, id, user, now)?;
        let is_confined = access::confinement(rows, account, session.id)?.is_some();
        Ok(Some(Self { organization, roles, is_confined }))
    }

    pub(super) const fn organization_id(&self) -> GroupId {
        self.organization.id
    }

    /// `org_id`, `org_name` and `org_roles`.
    pub(super) fn claims(&self) -> Map<String, Value> {
        let claim = |(name, field): (&str, OrganizationField)| Some((name.to_owned(), self.value(&field)?));
        ORGANIZATION_CLAIMS.into_iter().filter_map(claim).collect()
    }

    /// Whether a token has these claims. An API that does not use organizations may have mapped the names to something else.
    pub(super) fn is_named_in(&self, claims: &Map<String, Value>) -> bool {
        claims.contains_key("org_roles")
            && claims.get("org_id") == self.value(&OrganizationField::Id).as_ref()
    }

    pub(in crate::app) fn value(&self, field: &OrganizationField) -> Option<Value> {
        let own = &self.organization;
        Some(match field {
            OrganizationField::Id => own.id.to_string().into(),
            OrganizationField::Slug => own.slug.as_str().into(),
            OrganizationField::Name => own.name.as_str().into(),
            OrganizationField::Roles => self.roles.iter().map(RoleName::as_str).collect(),
            OrganizationField::Attribute(key) => {
                serde_json::from_str::<Value>(own.attributes.as_str()).ok()?.get(key.as_str())?.clone()
            }
        })
    }

    /// Whether one of the roles gives a scope at all these APIs. An API that has not opted in would not read `org_id`, and would
    /// take the scope as valid for all customers.
    pub(super) fn gives_scope(
        &self,
        rows: &dyn Read,
        account: AccountId,
        resources: &[Label],
        scope: &str,
    ) -> Result<bool, Rejection> {
        if resources.is_empty() || !self.roles.iter().any(|name| role::grants(rows, account, name, scope)) {
            return Ok(false);
        }

        for one in resources {
            let Some(owner) = resource::owner_of(rows, account, one.as_str())? else { return Ok(false) };
            for api in owner.clients() {
                if access::of_client(rows, account, api)?.mode == Mode::Off {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}
