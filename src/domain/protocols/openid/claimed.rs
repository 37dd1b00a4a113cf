//! Ends the sessions and sign-ins whose claims have named a group or a role that their principal has lost.
//!
//! A session stores those that come from a membership with an end date; with `revoke_on_lost_claims`, it stores all.
//! [`Basis`](crate::credential::Basis) rejects it without one of them, and the [review](super::revocation) sends the logout tokens.
//!
//! # Why a new end date reaches open sessions
//! `userinfo` tells an application about a new membership without any command. And a membership can get its date after the sign-in.
//!
//! # Why claimed groups and roles are marked
//! Otherwise the removal of any nesting or binding would have to review all sessions of the account.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::client::{self, ClientId};
use super::expiry::{self, Expires};
use super::logout::TargetKey;
use super::session::{self as client_session, ClientSession};
use crate::end_date::{self, Asserted, Expiring, UsedGrants};
use crate::group::{self, nested};
use crate::guard::Diff;
use crate::organization::{self, members};
use crate::rows::tables;
use crate::saml::application as saml;
use crate::session::{self, Session};
use crate::{
    AccountId, Context, GroupId, Label, Lifetime, Principal, Read, Rejection, RoleName, SessionId, Timestamp,
    effective, level, membership,
};

/// The groups and roles without which a session ends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimedGrants {
    pub groups: BTreeSet<GroupId>,
    pub roles: BTreeSet<RoleName>,
    /// Those of `org_roles`. Not stored if it is empty, so that earlier releases can read the row.
    #[serde(deserialize_with = "crate::rows::added", skip_serializing_if = "BTreeSet::is_empty")]
    pub organization_roles: BTreeSet<(GroupId, RoleName)>,
}

/// The same for all sign-ins of one browser to an application.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignInClaims {
    /// Only those that reveal groups or roles.
    pub scopes: BTreeSet<Label>,
    pub grants: ClaimedGrants,
}

/// Says that a session or a sign-in may depend on a group or a role.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClaimMark {
    pub(crate) expires_at: Timestamp,
}

/// The principals for whom a command has set the end date of a membership, each with whether it was a member before.
#[derive(Default)]
pub(crate) struct DatedMembers(Vec<(Principal, bool)>);

/// An application, and what it has asked for.
struct Recipient<'a> {
    client: &'a ClientId,
    resources: &'a [Label],
    scopes: Vec<&'a str>,
    organization: Option<GroupId>,
}

/// The most sessions and sign-ins that a new date reaches in one command. The others get it with their next refresh.
const MAX_REACHED: usize = 2_000;
/// A mark lasts this much longer than it must, so that few sign-ins write it.
const MARK_MARGIN: Lifetime = Lifetime::from_secs(7 * 86_400);
const GROUP_TAG: u8 = b'g';
const ROLE_TAG: u8 = b'r';

impl ClaimedGrants {
    pub(crate) fn is_empty(&self) -> bool {
        self.groups.is_empty() && self.roles.is_empty() && self.organization_roles.is_empty()
    }

    /// Whether the principal still has them all, in whatever way. A binding that has expired since the sign-in still counts: no
    /// command would store that rejection, so a renewal would undo it.
    pub(crate) fn are_held(
        &self,
        rows: &dyn Read,
        account: AccountId,
        principal: &Principal,
        signed_in_at: Timestamp,
    ) -> Result<bool, Rejection> {
        if self.is_empty() {
            return Ok(true);
        }

        let mut held = BTreeSet::new();
        for id in self.list_organizations() {
            held.extend(read_organization_roles(rows, account, id, principal, signed_in_at)?);
        }
        if !self.organization_roles.is_subset(&held) {
            return Ok(false);
        }

        let groups = nested::all_groups_of(rows, account, principal)?;
        let through_groups = effective::roles_of_groups(rows, account, &groups)?;
        let has_role =
            |role| through_groups.contains(role) || membership::is_member(rows, account, principal, role);
        Ok(self.groups.iter().all(|group| groups.contains(*group)) && self.roles.iter().all(has_role))
    }

    /// Returns whether any was new.
    fn add(&mut self, other: &Self) -> bool {
        let has_more = !other.groups.is_subset(&self.groups)
            || !other.roles.is_subset(&self.roles)
            || !other.organization_roles.is_subset(&self.organization_roles);
        self.groups.extend(&other.groups);
        self.roles.extend(other.roles.iter().cloned());
        self.organization_roles.extend(other.organization_roles.iter().cloned());
        has_more
    }

    fn list_organizations(&self) -> BTreeSet<GroupId> {
        self.organization_roles.iter().map(|(id, _)| *id).collect()
    }

    fn mark(&self, context: &mut Context<'_>, until: Timestamp) -> Result<(), Rejection> {
        let groups = self.groups.iter().copied().chain(self.list_organizations());
        let roles = self.roles.iter().chain(self.organization_roles.iter().map(|(_, role)| role));

        for key in groups.map(group_key).chain(roles.map(role_key)) {
            let stored = tables::CLAIM_MARK.get(context.rows, context.account, &key)?;
            if stored.is_none_or(|row| row.value.expires_at < until) {
                let mark = ClaimMark { expires_at: until.plus(MARK_MARGIN) };
                expiry::put(context, &tables::CLAIM_MARK, &key, &mark)?;
            }
        }
        Ok(())
    }
}

impl SignInClaims {
    pub(crate) fn is_empty(&self) -> bool {
        self.scopes.is_empty() && self.grants.is_empty()
    }
}

impl Expires for ClaimMark {
    fn expires_at(&self) -> Timestamp {
        self.expires_at
    }
}

impl DatedMembers {
    pub(crate) fn of(diff: &Diff<'_>, level: u32) -> Result<Self, Rejection> {
        let mut dated = Self::default();
        if level < level::CLAIMED_GRANTS {
            return Ok(dated);
        }

        for change in diff.of(&tables::END_DATE)?.iter().filter(|one| one.is_added()) {
            if let of @ Expiring::Member(_, member) = Expiring::from_key(&change.key)? {
                dated.0.push((member, of.exists(&diff.before(), diff.account)?));
            }
        }
        Ok(dated)
    }

    pub(crate) fn store(self, context: &mut Context<'_>) -> Result<(), Rejection> {
        let account = context.account;
        let mut room = MAX_REACHED;
        for (member, was_member) in self.0.into_iter().collect::<BTreeSet<_>>() {
            let sessions =
                tables::PRINCIPAL_SESSION.scan(context.rows, account, &member.key(), None, room)?;
            room -= sessions.len();
            for (key, _) in sessions {
                let id = SessionId::new(Uuid::from_bytes(*key.last_chunk().ok_or(Rejection::Damaged)?));
                let found = session::find(context.rows, account, id)?.map(|row| row.value);
                if let Some(open) = found.filter(|one| one.ended_at.is_none() && context.at < one.expires_at)
                {
                    record(context, id, member, open.expires_at)?;
                }
            }

            // An application without a session here can have learned only of an older membership.
            let (Principal::User(user), true) = (member, was_member) else { continue };
            let targets =
                tables::LOGOUT_TARGET.scan(context.rows, account, user.uuid().as_bytes(), None, room)?;
            room -= targets.len();
            for (key, _) in targets {
                record_sign_in(context, &TargetKey::from_bytes(&key).ok_or(Rejection::Damaged)?, &[], None)?;
            }
        }
        Ok(())
    }
}

/// The setting `revoke_on_lost_claims` of a client.
pub fn tracks_all(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::CLIENT_TRACKS_CLAIMS.has(rows, account, client.as_str().as_bytes())
}

/// Call this whenever a session gets tokens or an assertion.
pub(crate) fn record(
    context: &mut Context<'_>,
    id: SessionId,
    principal: Principal,
    expires_at: Timestamp,
) -> Result<(), Rejection> {
    if context.level < level::CLAIMED_GRANTS {
        return Ok(());
    }
    let Some(mut own) = client_session::find(context.rows, context.account, id)? else {
        return Ok(());
    };

    let recipient = Recipient::of_session(context.rows, context.account, id, &own)?;
    let organization = recipient.organization;
    let claimed = recipient.find_claimed(context.rows, context.account, &principal, context.at)?;
    if own.claimed.add(&claimed) {
        claimed.mark(context, expires_at)?;
        client_session::put(context, id, &own)?;
    }

    let (Principal::User(user), Some(browser)) = (principal, own.parent) else { return Ok(()) };
    record_sign_in(context, &TargetKey { user, browser, client: own.client }, &own.scopes, organization)
}

/// Whether new tokens of a session would claim nothing that [`record`] must store.
pub fn is_recorded(
    rows: &dyn Read,
    account: AccountId,
    session: &Session,
    now: Timestamp,
) -> Result<bool, Rejection> {
    let Some(mut own) = client_session::find(rows, account, session.id)? else { return Ok(true) };
    let recipient = Recipient::of_session(rows, account, session.id, &own)?;
    let claimed = recipient.find_claimed(rows, account, &session.principal, now)?;
    Ok(!own.claimed.add(&claimed) || level::of(rows)? < level::CLAIMED_GRANTS)
}

/// Whether any session of the account may depend on a group or a role.
pub(super) fn has_marks(rows: &dyn Read, account: AccountId) -> bool {
    tables::CLAIM_MARK.count(rows, account, &[], 1) > 0
}

pub(super) fn is_group_marked(rows: &dyn Read, account: AccountId, group: GroupId) -> bool {
    tables::CLAIM_MARK.has(rows, account, &group_key(group))
}

pub(super) fn is_role_marked(rows: &dyn Read, account: AccountId, role: &RoleName) -> bool {
    tables::CLAIM_MARK.has(rows, account, &role_key(role))
}

/// The same as [`record`] for the session that the application keeps itself, if it gets logout tokens.
fn record_sign_in(
    context: &mut Context<'_>,
    key: &TargetKey,
    scopes: &[Label],
    organization: Option<GroupId>,
) -> Result<(), Rejection> {
    let account = context.account;
    let Some(row) = tables::LOGOUT_TARGET.get(context.rows, account, &key.bytes())? else { return Ok(()) };
    let mut target = row.value;
    let Some(terms) = &mut target.terms else { return Ok(()) };
    let before = terms.claims.clone();

    terms.claims.scopes.extend(scopes.iter().filter(|one| end_date::reveals_grants(one.as_str())).cloned());
    let scopes = terms.claims.scopes.iter().map(Label::as_str).collect();
    let recipient = Recipient { client: &key.client, resources: &terms.resources, scopes, organization };
    let claimed = recipient.find_claimed(context.rows, account, &Principal::User(key.user), context.at)?;
    terms.claims.grants.add(&claimed);

    // A new sign-in has extended the target.
    terms.claims.grants.mark(context, target.expires_at)?;
    if terms.claims == before {
        return Ok(());
    }
    expiry::put(context, &tables::LOGOUT_TARGET, &key.bytes(), &target)
}

impl<'a> Recipient<'a> {
    fn of_session(
        rows: &dyn Read,
        account: AccountId,
        id: SessionId,
        own: &'a ClientSession,
    ) -> Result<Self, Rejection> {
        let scopes = own.scopes.iter().map(Label::as_str).collect();
        let organization = organization::access::of_session(rows, account, id)?;
        Ok(Self { client: &own.client, resources: &own.resources, scopes, organization })
    }

    /// What its claims say about the principal now, as far as a loss must end the session.
    fn find_claimed(
        &self,
        rows: &dyn Read,
        account: AccountId,
        principal: &Principal,
        now: Timestamp,
    ) -> Result<ClaimedGrants, Rejection> {
        let tracks_all = tracks_all(rows, account, self.client);
        if !tracks_all && end_date::earliest(rows, account, principal)?.is_none() {
            return Ok(ClaimedGrants::default());
        }

        let mut own = Vec::new();
        for group in group::groups_of(rows, account, principal)? {
            if tracks_all || Expiring::Member(group, *principal).stored_date(rows, account)?.is_some() {
                own.push(group);
            }
        }
        let groups = nested::above_any(rows, account, own)?;
        let mut roles = effective::roles_of_groups(rows, account, &groups)?;
        if tracks_all {
            roles.extend(membership::roles_of(rows, account, principal)?);
        }

        let used = self.read_used(rows, account)?;
        roles.retain(|role| used.has_role(rows, account, role));
        let groups = groups.ids().filter(|group| used.has_group(*group)).collect();

        let organization_roles = match self.organization {
            Some(id) if tracks_all => read_organization_roles(rows, account, id, principal, now)?,
            Some(_) | None => BTreeSet::new(),
        };
        Ok(ClaimedGrants { groups, roles, organization_roles })
    }

    /// Forward auth needs nothing: each request gets the current headers.
    fn read_used(&self, rows: &dyn Read, account: AccountId) -> Result<UsedGrants, Rejection> {
        let Self { client, resources, .. } = *self;
        let gets_tokens = client::find(rows, account, client)?.map(|row| row.value).is_none_or(|one| {
            !one.grants.is_empty() || one.acts_as.is_some() || !one.exchanges_for.is_empty()
        });

        let mut used = UsedGrants::default();
        if gets_tokens {
            used.add_claims(rows, account, &Asserted::Tokens { client, resources, scopes: &self.scopes })?;
        }
        if let Some(saml) = saml::of(rows, account, client)? {
            used.add_claims(rows, account, &Asserted::Saml { client, attributes: &saml.attributes })?;
        }
        Ok(used)
    }
}

fn read_organization_roles(
    rows: &dyn Read,
    account: AccountId,
    id: GroupId,
    principal: &Principal,
    now: Timestamp,
) -> Result<BTreeSet<(GroupId, RoleName)>, Rejection> {
    let Principal::User(user) = *principal else { return Ok(BTreeSet::new()) };
    Ok(members::roles_of(rows, account, id, user, now)?.into_iter().map(|role| (id, role)).collect())
}

fn group_key(group: GroupId) -> Vec<u8> {
    [[GROUP_TAG].as_slice(), group.uuid().as_bytes()].concat()
}

fn role_key(role: &RoleName) -> Vec<u8> {
    [[ROLE_TAG].as_slice(), role.as_str().as_bytes()].concat()
}
