//! Revokes what the authors of a user's credentials may know.
//!
//! # Why the authors stay after a mapping
//! The provider has given the rights to whoever has that identity, so it stays, and so does an address that it has verified. Both
//! may still be an author's, who must not get the next rights from elsewhere.

use uuid::Uuid;

use crate::credential::origin::{self, Address, Authors};
use crate::credential::{Bounds, Cause, revoke_within};
use crate::federation::identity;
use crate::mail::outbox::{Notice, notify};
use crate::purge::Position;
use crate::rows::tables;
use crate::{Context, IdentityId, Principal, Rejection, UserId, audit, effective, user};

const RESTORED_AT_ONCE: usize = 500;

/// A restore keeps the current factors and identities, and brings back rights that their authors may lack. This reviews the page
/// of users that follows `after`.
pub(crate) fn review_restored(
    context: &mut Context<'_>,
    after: Option<&[u8]>,
) -> Result<Position, Rejection> {
    let account = context.account;
    let page = tables::CREDENTIAL_AUTHORS.scan(context.rows, account, &[], after, RESTORED_AT_ONCE)?;
    let position = page.last().filter(|_| page.len() == RESTORED_AT_ONCE).map(|(key, _)| key.clone());

    for (key, row) in page {
        if !row.value.is_newer_than_backup {
            continue;
        }
        let user = UserId::new(Uuid::from_slice(&key).map_err(|_| Rejection::Damaged)?);
        let authors = Authors { is_newer_than_backup: false, ..row.value };
        origin::store(context, user, &authors)?;

        if effective::is_privileged(context.rows, account, user)?
            && !authors.outrank(context.rows, account, user)?
        {
            revoke(context, user, authors, None)?;
        }
    }
    Ok(position)
}

/// Whether the authors may have another way in than the identity `entitled`.
pub(super) fn has_way_in(authors: &Authors, entitled: Option<IdentityId>) -> bool {
    let has_other_identity = authors.spared.is_some() && authors.spared != entitled;
    authors.has_secret || doubts_address(authors, entitled) || has_other_identity
}

fn doubts_address(authors: &Authors, entitled: Option<IdentityId>) -> bool {
    authors.may_read_email() && (entitled.is_none() || authors.verified_by != entitled)
}

/// `entitled` is the identity to which a mapping has given the rights.
pub(super) fn revoke(
    context: &mut Context<'_>,
    user: UserId,
    authors: Authors,
    entitled: Option<IdentityId>,
) -> Result<(), Rejection> {
    if !has_way_in(&authors, entitled) {
        return Ok(());
    }

    let loses_address = doubts_address(&authors, entitled);
    if loses_address {
        origin::distrust_linked_identities(context, user, &authors)?;
    }
    let bounds = Bounds { since: Some(authors.since), own_identity: entitled, ..Bounds::default() };
    revoke_within(context, user, Cause::Promoted, bounds)?;

    let spared = identity::stored(context.rows, context.account, user)?.into_iter().find(|one| {
        Some(one.id) == entitled
            && authors.since <= one.created_at
            && origin::is_own_identity(context.rows, context.account, user, one.id)
    });
    let mut rest = Authors { has_secret: false, spared: spared.map(|one| one.id), ..authors };
    let mut detail = Cause::Promoted.detail().to_owned();
    if loses_address {
        user::revoke_address(context, user)?;
        rest = Authors { address: Address::Trusted, verified_by: None, ..rest };
        detail.push_str("; email address removed");
    }
    origin::store(context, user, &rest)?;

    audit::append_beside(context, "user.revoke-credentials", Principal::User(user).to_string(), &detail)?;
    // Last, so that an address which an author has chosen gets nothing.
    notify(context, user, Notice::CredentialsRemoved)
}
