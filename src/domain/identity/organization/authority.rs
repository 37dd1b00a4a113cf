//! Who may read and change an organization: the account's staff by a permission, and its own administrators.
//!
//! For everybody else it does not exist. Its administrators hold no permission, so no role, policy or review of credentials
//! takes them for administrators of the account.

use super::access::{self, Obstacle, SignIn};
use super::domains::DomainProof;
use super::{Change, OrganizationChanges, existing, members};
use crate::authority::{Caller, Me, permission};
use crate::{AccountId, GroupId, Noun, Principal, Read, Rejection};

/// Why a caller may see an organization.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Standing {
    /// By a permission in the account.
    Staff,
    Administrator,
}

/// # Errors
/// [`Rejection::NotFound`] for a stranger, and [`Rejection::StepUpByPolicy`] for an administrator whose session is too weak.
pub fn may_read(
    rows: &dyn Read,
    account: AccountId,
    caller: &Caller,
    organization: GroupId,
) -> Result<Standing, Rejection> {
    let me = Me::of_signed_in(rows, account, caller)?;
    find_standing(&me, organization, permission::READ_ORGANIZATIONS)
}

/// # Errors
/// As [`may_read`]; [`Rejection::Forbidden`] for staff who may only read.
pub fn may_administer(
    rows: &dyn Read,
    account: AccountId,
    caller: &Caller,
    organization: GroupId,
) -> Result<Standing, Rejection> {
    let me = Me::of_signed_in(rows, account, caller)?;
    find_standing(&me, organization, permission::WRITE_ORGANIZATIONS)
}

pub(super) fn authorize_change(me: &Me<'_>, organization: GroupId, change: &Change) -> Result<(), Rejection> {
    if let Change::RemoveMember { user } = change
        && me.is(*user)
        && me.must_be(*user).is_ok()
        && members::is_member(me.rows(), me.account(), organization, *user)
    {
        return Ok(());
    }

    let standing = find_standing(me, organization, permission::WRITE_ORGANIZATIONS)?;
    match change {
        Change::Update(changes) => authorize_update(me, organization, changes),
        Change::Delete => me.need(permission::WRITE_ORGANIZATIONS),
        Change::SetMember { user, .. } => {
            let is_known = members::is_member(me.rows(), me.account(), organization, *user);
            if is_known || standing == Standing::Staff {
                Ok(())
            } else {
                Err(Rejection::NotFound(Noun::Member))
            }
        }
        Change::VerifyDomain { proof: DomainProof::Administrator, .. } => me.need(permission::EVERYTHING),
        Change::RemoveMember { .. }
        | Change::SetGroupRoles { .. }
        | Change::Invite { .. }
        | Change::RevokeInvitation { .. }
        | Change::AddDomain { .. }
        | Change::VerifyDomain { proof: DomainProof::Dns { .. }, .. }
        | Change::RemoveDomain { .. }
        | Change::CreateProvider { .. }
        | Change::UpdateProvider { .. }
        | Change::DeleteProvider { .. }
        | Change::CreateDirectory { .. }
        | Change::DeleteDirectory { .. }
        | Change::AddDirectoryKey { .. }
        | Change::RevokeDirectoryKey { .. } => Ok(()),
    }
}

/// Whoever takes over an administrator of an organization gets her rights, and the roles of her groups.
pub(crate) fn outrank_member(me: &Me<'_>, target: &Principal) -> Result<(), Rejection> {
    let (rows, account) = (me.rows(), me.account());
    let Principal::User(user) = *target else { return Ok(()) };

    for organization in members::organizations_of(rows, account, user)? {
        if members::is_administrator(rows, account, organization.id, user) {
            me.need(permission::WRITE_ORGANIZATIONS)?;
        }
        let groups = super::groups::of_member(rows, account, organization.id, user)?;
        me.give_bound_roles(groups.into_iter().chain([organization.id]))?;
    }
    Ok(())
}

/// Only real changes count, because some clients send all fields to change one.
fn authorize_update(me: &Me<'_>, id: GroupId, changes: &OrganizationChanges) -> Result<(), Rejection> {
    let before = existing(me.rows(), me.account(), id)?;
    let after = changes.applied_to(&before);

    if after.attributes != before.attributes || after.max_members != before.max_members {
        me.need(permission::WRITE_ORGANIZATIONS)?;
    }

    // That sign-in proves that the provider works, before everybody depends on it.
    if after.requires_sso && !before.requires_sso && !me.holds(permission::EVERYTHING)? {
        let confinement = me.session().map(|own| access::confinement(me.rows(), me.account(), own));
        if confinement.transpose()?.flatten() != Some(id) {
            return Err(needs_sso());
        }
    }
    Ok(())
}

fn find_standing(me: &Me<'_>, organization: GroupId, needed: &str) -> Result<Standing, Rejection> {
    let (rows, account) = (me.rows(), me.account());
    if me.holds(needed)? {
        return existing(rows, account, organization).map(|_| Standing::Staff);
    }

    if let (Principal::User(user), Some(session)) = (*me.principal(), me.session())
        && members::is_administrator(rows, account, organization, user)
        && me.is_within_limit(needed)
        && access::of_session(rows, account, session)?.is_none_or(|own| own == organization)
    {
        let sign_in = SignIn::of_session(rows, account, user, session)?;
        match access::find_obstacle(rows, account, sign_in, Some(organization))? {
            None => return Ok(Standing::Administrator),
            Some(Obstacle::NeedsSso) => return Err(needs_sso()),
            Some(Obstacle::Assurance(assurance)) => {
                return Err(Rejection::StepUpByPolicy { assurance, max_age: None });
            }
            Some(Obstacle::Confined | Obstacle::Missing | Obstacle::NotMember) => {}
        }
    }

    if me.holds(permission::READ_ORGANIZATIONS)? {
        Err(Rejection::Forbidden(needed.to_owned()))
    } else {
        Err(Rejection::NotFound(Noun::Organization))
    }
}

/// The rejection of a session that must come from the organization's provider.
pub fn needs_sso() -> Rejection {
    Rejection::Forbidden("a sign-in at the organization's identity provider".to_owned())
}
