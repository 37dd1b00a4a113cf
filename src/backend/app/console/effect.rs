//! Shows how a change of a role affects its members, before the change is made.
//!
//! The change is applied to a temporary copy of the rows, by the rules that decide it later. So a change that the rules reject is
//! also rejected here.

use std::collections::BTreeSet;

use crate::app::Permit;
use crate::app::permit::ReadRoles;
use crate::domain::{
    self, Actor, Command, Permission, Principal, Read, Rejection, RoleName, Timestamp, authority, effective,
    role,
};

/// How a change affects the members of a role.
#[derive(Debug)]
pub struct Effect {
    /// The number of members, including those who have the role through a group.
    pub members: usize,
    /// How many of them are service accounts.
    pub services: usize,
    /// Whether there are more members than the maximum that is counted.
    pub is_cut: bool,
    /// How many members were checked: all, unless there are very many.
    pub asked: usize,
    /// The permissions that members lose, because no other role grants them.
    pub lost: Vec<Difference>,
    /// The permissions that members gain, because no other role granted them.
    pub gained: Vec<Difference>,
}

/// A permission, and the members who lose or gain it.
#[derive(Debug)]
pub struct Difference {
    pub permission: Permission,
    pub who: Vec<Principal>,
}

/// The maximum number of members that are counted, and of permission checks, which take a tenth of a second.
const MOST: usize = 50_000;

/// How `command`, which changes or deletes `role`, affects the members of the role.
///
/// # Errors
/// The rule that will reject the command.
pub fn of_role(
    permit: &Permit<ReadRoles>,
    role: &RoleName,
    command: &Command,
    now: Timestamp,
) -> Result<Effect, Rejection> {
    let (rows, account) = (permit.rows(), permit.account());
    let revision = rows.revision() + 1;
    let mut then = rows.trial();
    match domain::apply(&mut then, now, revision, command) {
        Ok(_) => {}
        // The second factor is verified when the change is made.
        Err(Rejection::ProofTooOld) => {
            then = rows.trial();
            let by_system = Command { by: Actor::System, ..command.clone() };
            domain::apply(&mut then, now, revision, &by_system)?;
        }
        Err(other) => return Err(other),
    }
    let held = |rows: &dyn Read| -> Result<BTreeSet<Permission>, Rejection> {
        Ok(role::find(rows, account, role)?.map(|row| row.value.permissions).unwrap_or_default())
    };
    let (before, after) = (held(rows)?, held(&then)?);
    let lost: Vec<&Permission> = before.difference(&after).collect();
    let gained: Vec<&Permission> = after.difference(&before).collect();
    let mut members: Vec<Principal> =
        effective::holders_of(rows, account, role, MOST + 1)?.into_iter().map(|(holder, _)| holder).collect();
    let is_cut = members.len() > MOST;
    members.truncate(MOST);
    let asked = members.len().min(MOST / (lost.len() + gained.len()).max(1));
    let without = |rows: &dyn Read, permissions: Vec<&Permission>| -> Result<Vec<Difference>, Rejection> {
        let mut differences = Vec::new();
        for permission in permissions {
            let mut who = Vec::new();
            for member in members.iter().take(asked) {
                match authority::holds(rows, account, member, permission.as_str()) {
                    Ok(false) => who.push(*member),
                    // A disabled member has nothing to lose.
                    Ok(true) | Err(Rejection::NotFound(_)) => {}
                    Err(other) => return Err(other),
                }
            }
            if !who.is_empty() {
                differences.push(Difference { permission: permission.clone(), who });
            }
        }
        Ok(differences)
    };
    Ok(Effect {
        members: members.len(),
        services: members.iter().filter(|member| matches!(member, Principal::Service(_))).count(),
        is_cut,
        asked,
        lost: without(&then, lost)?,
        gained: without(rows, gained)?,
    })
}
