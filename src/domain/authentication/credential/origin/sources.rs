//! Who, apart from operators, may control an identity provider, a directory or the password source of `default`. They are among
//! the [authors](super::non_operators) of every credential that is set through such a source.
//!
//! # Why all sources share one list, which never shrinks
//! Whoever controls one can sign in as any administrator, and change the others in that name.
//!
//! # Why each client has its own list
//! Whoever has added a credential or a redirect target may get the tokens of its users, but not those of other clients.

use super::{AuthorSet, non_operators};
use crate::authority::Caller;
use crate::federation::{Provider, provider};
use crate::guard::{Change, Diff};
use crate::openid::api_access;
use crate::openid::client::ClientId;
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

    // No session of an organization's provider administers anything. Options change only together with their provider.
    let providers = diff.of(&tables::PROVIDER)?;
    let is_of_organization =
        |change: &Change<Provider>| change.after.as_ref().is_some_and(|one| one.id.organization().is_some());
    let has_only_those = !providers.is_empty() && providers.iter().all(is_of_organization);

    let is_changed = (!has_only_those
        && (has_written(&providers) || has_written(&diff.of(&tables::PROVIDER_OPTIONS)?)))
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

/// Call this if the caller has added a credential or a redirect target. The client may get API access later.
pub(crate) fn record_client_author(context: &mut Context<'_>, id: &ClientId) -> Result<(), Rejection> {
    let by = non_operators::of_caller(context)?;
    if by.is_empty() {
        return Ok(());
    }

    let mut authors = read_client_authors(context, id)?;
    authors.merge(&by);
    tables::SOURCE_AUTHORS.put(context.rows, context.account, id.as_str().as_bytes(), &authors)
}

/// Those who may have the caller's token, if an application acts for a user.
pub(super) fn read_token_holders(context: &Context<'_>) -> Result<AuthorSet, Rejection> {
    if let Some(session) = context.caller.session()
        && let Some(mark) = api_access::mark_of(context.rows, context.account, session)?
        && mark.is_of_user()
    {
        return read_client_authors(context, &mark.client);
    }
    Ok(AuthorSet::default())
}

/// An import that outlives its session has only the shared list, so the holders of its token join that.
pub(crate) fn record_import(context: &mut Context<'_>) -> Result<(), Rejection> {
    if !non_operators::are_recorded(context) || read_token_holders(context)?.is_empty() {
        return Ok(());
    }

    let is_first = !has_source(context.rows, context.account);
    record_author(context, SourceChange { is_first })
}

fn read_client_authors(context: &Context<'_>, id: &ClientId) -> Result<AuthorSet, Rejection> {
    let stored = tables::SOURCE_AUTHORS.get(context.rows, context.account, id.as_str().as_bytes())?;
    Ok(stored.map_or_default(|row| row.value))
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
    !provider::list_revisions(rows, account).is_empty()
        || tables::DIRECTORY.count(rows, account, &[], 1) > 0
        || tables::PASSWORD_SOURCE.has(rows, account, &[])
}
