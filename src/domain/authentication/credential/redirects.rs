//! Who has added the redirect URIs and prefixes of a client, and may therefore receive the codes of its users.
//!
//! They are no [machine credentials](super::machine): they do not sign in as the client's service account, so only more
//! `api_access.user` reviews them.
//!
//! The device flow is not reviewed. It gives whoever enabled it no more than `conclave-cli` gives anybody: the user
//! must type the code and approve it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::machine::client_in;
use super::origin::{self, AuthorSet, sources};
use crate::guard::Diff;
use crate::openid::client::{self, ClientId};
use crate::openid::prefix;
use crate::openid::redirect::RedirectUri;
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, audit};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct RedirectTarget {
    pub(crate) uri: RedirectUri,
    pub(crate) is_prefix: bool,
}

/// A target without an entry is from an earlier release, and its author is unknown.
pub(crate) type RedirectAuthors = BTreeMap<RedirectTarget, AuthorSet>;

/// The targets of a client before and after a command.
pub(crate) struct RedirectChange {
    client: ClientId,
    before: BTreeSet<RedirectTarget>,
    after: BTreeSet<RedirectTarget>,
}

pub(crate) fn find_changes(diff: &Diff<'_>) -> Result<Vec<RedirectChange>, Rejection> {
    let mut keys: BTreeSet<_> =
        diff.of(&tables::CLIENT_PREFIXES)?.into_iter().map(|change| change.key).collect();
    for change in diff.of(&tables::OPENID_CLIENT)? {
        let before = change.before.map_or_default(|client| client.redirect_uris);
        let after = change.after.map_or_default(|client| client.redirect_uris);
        if before != after {
            keys.insert(change.key);
        }
    }

    let mut changes = Vec::new();
    for key in keys {
        let client = client_in(&key)?;
        let before = list_targets(&diff.before(), diff.account, &client)?;
        let after = list_targets(diff.after, diff.account, &client)?;
        changes.push(RedirectChange { client, before, after });
    }
    Ok(changes)
}

pub(crate) fn record_authors(
    context: &mut Context<'_>,
    changes: Vec<RedirectChange>,
) -> Result<(), Rejection> {
    if changes.is_empty() {
        return Ok(());
    }

    let caller = origin::of_caller(context)?;
    for RedirectChange { client, before, after } in changes {
        let mut authors = read_stored(context.rows, context.account, &client)?;
        authors.retain(|target, _| after.contains(target));
        for target in after.difference(&before) {
            authors.entry(target.clone()).or_default().merge(&caller);
        }
        store(context, &client, &authors)?;

        if !after.is_subset(&before) {
            sources::record_client_author(context, &client)?;
        }
    }
    Ok(())
}

/// Each target of the client, with its authors.
pub(super) fn read_authors(
    rows: &dyn Read,
    account: AccountId,
    id: &ClientId,
) -> Result<RedirectAuthors, Rejection> {
    let mut stored = read_stored(rows, account, id)?;
    let mut all = RedirectAuthors::new();
    for target in list_targets(rows, account, id)? {
        let authors = stored.remove(&target).unwrap_or(AuthorSet::UNKNOWN);
        all.insert(target, authors);
    }
    Ok(all)
}

/// Each target gets an audit record, from which an administrator can add it again.
pub(super) fn revoke(
    context: &mut Context<'_>,
    id: &ClientId,
    targets: &[RedirectTarget],
) -> Result<(), Rejection> {
    let mut authors = read_stored(context.rows, context.account, id)?;
    authors.retain(|target, _| !targets.contains(target));
    store(context, id, &authors)?;
    client::remove_redirects(context, id, targets)?;

    for target in targets {
        let kind = if target.is_prefix { "redirect_prefix" } else { "redirect_uri" };
        let detail = format!("{kind} {}", target.uri.as_str());
        audit::append_beside(context, "client.revoke-credentials", format!("client/{id}"), &detail)?;
    }
    Ok(())
}

pub(super) fn list_targets(
    rows: &dyn Read,
    account: AccountId,
    id: &ClientId,
) -> Result<BTreeSet<RedirectTarget>, Rejection> {
    let uris = client::find(rows, account, id)?.map_or_default(|row| row.value.redirect_uris);
    let prefixes = prefix::of(rows, account, id)?.redirect;

    let exact = uris.into_iter().map(|uri| RedirectTarget { uri, is_prefix: false });
    Ok(exact.chain(prefixes.into_iter().map(|uri| RedirectTarget { uri, is_prefix: true })).collect())
}

fn read_stored(rows: &dyn Read, account: AccountId, id: &ClientId) -> Result<RedirectAuthors, Rejection> {
    let stored = tables::REDIRECT_AUTHORS.get(rows, account, id.as_str().as_bytes())?;
    Ok(stored.map_or_default(|row| row.value))
}

fn store(context: &mut Context<'_>, id: &ClientId, authors: &RedirectAuthors) -> Result<(), Rejection> {
    let row = (!authors.is_empty()).then_some(authors);
    tables::REDIRECT_AUTHORS.set(context.rows, context.account, id.as_str().as_bytes(), row)
}
