//! Derives from the changed rows whose credentials may have become invalid, and whose may have become valid.
//!
//! Every row that [`session::judge`](crate::session::judge) reads is compared here, unless its change is final by itself: epochs
//! never fall, and a [cutoff](crate::openid::cutoff) keeps what has expired, as the [limits](crate::session::limits) do.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::{Affected, has_rules};
use crate::access_policy::index;
use crate::access_request::activation;
use crate::binding::{BindingKey, Grantee};
use crate::federation::Provider;
use crate::federation::oauth::ANY_TENANT;
use crate::group::nested;
use crate::guard::{Change, Diff};
use crate::openid::access::Access;
use crate::openid::api_access::ApiAccess;
use crate::openid::keycloak::KeycloakFormat;
use crate::openid::resource::ResourceOwner;
use crate::openid::settings::OpenIdSettings;
use crate::openid::{claimed, options};
use crate::organization;
use crate::organization::access::{ClientSettings, Mode};
use crate::organization::lifecycle::is_under_review;
use crate::rows::tables;
use crate::rows::void::Range;
use crate::{GroupId, Label, Principal, Read, Rejection, RoleName, UserId, group, membership};

#[derive(Default)]
pub(super) struct Impact {
    pub(super) losses: Affected,
    pub(super) gains: Affected,
    /// Those in which many members may have lost a role. Each reviews its own, because a sweep would hold back all others.
    pub(super) organizations: BTreeSet<GroupId>,
}

impl Impact {
    /// Gains matter only while a sweep runs, or the review of their organization.
    pub(super) fn of(diff: &Diff<'_>, is_sweeping: bool) -> Result<Self, Rejection> {
        let mut impact = Self::default();
        let has_policies = index::has_enforced(diff.after, diff.account)?
            || index::has_enforced(&diff.before(), diff.account)?;
        if has_policies {
            impact.add_policies(diff)?;
        }
        let is_restricted =
            has_policies || has_rules(diff.after, diff.account) || has_rules(&diff.before(), diff.account);
        if is_restricted || claimed::has_marks(diff.after, diff.account) {
            impact.add_members(diff, is_sweeping)?;
            impact.add_group_rights(diff)?;
            impact.add_hidden_ranges(diff)?;
        }
        if is_restricted {
            impact.add_access_rules(diff)?;
            impact.add_audiences(diff)?;
        }
        impact.add_activations(diff)?;
        impact.add_clients(diff)?;
        impact.add_consents(diff)?;
        impact.add_providers(diff)?;
        impact.add_organizations(diff)?;

        if !is_sweeping {
            impact.gains = Affected::default();
        }
        if organization::groups::are_used(diff.after, diff.account)
            && claimed::has_marks(diff.after, diff.account)
        {
            impact.add_organization_roles(diff, is_sweeping)?;
        }
        Ok(impact)
    }

    fn side_of<V>(&mut self, change: &Change<V>) -> &mut Affected {
        if change.is_removed() { &mut self.losses } else { &mut self.gains }
    }

    /// Notes that something was allowed to many before or afterwards.
    const fn add_switch(&mut self, before: bool, after: bool) {
        self.losses.is_wide |= before && !after;
        self.gains.is_wide |= after && !before;
    }

    fn add_members(&mut self, diff: &Diff<'_>, has_gains: bool) -> Result<(), Rejection> {
        for change in diff.of(&tables::MEMBERSHIP)? {
            let (member, _) = membership::parse_key(&change.key)?;
            self.side_of(&change).principals.push(member);
        }

        let mut changes = Vec::new();
        for change in diff.of(&tables::GROUP_MEMBER)?.into_iter().filter(|one| has_gains || one.is_removed())
        {
            let (id, member) = group::parse_member_key(&change.key)?;
            changes.push((id, member, change));
        }

        let giving = select_giving_rights(diff, changes.iter().map(|(id, ..)| *id).collect())?;
        for (_, member, change) in changes.iter().filter(|(id, ..)| giving.contains(id)) {
            self.side_of(change).principals.push(*member);
        }
        Ok(())
    }

    fn add_activations(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        for (user, is_required) in activation::list_mfa_changes(diff)? {
            let side = if is_required { &mut self.losses } else { &mut self.gains };
            side.principals.push(Principal::User(user));
        }
        Ok(())
    }

    /// What all members of a group get: its outer groups, and its roles.
    fn add_group_rights(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        let mut nestings = Vec::new();
        for change in diff.of(&tables::GROUP_CHILD)? {
            nestings.push((GroupId::new(first_id(&change.key)?), change));
        }
        let giving = select_giving_rights(diff, nestings.iter().map(|(outer, _)| *outer).collect())?;
        for (outer, change) in &nestings {
            self.side_of(change).is_wide |= giving.contains(outer);
        }

        let mut known = None;
        for change in diff.of(&tables::BINDING)? {
            let key = BindingKey::from_bytes(&change.key).ok_or(Rejection::Damaged)?;
            if matches!(key.grantee, Grantee::Group(_)) && key.on.is_all() {
                let named = known.map_or_else(|| named_roles(diff), Ok)?;
                self.side_of(&change).is_wide |= is_used(diff, &named, &key.role);
                known = Some(named);
            }
        }
        Ok(())
    }

    fn add_hidden_ranges(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        for range in diff.hidden_ranges()? {
            self.losses.is_wide |= match range {
                Range::GroupMembers(id) | Range::Bindings(Grantee::Group(id)) => {
                    find_owner(diff, id)?.is_none() && gives_rights(diff, id)?
                }
                Range::RoleMembers(role) | Range::RoleBindings(role) => {
                    is_used(diff, &named_roles(diff)?, &role)
                }
                // Of the roles on resources, only those on an organization count: see `add_organization_roles`.
                Range::Bindings(Grantee::Principal(_)) | Range::TargetBindings(_) => false,
            };
        }
        Ok(())
    }

    fn add_access_rules(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        for Change { key, before, after } in diff.of(&tables::CLIENT_ACCESS)? {
            // The sessions of a deleted client never return. But its rule has also guarded it as an audience.
            if !tables::OPENID_CLIENT.has(diff.after, diff.account, &key)
                && !options::parse_client_key(&key)?.is_self_made()
            {
                self.gains.is_wide |= tables::CLIENT_KEYCLOAK.count(diff.after, diff.account, &[], 1) > 0;
                continue;
            }

            let mut before = before.unwrap_or_else(Access::open);
            let mut after = after.unwrap_or_else(Access::open);
            let named_before = std::mem::take(&mut before.users);
            let named_after = std::mem::take(&mut after.users);

            self.losses.is_wide |= before.is_wider_than(&after);
            self.gains.is_wide |= after.is_wider_than(&before);
            self.losses.principals.extend(only_in(&named_before, &named_after).copied().map(Principal::User));
            self.gains.principals.extend(only_in(&named_after, &named_before).copied().map(Principal::User));
        }
        Ok(())
    }

    /// The rule of a client also guards its resources, and the rules of its audiences guard it.
    fn add_audiences(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        let is_guarded = |rows: &dyn Read, owner: Option<&ResourceOwner>| {
            let mut clients = owner.into_iter().flat_map(ResourceOwner::clients);
            clients.any(|id| {
                tables::CLIENT_ACCESS.has(rows, diff.account, id.as_str().as_bytes())
                    || index::lists_client(rows, diff.account, id) != Ok(false)
            })
        };
        for Change { before, after, .. } in diff.of(&tables::RESOURCE)? {
            self.gains.is_wide |= is_guarded(&diff.before(), before.as_ref());
            self.losses.is_wide |= is_guarded(diff.after, after.as_ref());
        }

        let audiences = |format: Option<KeycloakFormat>| format.map_or_default(|one| one.audiences);
        for Change { key, before, after } in diff.of(&tables::CLIENT_KEYCLOAK)? {
            if is_kept_client(diff, &key) {
                let before = audiences(before);
                let after = audiences(after);
                self.gains.is_wide |= only_in(&before, &after).next().is_some();
                self.losses.is_wide |= only_in(&after, &before).next().is_some();
            }
        }
        Ok(())
    }

    fn add_clients(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        for change in diff.of(&tables::OPENID_CLIENT)? {
            // Without a row, a self-registered client asks for consent.
            if change.is_removed() && options::parse_client_key(&change.key)?.is_self_made() {
                self.losses.is_wide = true;
            }
            let (Some(before), Some(after)) = (change.before, change.after) else { continue };

            self.add_switch(!before.asks_consent, !after.asks_consent);
            if before.acts_as != after.acts_as {
                self.losses.principals.extend(before.acts_as.map(Principal::Service));
                self.gains.principals.extend(after.acts_as.map(Principal::Service));
            }
        }

        for Change { key, before, after } in diff.of(&tables::CLIENT_API_ACCESS)? {
            let allows = |access: &Option<ApiAccess>, is_of_user| {
                access.as_ref().is_some_and(|one| one.allows(is_of_user))
            };
            if is_kept_client(diff, &key) {
                self.add_switch(allows(&before, true), allows(&after, true));
                self.add_switch(allows(&before, false), allows(&after, false));
            }
        }

        let takes_documents =
            |settings: Option<OpenIdSettings>| settings.is_some_and(|one| !one.document_hosts.is_empty());
        for Change { before, after, .. } in diff.of(&tables::OPENID_SETTINGS)? {
            self.add_switch(takes_documents(before), takes_documents(after));
        }
        Ok(())
    }

    fn add_consents(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        for change in diff.of(&tables::CONSENT)? {
            let user = UserId::new(first_id(&change.key)?);
            self.side_of(&change).principals.push(Principal::User(user));
        }
        Ok(())
    }

    fn add_organizations(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        for Change { key, before, after } in diff.of(&tables::CLIENT_ORGANIZATIONS)? {
            let is_optional =
                |settings: Option<ClientSettings>| settings.is_none_or(|one| one.mode != Mode::Required);
            if is_kept_client(diff, &key) {
                self.add_switch(is_optional(before), is_optional(after));
            }
        }

        if diff.touches(&tables::GROUP_MEMBER) && organization::groups::are_used(diff.after, diff.account) {
            for change in diff.of(&tables::GROUP_MEMBER)? {
                let (id, member) = group::parse_member_key(&change.key)?;
                if organization::groups::owner_of(diff.after, diff.account, id)? == Some(id) {
                    self.side_of(&change).principals.push(member);
                }
            }
        }
        Ok(())
    }

    /// The rows behind `org_roles`.
    fn add_organization_roles(&mut self, diff: &Diff<'_>, is_sweeping: bool) -> Result<(), Rejection> {
        let is_claimed = |id: &GroupId| has_claimed_roles(diff, *id);
        let mut changes = Vec::new();

        for change in diff.of(&tables::BINDING)? {
            let BindingKey { grantee, on, role } =
                BindingKey::from_bytes(&change.key).ok_or(Rejection::Damaged)?;
            if let Some(id) = organization::id_in(&on).filter(is_claimed)
                && claimed::is_role_marked(diff.after, diff.account, &role)
            {
                changes.push((id, grantee, change.is_removed()));
            }
        }
        for change in diff.of(&tables::GROUP_MEMBER)? {
            let (group, member) = group::parse_member_key(&change.key)?;
            if let Some(id) = find_owner(diff, group)?.filter(is_claimed) {
                changes.push((id, Grantee::Principal(member), change.is_removed()));
            }
        }
        for range in diff.hidden_ranges()? {
            let id = match range {
                Range::TargetBindings(on) => organization::id_in(&on),
                Range::GroupMembers(id) | Range::Bindings(Grantee::Group(id)) => find_owner(diff, id)?,
                Range::Bindings(Grantee::Principal(_)) | Range::RoleMembers(_) | Range::RoleBindings(_) => {
                    None
                }
            };
            self.organizations.extend(id.filter(is_claimed));
        }

        for (id, grantee, is_loss) in changes {
            match (grantee, is_loss) {
                (Grantee::Principal(member), true) => self.losses.principals.push(member),
                (Grantee::Group(_), true) => self.organizations.extend([id]),
                (_, false) if !is_sweeping && !is_under_review(diff.after, diff.account, id)? => {}
                (Grantee::Principal(member), false) => self.gains.principals.push(member),
                (Grantee::Group(_), false) => self.gains.is_wide = true,
            }
        }
        Ok(())
    }

    fn add_providers(&mut self, diff: &Diff<'_>) -> Result<(), Rejection> {
        for change in diff.of(&tables::PROVIDER)? {
            let (Some(before), Some(after)) = (change.before, change.after) else { continue };
            // An organization reviews its own members, because a sweep would hold back all others.
            if after.id.organization().is_some() {
                continue;
            }
            self.add_switch(before.trusts_mfa, after.trusts_mfa);
            self.losses.is_wide |= has_more_tenants(&before, &after);
            self.gains.is_wide |= has_more_tenants(&after, &before);
        }
        Ok(())
    }
}

/// The organization of a group, which the command may have deleted.
fn find_owner(diff: &Diff<'_>, group: GroupId) -> Result<Option<GroupId>, Rejection> {
    match organization::groups::owner_of(diff.after, diff.account, group)? {
        None => organization::groups::owner_of(&diff.before(), diff.account, group),
        owner @ Some(_) => Ok(owner),
    }
}

/// A deleted organization reviews its own members.
fn has_claimed_roles(diff: &Diff<'_>, organization: GroupId) -> bool {
    claimed::is_group_marked(diff.after, diff.account, organization)
        && organization::exists(diff.after, diff.account, organization)
}

fn named_roles(diff: &Diff<'_>) -> Result<BTreeSet<RoleName>, Rejection> {
    let mut named = options::named_roles(diff.after, diff.account)?;
    named.extend(options::named_roles(&diff.before(), diff.account)?);
    Ok(named)
}

fn is_used(diff: &Diff<'_>, named: &BTreeSet<RoleName>, role: &RoleName) -> bool {
    named.contains(role) || claimed::is_role_marked(diff.after, diff.account, role)
}

fn gives_rights(diff: &Diff<'_>, id: GroupId) -> Result<bool, Rejection> {
    Ok(select_giving_rights(diff, [id].into())?.contains(&id))
}

/// Those of the groups that give rights or claims before the command or after it.
fn select_giving_rights(
    diff: &Diff<'_>,
    mut groups: BTreeSet<GroupId>,
) -> Result<BTreeSet<GroupId>, Rejection> {
    let mut giving = group::select_giving_rights(diff.after, diff.account, groups.iter().copied())?;
    groups.retain(|id| !giving.contains(id));
    giving.extend(group::select_giving_rights(&diff.before(), diff.account, groups.iter().copied())?);

    if claimed::has_marks(diff.after, diff.account) {
        let is_marked = |id| Ok(claimed::is_group_marked(diff.after, diff.account, id));
        giving.extend(nested::select_within(diff.after, diff.account, &groups, is_marked)?);
        giving.extend(nested::select_within(&diff.before(), diff.account, &groups, is_marked)?);
    }
    Ok(giving)
}

/// Whether the client exists before and after the command. Others have no sessions that could be valid on both sides.
fn is_kept_client(diff: &Diff<'_>, key: &[u8]) -> bool {
    tables::OPENID_CLIENT.has(diff.after, diff.account, key)
        && tables::OPENID_CLIENT.has(&diff.before(), diff.account, key)
}

fn has_more_tenants(provider: &Provider, other: &Provider) -> bool {
    let (Some(entra), Some(other)) = (provider.entra(), other.entra()) else { return false };
    !other.admits_tenant(ANY_TENANT)
        && entra.tenants.iter().map(Label::as_str).any(|tenant| !other.admits_tenant(tenant))
}

fn only_in<'l, T: PartialEq>(list: &'l [T], other: &'l [T]) -> impl Iterator<Item = &'l T> {
    list.iter().filter(|one| !other.contains(one))
}

fn first_id(key: &[u8]) -> Result<Uuid, Rejection> {
    key.first_chunk().map(|id| Uuid::from_bytes(*id)).ok_or(Rejection::Damaged)
}
