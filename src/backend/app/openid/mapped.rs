//! Evaluates claim mappings for a principal.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use serde_json::{Map, Value};

use super::claims::{display_name, unclaimed_email};
use super::lists::{json_bytes, room_beside, shared_group_names};
use super::membership::Membership;
use super::request::MAX_NONCE_BYTES;
use super::token::{AccessClaims, Audience};
use crate::app::Failure;
use crate::domain::group::nested;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::mapping::{self, Destination, MAX_BYTES, Mapping, Source};
use crate::domain::user::{self, User, attributes};
use crate::domain::{AccountId, Principal, Rejection, SessionId, effective, hook};

/// The principal that a token is about.
#[derive(Clone, Copy)]
pub(in crate::app) struct Subject<'s> {
    pub(in crate::app) view: &'s View,
    pub(in crate::app) account: AccountId,
    pub(in crate::app) principal: &'s Principal,
    /// Whoever runs an organization's provider can get tokens for its users. So these have none of the account's roles and groups.
    pub(in crate::app) is_confined: bool,
    /// In a preview, these stand for the values of all hooks.
    pub(in crate::app) sample_values: Option<&'s Map<String, Value>>,
}

/// The mapped claims for one destination.
#[derive(Default)]
pub(super) struct Mapped {
    /// All names that the mappings define, including those without a value for this principal.
    names: Vec<String>,
    values: Map<String, Value>,
}

/// JSON needs six bytes for a control character.
const MAX_ESCAPED_NONCE_BYTES: usize = 6 * MAX_NONCE_BYTES;
/// The names of an ID token's own claims, and the values of those that have a fixed length.
const ID_TOKEN_FRAME_BYTES: usize = 256;

impl<'s> Subject<'s> {
    pub(in crate::app) fn new(
        view: &'s View,
        account: AccountId,
        principal: &'s Principal,
        membership: Option<&Membership>,
    ) -> Self {
        Self {
            view,
            account,
            principal,
            is_confined: membership.is_some_and(|own| own.is_confined),
            sample_values: None,
        }
    }

    pub(super) const fn with_sample_values(self, sample_values: Option<&'s Map<String, Value>>) -> Self {
        Self { sample_values, ..self }
    }

    /// The claims that a client has mapped for itself. `access` is the access token that is issued with them.
    pub(super) fn mapped(
        &self,
        client: &ClientId,
        destination: Destination,
        access: &AccessClaims,
        membership: Option<&Membership>,
    ) -> Result<Mapped, Failure> {
        let entries = mapping::for_destination(self.view, self.account, client, destination)?;
        self.evaluate(entries.iter().map(|entry| (client, entry)), access, membership)
    }

    /// The claims that the API in the audience has mapped. A token for several APIs gets none: they would take each other's claims
    /// for their own.
    pub(super) fn mapped_for_audience(
        &self,
        access: &AccessClaims,
        membership: Option<&Membership>,
    ) -> Result<Mapped, Failure> {
        match &access.aud {
            Audience::One(resource) if *resource != access.iss => {
                let entries = mapping::for_resource(self.view, self.account, resource)?;
                self.evaluate(entries.iter().map(|(owner, entry)| (owner, entry)), access, membership)
            }
            Audience::One(_) | Audience::Several(_) => Ok(Mapped::default()),
        }
    }

    fn evaluate<'m>(
        &self,
        entries: impl Iterator<Item = (&'m ClientId, &'m Mapping)>,
        access: &AccessClaims,
        membership: Option<&Membership>,
    ) -> Result<Mapped, Failure> {
        let mut by_name: BTreeMap<&str, (bool, Vec<Value>)> = BTreeMap::new();
        for (client, entry) in entries {
            let (is_list, values) = by_name.entry(entry.name.as_str()).or_default();
            *is_list |= entry.is_list;
            if self.meets_conditions(entry)? {
                let value = if entry.source.is_of_session() {
                    self.find_session_value(client, &entry.source, (access.sid, membership))?
                } else {
                    self.value(client, &entry.source, access.amr.as_deref())?
                };
                values.extend(value.filter(|value| !value.is_null()));
            }
        }
        let names = by_name.keys().map(ToString::to_string).collect();
        let values = by_name.into_iter().filter_map(|(name, (is_list, values))| {
            let value = if is_list { collected(values) } else { values.into_iter().next() };
            Some((name.to_owned(), value?))
        });
        Ok(Mapped { names, values: values.collect() })
    }

    fn meets_conditions(&self, entry: &Mapping) -> Result<bool, Rejection> {
        let Self { view, account, principal, is_confined, .. } = *self;
        if is_confined {
            return Ok(entry.if_group.is_none() && entry.if_role.is_none());
        }
        if let Some(group) = entry.if_group
            && !nested::all_groups_of(view, account, principal)?.contains(group)
        {
            return Ok(false);
        }
        entry.if_role.as_ref().map_or(Ok(true), |role| {
            effective::has_role(view, account, principal, role, effective::RoleScope::Everywhere)
        })
    }

    /// The value of a source. `amr` has the methods of the sign-in.
    pub(in crate::app) fn value(
        &self,
        client: &ClientId,
        source: &Source,
        amr: Option<&[String]>,
    ) -> Result<Option<Value>, Failure> {
        let Self { view, account, principal, is_confined, .. } = *self;
        Ok(match source {
            Source::Value(json) => Some(parse(json)?),
            Source::Attribute(key) => {
                let Principal::User(id) = principal else { return Ok(None) };
                parse(attributes::of(view, account, *id)?.as_str())?.get(key.as_str()).cloned()
            }
            Source::Id => Some(principal.id().into()),
            Source::Login => {
                let name = self.of_user(|user| user.name.as_ref().map(ToString::to_string))?;
                Some(name.or(self.email()?).unwrap_or_else(|| principal.id().into()))
            }
            Source::Email => self.email()?,
            Source::Name => self.of_user(display_name)?,
            Source::GivenName => self.of_user(|user| user.first_name.as_ref().map(ToString::to_string))?,
            Source::FamilyName => self.of_user(|user| user.last_name.as_ref().map(ToString::to_string))?,
            Source::Groups | Source::Roles if is_confined => Some(Value::Array(Vec::new())),
            Source::Groups => Some(shared_group_names(view, account, client, principal)?.into()),
            Source::Roles => {
                Some(effective::roles_of(view, account, principal)?.iter().map(ToString::to_string).collect())
            }
            Source::Amr => amr.map(Value::from),
            // Only a session has one: see `find_session_value`.
            Source::Organization(_) | Source::Hook(_) => None,
        })
    }

    /// The value of a source that only a session has. Among the client's own hooks, the first that has one wins.
    pub(in crate::app) fn find_session_value(
        &self,
        client: &ClientId,
        source: &Source,
        (session, membership): (SessionId, Option<&Membership>),
    ) -> Result<Option<Value>, Rejection> {
        if let Source::Organization(field) = source {
            return Ok(membership.and_then(|own| own.value(field)));
        }
        let Source::Hook(key) = source else { return Ok(None) };
        if let Some(samples) = self.sample_values {
            return Ok(samples.get(key.as_str()).cloned());
        }

        for json in hook::values::list_for(self.view, self.account, session, client)? {
            if let Some(value) = parse(&json)?.get(key.as_str()).filter(|value| !value.is_null()) {
                return Ok(Some(value.clone()));
            }
        }
        Ok(None)
    }

    /// A field of the user. A service account has none.
    fn of_user(&self, field: fn(&User) -> Option<String>) -> Result<Option<Value>, Rejection> {
        Ok(self.user()?.as_ref().and_then(field).map(Value::from))
    }

    /// A mapped claim has no `email_verified` beside it to warn the application.
    fn email(&self) -> Result<Option<Value>, Rejection> {
        let Some(user) = self.user()? else { return Ok(None) };
        Ok(unclaimed_email(self.view, self.account, &user)?.map(Value::from))
    }

    fn user(&self) -> Result<Option<User>, Rejection> {
        let Principal::User(id) = self.principal else { return Ok(None) };
        Ok(user::find(self.view, self.account, *id)?.map(|row| row.value))
    }
}

impl Mapped {
    /// Whether the claims are too large for any token.
    fn is_oversized(&self) -> bool {
        json_bytes(&self.values) > MAX_BYTES
    }

    /// Whether an ID token with these claims about the user may have had no room for them. Its nonce is not stored, so the longest
    /// one counts.
    pub(super) fn may_exceed_id_token(&self, of_user: &Map<String, Value>, access: &AccessClaims) -> bool {
        // The client is in `aud` and in `azp`.
        let known = (of_user, &access.iss, &access.client_id, &access.client_id, &access.amr);
        let room = room_beside(&known).saturating_sub(MAX_ESCAPED_NONCE_BYTES + ID_TOKEN_FRAME_BYTES);
        self.is_oversized() || (!self.values.is_empty() && json_bytes(&self.values) > room)
    }

    /// Adds the claims whatever their size.
    pub(super) fn add_all(self, claims: &mut Map<String, Value>) {
        self.remove_replaced(claims);
        claims.extend(self.values);
    }

    /// Adds all claims or none, and returns the names of the omitted ones.
    pub(super) fn add_to_id_token(self, claims: &mut Map<String, Value>) -> Vec<String> {
        self.remove_replaced(claims);
        if self.fits_beside(claims) {
            claims.extend(self.values);
            return Vec::new();
        }
        claims.insert("claims_omitted".to_owned(), true.into());
        self.values.into_iter().map(|(name, _)| name).collect()
    }

    /// The same for an access token.
    pub(super) fn add_to_access_token(self, claims: &mut AccessClaims) -> Vec<String> {
        // An API that maps one of these names has its own meaning for them, which a customer must not choose.
        if self.names.iter().any(|name| mapping::is_organization_claim(name)) {
            claims.mapped.retain(|name, _| !mapping::is_organization_claim(name));
        }

        if self.fits_beside(claims) {
            claims.mapped.extend(self.values);
            return Vec::new();
        }
        claims.claims_omitted = true;
        self.values.into_iter().map(|(name, _)| name).collect()
    }

    fn fits_beside(&self, claims: &impl serde::Serialize) -> bool {
        self.values.is_empty() || (!self.is_oversized() && json_bytes(&self.values) <= room_beside(claims))
    }

    /// A built-in claim is removed even if its mapping has no value: users choose their own names, and an application that expects
    /// one from an administrator must not get such a name instead. Some JSON parsers ignore the case of names.
    fn remove_replaced(&self, claims: &mut Map<String, Value>) {
        let is_mapped = |claim: &str| self.names.iter().any(|name| name.eq_ignore_ascii_case(claim));
        claims
            .retain(|claim, _| !is_mapped(if claim == "email_verified" { "email" } else { claim.as_str() }));
    }
}

/// The values as one array without duplicates. An array contributes its items.
fn collected(values: Vec<Value>) -> Option<Value> {
    let mut items = Vec::new();
    for value in values {
        for item in if let Value::Array(inner) = value { inner } else { vec![value] } {
            if !items.contains(&item) {
                items.push(item);
            }
        }
    }
    (!items.is_empty()).then_some(Value::Array(items))
}

fn parse(json: &str) -> Result<Value, Rejection> {
    serde_json::from_str(json).map_err(|_| Rejection::Damaged)
}
