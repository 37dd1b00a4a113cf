//! Applies the rule of [independence](crate::governance::independence) to a request, and remembers the decisions that lack it.

use std::collections::BTreeSet;

use super::RequestRef;
use crate::authority::{Me, is_allowed, permission};
use crate::governance::independence::Matter;
use crate::mail::administrators;
use crate::rows::tables::SELF_DECIDED_REQUEST;
use crate::{AccessRequestId, AccountId, Context, Principal, Read, Rejection, UserId, delegation, group};

pub(super) struct RequestMatter<'r> {
    pub(super) rows: &'r dyn Read,
    pub(super) account: AccountId,
    pub(super) of: &'r RequestRef,
}

impl Matter for RequestMatter<'_> {
    fn subject(&self) -> Principal {
        self.of.member()
    }

    fn is_administrative(&self) -> Result<bool, Rejection> {
        Ok(!group::select_administrative(self.rows, self.account, [self.of.group])?.is_empty())
    }

    fn list_candidates(&self) -> Result<BTreeSet<UserId>, Rejection> {
        let mut users = delegation::list_managers(self.rows, self.account, self.of.group)?;
        for held in [permission::WRITE_GROUPS, permission::EVERYTHING] {
            users.extend(administrators::list(self.rows, self.account, held)?);
        }
        Ok(users)
    }

    fn is_within_rights_of(&self, user: UserId) -> Result<bool, Rejection> {
        let principal = Principal::User(user);
        is_allowed(Me::of(self.rows, self.account, &principal).and_then(|me| me.add_to_group(self.of.group)))
    }
}

/// Whether the requester and whoever has approved or denied the request may be one person.
pub fn is_self_decided(rows: &dyn Read, account: AccountId, id: AccessRequestId) -> bool {
    SELF_DECIDED_REQUEST.has(rows, account, id.uuid().as_bytes())
}

pub(super) fn mark_self_decided(context: &mut Context<'_>, id: AccessRequestId) -> Result<(), Rejection> {
    SELF_DECIDED_REQUEST.put(context.rows, context.account, id.uuid().as_bytes(), &())
}

/// For a deleted request.
pub(super) fn forget(context: &mut Context<'_>, id: AccessRequestId) {
    if is_self_decided(context.rows, context.account, id) {
        SELF_DECIDED_REQUEST.delete(context.rows, context.account, id.uuid().as_bytes());
    }
}
