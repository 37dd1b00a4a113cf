//! The holders of `*` who have set a credential of a user of `default`, and may not operate the cluster. Only a grant of operator
//! rights reviews them.
//!
//! # Why they are not among the other authors
//! Once such an administrator has left, every promotion would revoke what they have set.

use super::{Address, Authors, Chosen, authors_of, classify_caller};
use crate::operator::{self, Rights};
use crate::rows::tables;
use crate::{AccountId, Context, Principal, Read, Rejection, UserId, factor, level};

pub(crate) fn find(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Authors>, Rejection> {
    Ok(tables::NON_OPERATOR_AUTHORS.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// Whether a user of this account can get operator rights that the principal lacks.
pub(super) fn includes(context: &Context<'_>, principal: &Principal) -> Result<bool, Rejection> {
    Ok(context.level >= level::CREDENTIAL_REVIEWS
        && context.account == AccountId::DEFAULT
        && operator::rights(context.rows, context.account, principal)? != Some(Rights::Operate))
}

/// The address of a new user does not count: an operator is chosen in person, and known by it.
pub(super) fn record(
    context: &mut Context<'_>,
    user: UserId,
    author: Principal,
    chosen: Chosen,
) -> Result<(), Rejection> {
    let address = match chosen {
        Chosen::Secret => Address::Trusted,
        Chosen::Address => Address::Chosen,
        Chosen::FirstAddress | Chosen::Name => return Ok(()),
    };

    let ways = Authors { address, ..Authors::new(context.at) };
    add(context, user, author, &ways)
}

/// Call this before the caller replaces the other authors. Only an operator can vouch for an operator.
pub(super) fn confirm(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let Some(caller) = classify_caller(context)? else { return forget(context, user) };
    if !includes(context, &caller.principal)? {
        return forget(context, user);
    }

    let replaced = authors_of(context.rows, context.account, user)?.filter(|_| caller.is_trusted);
    replaced.map_or(Ok(()), |replaced| add(context, user, caller.principal, &replaced))
}

pub(super) fn replace_address(
    context: &mut Context<'_>,
    user: UserId,
    address: Address,
) -> Result<(), Rejection> {
    let Some(authors) = find(context.rows, context.account, user)? else { return Ok(()) };
    store(context, user, Some(&Authors { address, ..authors }))
}

/// Call this after the password was replaced without them. Identities do not count: their sessions have no operator rights.
pub(crate) fn forget_if_locked_out(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let Some(authors) = find(context.rows, context.account, user)? else { return Ok(()) };

    let factors = factor::list(context.rows, context.account, user)?;
    if authors.may_read_email() || factors.iter().any(|one| authors.since <= one.created_at) {
        return Ok(());
    }
    forget(context, user)
}

pub(crate) fn forget(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    store(context, user, None)
}

fn add(context: &mut Context<'_>, user: UserId, author: Principal, ways: &Authors) -> Result<(), Rejection> {
    let stored = find(context.rows, context.account, user)?.unwrap_or_else(|| Authors::new(context.at));
    let mut all = stored.to_set();
    all.add(author);

    let authors =
        Authors { principals: all.principals, has_unknown: all.has_unknown, has_secret: true, ..stored };
    store(context, user, Some(&authors.with_ways_of(Some(ways))))
}

fn store(context: &mut Context<'_>, user: UserId, authors: Option<&Authors>) -> Result<(), Rejection> {
    tables::NON_OPERATOR_AUTHORS.set(context.rows, context.account, user.uuid().as_bytes(), authors)
}
