//! Removes deleted roles from invitations, which keep their other roles. A new role with the same name is not meant.

use super::{Invitation, expired};
use crate::purge::{self, Position, Purge, Step};
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, RoleName};

/// The invitation without the roles that a purge has yet to remove.
pub(super) fn strip(
    rows: &dyn Read,
    account: AccountId,
    invitation: Invitation,
) -> Result<Invitation, Rejection> {
    if !purge::has_tasks(rows, account) {
        return Ok(invitation);
    }

    let mut roles = Vec::new();
    for role in invitation.roles {
        let deleted = Purge::InvitedRole(role.clone()).pending_since(rows, account)?;
        if deleted.is_none_or(|revision| revision < invitation.id.revision) {
            roles.push(role);
        }
    }
    Ok(Invitation { roles, ..invitation })
}

pub(crate) fn purge_role(
    context: &mut Context<'_>,
    role: &RoleName,
    step: Step<'_>,
) -> Result<Position, Rejection> {
    let (page, position) = step.read(context, &tables::INVITATION, &[])?;
    for (key, row) in page {
        let mut invitation = row.value;
        let is_older = invitation.id.revision <= step.revision;
        if is_older && expired::is_unanswered(&invitation) && invitation.roles.contains(role) {
            invitation.roles.retain(|other| other != role);
            tables::INVITATION.put(context.rows, context.account, &key, &invitation)?;
        }
    }
    Ok(position)
}
