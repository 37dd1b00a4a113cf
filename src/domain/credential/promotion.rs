//! Revokes what the [authors](super::origin) of a user's credentials may know, when the user gets administrative rights that they
//! could not give, and nobody looks at the user: by a group mapping, a directory or a restore.
//!
//! # Why a grant by an administrator revokes nothing
//! Programs create a user with a password, and then have an administrator give it roles. That administrator has chosen the user.
//!
//! # Why the authors stay after a mapping
//! The provider has given the rights to whoever has that identity, so it stays, and so does an address that it has verified. Both
//! may still be an author's, who must not get the next rights from elsewhere.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::origin::{self, Address, Authors};
use super::{Bounds, Cause, revoke_within};
use crate::authority::{Caller, Me};
use crate::federation::{groups, identity};
use crate::guard::Diff;
use crate::mail::outbox::{Notice, notify};
use crate::purge::Position;
use crate::rows::tables;
use crate::user::{self, User};
use crate::{
    Context, GroupId, IdentityId, Principal, Rejection, RoleName, UserId, UserName, audit, directory,
    effective, group, mail, membership, role,
};

/// The administrative groups and roles that a command has given to a user.
#[derive(Default)]
pub(crate) struct Promotion {
    groups: Vec<GroupId>,
    roles: Vec<RoleName>,
}

const RESTORED_AT_ONCE: usize = 500;

/// The promotions of users with authors, unless an administrator has sent the command.
pub(crate) fn find(diff: &Diff<'_>, caller: &Caller) -> Result<BTreeMap<UserId, Promotion>, Rejection> {
    let (rows, account) = (diff.after, diff.account);
    let mut promotions = BTreeMap::<UserId, Promotion>::new();
    if matches!(caller, Caller::SignedIn { principal, .. } if !directory::is_one(rows, account, principal)) {
        return Ok(promotions);
    }
    let with_authors = |member| match member {
        Principal::User(user) if tables::CREDENTIAL_AUTHORS.has(rows, account, user.uuid().as_bytes()) => {
            Some(user)
        }
        Principal::User(_) | Principal::Service(_) | Principal::Subject(_) => None,
    };

    let mut joining = BTreeMap::<_, Vec<UserId>>::new();
    for change in diff.of(&tables::GROUP_MEMBER)?.iter().filter(|one| one.is_added()) {
        let (id, member) = group::parse_member_key(&change.key)?;
        if let Some(user) = with_authors(member) {
            joining.entry(id).or_default().push(user);
        }
    }
    for (id, users) in joining {
        if group::is_administrative(rows, account, id)? {
            for user in users {
                promotions.entry(user).or_default().groups.push(id);
            }
        }
    }

    for change in diff.of(&tables::MEMBERSHIP)?.iter().filter(|one| one.is_added()) {
        let (member, name) = membership::parse_key(&change.key)?;
        if let Some(user) = with_authors(member)
            && role::is_administrative(rows, account, &name)?
        {
            promotions.entry(user).or_default().roles.push(name);
        }
    }
    Ok(promotions)
}

/// Revokes the credentials of those users whose authors could not have given the new rights.
pub(crate) fn review(
    context: &mut Context<'_>,
    promotions: &BTreeMap<UserId, Promotion>,
) -> Result<(), Rejection> {
    for (user, promotion) in promotions {
        let (rows, account) = (&*context.rows, context.account);
        let Some(authors) = origin::authors_of(rows, account, *user)? else { continue };
        if authors.are_allowed(rows, account, |me| promotion.give(me))? {
            continue;
        }

        let mapped = promotion.groups.first().map(|group| groups::find_origin(rows, account, *user, *group));
        revoke(context, *user, authors, mapped.transpose()?.flatten())?;
    }
    Ok(())
}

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

impl Promotion {
    fn give(&self, me: &Me<'_>) -> Result<(), Rejection> {
        me.give_new(&self.roles)?;
        self.groups.iter().try_for_each(|group| me.give_group(*group))
    }
}

/// `entitled` is the identity to which a mapping has given the rights.
fn revoke(
    context: &mut Context<'_>,
    user: UserId,
    authors: Authors,
    entitled: Option<IdentityId>,
) -> Result<(), Rejection> {
    let loses_address = authors.may_read_email() && (entitled.is_none() || authors.verified_by != entitled);
    let has_other_identity = authors.spared.is_some() && authors.spared != entitled;
    if !authors.has_secret && !loses_address && !has_other_identity {
        return Ok(());
    }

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
        remove_address(context, user)?;
        rest = Authors { address: Address::Trusted, verified_by: None, ..rest };
        detail.push_str("; email address removed");
    }
    origin::store(context, user, &rest)?;

    audit::append_beside(context, "user.revoke-credentials", Principal::User(user).to_string(), &detail)?;
    // Last, so that an address which an author has chosen gets nothing.
    notify(context, user, Notice::CredentialsRemoved)
}

/// A user who has no other login gets a generated name.
fn remove_address(context: &mut Context<'_>, id: UserId) -> Result<(), Rejection> {
    let user = user::existing(context.rows, context.account, id)?;
    // The time keeps an author from taking this name first.
    let name =
        user.name.clone().map_or_else(|| UserName::parse(&format!("user-{id}-{}", context.at.0)), Ok)?;

    mail::address_assigned(context, id)?;
    user::set_names(context, &User { name: Some(name), email: None, ..user })
}
