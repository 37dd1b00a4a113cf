//! Rejects a plan that its own caller could not undo.

use std::collections::BTreeSet;

use crate::authority::{self, Me, permission};
use crate::delegation::Managed;
use crate::{Context, Rejection, effective, group, role};

/// What a caller may administer in its session.
pub(super) struct Rights {
    permissions: BTreeSet<String>,
    managed: Managed,
}

impl Rights {
    /// `None` for the cluster itself.
    pub(super) fn of_caller(context: &Context<'_>) -> Result<Option<Self>, Rejection> {
        let Some(me) = Me::of_caller(context)? else { return Ok(None) };
        let of_roles = effective::permissions_of(context.rows, context.account, me.principal())?;
        // A root user has no roles, and the limit of a token may cover only a part of a wildcard.
        let candidates = of_roles
            .iter()
            .map(crate::Permission::as_str)
            .chain(permission::ALL)
            .chain([permission::EVERYTHING]);
        let mut permissions = BTreeSet::new();
        // Earlier releases do not know `iam:users:invite`, and must name the same loss. No plan requires it.
        for one in
            candidates.filter(|one| permission::is_administrative(one) && *one != permission::INVITE_USERS)
        {
            if me.holds(one)? {
                permissions.insert(one.to_owned());
            }
        }
        Ok(Some(Self { permissions, managed: me.managed()?.clone() }))
    }

    pub(super) fn must_remain(&self, context: &Context<'_>) -> Result<(), Rejection> {
        self.find_loss(context)?.map_or(Ok(()), |loss| Err(Rejection::WouldLockOut(loss)))
    }

    fn find_loss(&self, context: &Context<'_>) -> Result<Option<String>, Rejection> {
        let (rows, account) = (&*context.rows, context.account);
        match authority::caller(rows, account, &context.caller.actor(), context.address, context.at) {
            Err(Rejection::Unauthenticated) => return Ok(Some("your session".to_owned())),
            other => other?,
        };
        let Some(me) = Me::of_caller(context)? else { return Ok(None) };
        if me.holds(permission::EVERYTHING)? {
            return Ok(None);
        }
        for one in &self.permissions {
            if !me.holds(one)? {
                return Ok(Some(format!("the permission `{one}`")));
            }
        }
        let managed = me.managed()?;
        let mut manages_less = self.managed.is_all && !managed.is_all;
        for name in self.managed.roles.iter().filter(|name| !managed.has_role(name)) {
            manages_less |= role::find(rows, account, name)?.is_some();
        }
        for id in self.managed.groups.iter().filter(|id| !managed.has_group(**id)) {
            manages_less |= group::find(rows, account, *id)?.is_some();
        }
        Ok(manages_less.then(|| "roles or groups that you manage".to_owned()))
    }
}
