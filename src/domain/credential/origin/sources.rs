//! Who, apart from operators, may control an identity provider, a directory or the password source of `default`. They are among
//! the [authors](super::non_operators) of every credential that is set through such a source.
//!
//! # Why all sources share one list, which never shrinks
//! Whoever controls one can sign in as any administrator, and change the others in that name.

use super::{AuthorSet, non_operators};
use crate::authority::Caller;
use crate::guard::{Change, Diff};
use crate::rows::tables;
use crate::{AccountId, Context, Principal, Read, Rejection, ServiceId, directory};

/// A command has changed who can sign in through a source.
#[derive(Clone, Copy)]
pub(crate) struct SourceChange {
    /// Whether the account had no source before.
    is_first: bool,
}

pub(super) fn read_authors(context: &Context<'_>) -> Result<AuthorSet, Rejection> {
    Ok(find(context)?.unwrap_or(AuthorSet::UNKNOWN))
}

pub(crate) fn find_change(diff: &Diff<'_>, caller: &Caller) -> Result<Option<SourceChange>, Rejection> {
    if diff.account != AccountId::DEFAULT {
        return Ok(None);
    }

    let is_changed = has_written(&diff.of(&tables::PROVIDER)?)
        || has_written(&diff.of(&tables::PROVIDER_OPTIONS)?)
        || has_written(&diff.of(&tables::DIRECTORY)?)
        || has_written(&diff.of(&tables::PASSWORD_SOURCE)?)
        || adds_directory_token(diff)?
        || links_another_user(diff, caller)?;
    Ok(is_changed.then(|| SourceChange { is_first: !has_source(&diff.before(), diff.account) }))
}

pub(crate) fn record_author(context: &mut Context<'_>, change: SourceChange) -> Result<(), Rejection> {
    let stored = find(context)?;
    let earlier = if change.is_first { AuthorSet::default() } else { AuthorSet::UNKNOWN };
    let mut authors = stored.clone().unwrap_or(earlier);
    authors.merge(&non_operators::of_caller(context)?);

    if stored.as_ref() == Some(&authors) {
        return Ok(());
    }
    tables::SOURCE_AUTHORS.put(context.rows, context.account, &[], &authors)
}

fn find(context: &Context<'_>) -> Result<Option<AuthorSet>, Rejection> {
    Ok(tables::SOURCE_AUTHORS.get(context.rows, context.account, &[])?.map(|row| row.value))
}

fn has_written<V>(changes: &[Change<V>]) -> bool {
    changes.iter().any(|change| !change.is_removed())
}

fn adds_directory_token(diff: &Diff<'_>) -> Result<bool, Rejection> {
    let is_of_directory = |id: &[u8; 16]| {
        let owner = Principal::Service(ServiceId::new(uuid::Uuid::from_bytes(*id)));
        directory::is_one(diff.after, diff.account, &owner)
    };

    let keys = diff.of(&tables::API_KEY)?;
    Ok(keys.iter().any(|change| change.is_added() && change.key.first_chunk().is_some_and(is_of_directory)))
}

fn links_another_user(diff: &Diff<'_>, caller: &Caller) -> Result<bool, Rejection> {
    let Caller::SignedIn { principal, .. } = *caller else { return Ok(false) };
    let is_own =
        |key: &[u8]| matches!(principal, Principal::User(user) if key.starts_with(user.uuid().as_bytes()));

    Ok(diff.of(&tables::IDENTITY)?.iter().any(|change| change.is_added() && !is_own(&change.key)))
}

fn has_source(rows: &dyn Read, account: AccountId) -> bool {
    tables::PROVIDER.count(rows, account, &[], 1) > 0
        || tables::DIRECTORY.count(rows, account, &[], 1) > 0
        || tables::PASSWORD_SOURCE.has(rows, account, &[])
}
