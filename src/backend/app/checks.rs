//! Answers which principals have a permission, and which roles give it. Changes nothing.

use conclave_cluster::state::View;

use super::permit::{Check, Permit};
use super::{App, Failure};
use crate::domain::group::nested;
use crate::domain::{
    AccountId, GroupId, Permission, Principal, Rejection, RoleName, effective, end_date, role,
};

/// The principals that have a permission.
#[derive(Debug)]
pub struct Holders {
    /// Each principal with each role that gives it the permission. The root user, who has every permission without a role, is
    /// not in the list.
    pub holders: Vec<Holder>,
    /// Whether there are more than the list holds.
    pub is_cut: bool,
}

/// A principal with a role on `*`.
#[derive(Debug)]
pub struct Holder {
    pub principal: Principal,
    pub role: RoleName,
    /// From a group of the principal up to the group that has the role. Empty if the role is assigned directly.
    pub through: Vec<GroupId>,
}

/// Whether a principal has a permission, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The root user may do everything.
    Root,
    /// These roles give the permission. Without any role, the principal does not have it.
    Roles(Vec<RoleName>),
    /// A disabled principal has no permission, whatever its roles are.
    Disabled,
}

impl Verdict {
    /// Whether the principal has the permission.
    pub fn is_allowed(&self) -> bool {
        match self {
            Self::Root => true,
            Self::Roles(roles) => !roles.is_empty(),
            Self::Disabled => false,
        }
    }
}

impl App {
    /// Rejects a check about a principal whose end date has passed, until the expiry is applied. `current` must not be the rows
    /// of a past revision, where it stays pending for ever.
    pub fn check_end_date(
        &self,
        current: &View,
        account: AccountId,
        about: &Principal,
    ) -> Result<(), Rejection> {
        end_date::check(current, account, about, self.now(current))
    }

    /// All principals that have a permission, at most `most`.
    pub async fn list_holders(
        &self,
        permit: &Permit<Check>,
        permission: &Permission,
        most: usize,
    ) -> Result<Holders, Failure> {
        let permit = permit.clone();
        let permission = permission.clone();
        Ok(self.scans.run(permit.account(), move || who_can(&permit, &permission, most)).await??)
    }
}

fn who_can(permit: &Permit<Check>, permission: &Permission, most: usize) -> Result<Holders, Rejection> {
    let (rows, account) = (permit.rows(), permit.account());
    let (mut holders, mut is_cut) = (Vec::new(), false);
    for name in role::which_hold(rows, account, permission.as_str())? {
        let room = most.saturating_sub(holders.len());
        let members = effective::holders_of(rows, account, &name, room + 1)?;
        is_cut |= members.len() > room;
        let active = members.into_iter().take(room).filter(|(one, _)| one.standing(rows, account).is_ok());
        for (principal, group) in active {
            let through = match group {
                Some(group) => nested::all_groups_of(rows, account, &principal)?.path(group),
                None => Vec::new(),
            };
            holders.push(Holder { principal, role: name.clone(), through });
        }
    }
    Ok(Holders { holders, is_cut })
}

/// Whether a principal has a permission, as [`holds`] decides it, with the reason.
///
/// [`holds`]: crate::domain::authority::holds
pub fn verdict(
    permit: &Permit<Check>,
    principal: &Principal,
    permission: &Permission,
) -> Result<Verdict, Rejection> {
    let (rows, account) = (permit.rows(), permit.account());
    match principal.standing(rows, account) {
        Ok(standing) if standing.is_root => return Ok(Verdict::Root),
        Ok(_) => {}
        Err(Rejection::NotFound(_)) => return Ok(Verdict::Disabled),
        Err(other) => return Err(other),
    }
    let holding = role::which_hold(rows, account, permission.as_str())?;
    let roles = effective::roles_of(rows, account, principal)?;
    Ok(Verdict::Roles(roles.into_iter().filter(|role| holding.contains(role)).collect()))
}
