//! The holders of `*` who have set the password or a factor of a user. No promotion reviews them: they only tell whether a decision
//! about access is [independent](crate::governance::independence).

use std::collections::BTreeSet;

use super::{Author, AuthorSet, Chosen};
use crate::authority::Caller;
use crate::rows::tables::TRUSTED_AUTHORS;
use crate::{AccountId, Context, Principal, Read, Rejection, UserId, directory, level};

/// Empty for a service account, whose credentials have their authors in `machine`.
pub(crate) fn list_password_authors(
    rows: &dyn Read,
    account: AccountId,
    principal: Principal,
) -> Result<BTreeSet<Principal>, Rejection> {
    let Principal::User(user) = principal else { return Ok(BTreeSet::new()) };
    let stored = TRUSTED_AUTHORS.get(rows, account, user.uuid().as_bytes())?;
    Ok(stored.map_or_default(|row| row.value.principals))
}

/// Records the principal, unless it is among the ordinary authors. `author` is its classification.
pub(super) fn record(
    context: &mut Context<'_>,
    user: UserId,
    (principal, author): (Principal, Option<Author>),
    chosen: Chosen,
) -> Result<(), Rejection> {
    let is_ordinary = author.is_some_and(|author| author.is_named && !author.is_trusted);
    if context.level < level::INDEPENDENCE
        || chosen != Chosen::Secret
        || is_ordinary
        || directory::is_one(context.rows, context.account, &principal)
    {
        return Ok(());
    }

    let principals = list_password_authors(context.rows, context.account, Principal::User(user))?;
    let mut authors = AuthorSet { principals, has_unknown: false };
    authors.merge(&super::with_key_holders(context, principal)?);
    store(context, user, authors.principals)
}

/// Keeps only those who confirm: nobody can vouch for their own independence.
pub(super) fn confirm(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let mut principals = list_password_authors(context.rows, context.account, Principal::User(user))?;
    if principals.is_empty() {
        return Ok(());
    }

    let confirmers = list_confirmers(context)?;
    principals.retain(|author| confirmers.contains(author));
    store(context, user, principals)
}

/// The caller, and whoever may have signed in as the caller.
pub(in crate::authentication::credential) fn list_confirmers(
    context: &Context<'_>,
) -> Result<BTreeSet<Principal>, Rejection> {
    let Caller::SignedIn { principal, .. } = *context.caller else {
        return Ok(BTreeSet::new());
    };

    let mut confirmers = super::list_behind(context.rows, context.account, principal, None, context.at)?;
    for one in confirmers.clone() {
        confirmers.extend(list_password_authors(context.rows, context.account, one)?);
    }
    Ok(confirmers)
}

/// Call this after the password was replaced without them.
pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    store(context, user, BTreeSet::new())
}

fn store(context: &mut Context<'_>, user: UserId, principals: BTreeSet<Principal>) -> Result<(), Rejection> {
    let row = (!principals.is_empty()).then_some(AuthorSet { principals, has_unknown: false });
    TRUSTED_AUTHORS.set(context.rows, context.account, user.uuid().as_bytes(), row.as_ref())
}
