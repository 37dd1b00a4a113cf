//! Decides whose a mapped `sub` is. A value stays with its first holder, so nobody becomes another user by getting their name,
//! address or attribute.
//!
//! Current logins are unique, so a login gets its row only when it is released. The rows outlive the user, and are keyed by a hash.
//! They are erased once no client maps `sub`.

use std::collections::{BTreeMap, BTreeSet};

use sha2::{Digest, Sha256};
use uuid::Uuid;

use crate::authority::Caller;
use crate::openid::client::ClientId;
use crate::openid::mapping::Source;
use crate::openid::{email, legacy_id};
use crate::rows::tables;
use crate::saml::imported as name_ids;
use crate::user::User;
use crate::user::attributes::Attributes;
use crate::{AccountId, Context, Read, Rejection, UserId, directory, user};

/// What the client has as `sub` instead of the ID.
pub fn source_of(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
) -> Result<Option<Source>, Rejection> {
    Ok(tables::CLIENT_SUBJECT.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// Whether the user's value of `source` identifies nobody else.
pub fn is_own(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
    source: &Source,
    text: &str,
) -> Result<bool, Rejection> {
    let is_owner = match tables::SUBJECT_OWNER.get(rows, account, &key(text))? {
        Some(row) => row.value == Some(user),
        None => is_login(source),
    };
    Ok(is_owner
        && !legacy_id::is_id(rows, account, text)
        && !name_ids::is_of_other(rows, account, text, user)?
        && !is_login_of_other(rows, account, text, Some(user))?)
}

/// Whether the text is or was the mapped `sub` of anybody but `user`.
pub(crate) fn is_of_other(
    rows: &dyn Read,
    account: AccountId,
    text: &str,
    user: Option<UserId>,
) -> Result<bool, Rejection> {
    if let Some(row) = tables::SUBJECT_OWNER.get(rows, account, &key(text))? {
        return Ok(row.value.is_none() || row.value != user);
    }
    Ok(list_sources(rows, account)?.iter().any(is_login) && is_login_of_other(rows, account, text, user)?)
}

pub(crate) fn list_sources(rows: &dyn Read, account: AccountId) -> Result<Vec<Source>, Rejection> {
    let found = tables::CLIENT_SUBJECT.scan(rows, account, &[], None, usize::MAX)?;
    Ok(found.into_iter().map(|(_, row)| row.value).collect())
}

pub(in crate::protocols::openid) fn set_source(
    context: &mut Context<'_>,
    client: &ClientId,
    source: Option<&Source>,
) -> Result<(), Rejection> {
    let account = context.account;
    if source_of(context.rows, account, client)?.as_ref() == source {
        return Ok(());
    }

    let before = list_sources(context.rows, account)?;
    tables::CLIENT_SUBJECT.set(context.rows, account, client.as_str().as_bytes(), source)?;
    if source.is_none() && before.len() == 1 {
        for (hash, _) in tables::SUBJECT_OWNER.scan(context.rows, account, &[], None, usize::MAX)? {
            tables::SUBJECT_OWNER.forget(context.rows, account, &hash);
        }
    }
    source
        .filter(|source| !is_login(source) && !before.contains(source))
        .map_or(Ok(()), |source| reserve_existing(context, source))
}

/// Reserves a name or address that the user gives up.
pub(crate) fn reserve_login(context: &mut Context<'_>, user: UserId, login: &str) -> Result<(), Rejection> {
    if list_sources(context.rows, context.account)?.iter().any(is_login) {
        reserve(context, login, Some(user))?;
    }
    Ok(())
}

/// The key under which a restore must reserve a login that it releases, if any.
pub(crate) fn find_missing_key(
    rows: &dyn Read,
    account: AccountId,
    login: &[u8],
) -> Result<Option<Vec<u8>>, Rejection> {
    let hash = key(&String::from_utf8_lossy(login));
    let is_missing =
        list_sources(rows, account)?.iter().any(is_login) && !tables::SUBJECT_OWNER.has(rows, account, &hash);
    Ok(is_missing.then_some(hash))
}

/// A username that a new user has chosen is nobody's `sub`. The application may know it from a user whom Conclave never had.
pub(crate) fn exclude_chosen_name(context: &mut Context<'_>, user: &User) -> Result<(), Rejection> {
    let account = context.account;
    let Some(name) = &user.name else { return Ok(()) };
    if *context.caller != Caller::Anonymous {
        return assign_name(context, user);
    }

    if list_sources(context.rows, account)?.contains(&Source::Login)
        && directory::of_user(context.rows, account, user.id)?.is_none()
    {
        exclude(context, name.as_str())?;
    }
    Ok(())
}

/// Makes the present usernames nobody's, except those of `imported` users and of those whom a directory manages.
pub(crate) fn exclude_local_names(
    context: &mut Context<'_>,
    imported: &BTreeSet<UserId>,
) -> Result<(), Rejection> {
    let account = context.account;
    for (name, row) in tables::USER_NAME.scan(context.rows, account, &[], None, usize::MAX)? {
        if imported.contains(&row.value) || directory::of_user(context.rows, account, row.value)?.is_some() {
            continue;
        }

        // The user's own address may be their `sub` already.
        let name = String::from_utf8_lossy(&name);
        let user = user::existing(context.rows, account, row.value)?;
        let is_address = user.email.as_ref().is_some_and(|address| address.folded() == name);
        if !is_address || email::is_claimed(context.rows, account, &user)? {
            exclude(context, &name)?;
        }
    }
    Ok(())
}

/// A new user from an import or an administrator gets a name that was nobody's.
pub(crate) fn assign_name(context: &mut Context<'_>, user: &User) -> Result<(), Rejection> {
    let account = context.account;
    let Some(name) = &user.name else { return Ok(()) };
    let hash = key(name.as_str());
    if tables::SUBJECT_OWNER.get(context.rows, account, &hash)?.is_some_and(|row| row.value.is_none())
        && list_sources(context.rows, account)?.contains(&Source::Login)
    {
        tables::SUBJECT_OWNER.put(context.rows, account, &hash, &Some(user.id))?;
    }
    Ok(())
}

/// Keeps an earlier holder, or [`assign_name`] would give their name away.
fn exclude(context: &mut Context<'_>, name: &str) -> Result<(), Rejection> {
    let hash = key(name);
    if tables::SUBJECT_OWNER.has(context.rows, context.account, &hash) {
        return Ok(());
    }
    tables::SUBJECT_OWNER.put(context.rows, context.account, &hash, &None)
}

pub(crate) fn reserve_attributes(
    context: &mut Context<'_>,
    user: UserId,
    attributes: &Attributes,
) -> Result<(), Rejection> {
    for source in list_sources(context.rows, context.account)? {
        if let Some(text) = find_value(attributes, &source) {
            reserve(context, &text, Some(user))?;
        }
    }
    Ok(())
}

/// A value that several users have already belongs to none of them.
fn reserve_existing(context: &mut Context<'_>, source: &Source) -> Result<(), Rejection> {
    let mut owners: BTreeMap<String, Option<UserId>> = BTreeMap::new();
    for (id, row) in tables::USER_ATTRIBUTES.scan(context.rows, context.account, &[], None, usize::MAX)? {
        let Some(text) = find_value(&row.value, source) else { continue };
        let user = Uuid::from_slice(&id).map(UserId::new).map_err(|_| Rejection::Damaged)?;
        owners.entry(text.to_lowercase()).and_modify(|owner| *owner = None).or_insert(Some(user));
    }
    owners.into_iter().try_for_each(|(text, owner)| reserve(context, &text, owner))
}

fn reserve(context: &mut Context<'_>, text: &str, owner: Option<UserId>) -> Result<(), Rejection> {
    let hash = key(text);
    if tables::SUBJECT_OWNER.has(context.rows, context.account, &hash)
        || is_login_of_other(context.rows, context.account, text, owner)?
    {
        return Ok(());
    }
    tables::SUBJECT_OWNER.put(context.rows, context.account, &hash, &owner)
}

/// An address that somebody has merely typed does not count: anybody could change another user's `sub` with it.
fn is_login_of_other(
    rows: &dyn Read,
    account: AccountId,
    text: &str,
    user: Option<UserId>,
) -> Result<bool, Rejection> {
    let Some(id) = user::find_as_written(rows, account, text)?.filter(|id| Some(*id) != user) else {
        return Ok(false);
    };
    let other = user::existing(rows, account, id)?;
    let is_name = other.name.as_ref().is_some_and(|name| name.folded() == text.to_lowercase());
    Ok(is_name || other.is_root || !email::is_claimed(rows, account, &other)?)
}

const fn is_login(source: &Source) -> bool {
    matches!(source, Source::Login | Source::Email)
}

/// Of JSON's escapes, only that of the backslash is read. A text with another one is never a `sub`.
fn find_value(attributes: &Attributes, source: &Source) -> Option<String> {
    let Source::Attribute(wanted) = source else { return None };
    let (_, json) = attributes.members().into_iter().find(|(name, _)| *name == wanted.as_str())?;
    Some(json.trim_matches('"').replace("\\\\", "\\"))
}

/// Many applications ignore case and spaces at the ends, and take all spellings of a UUID for the same.
fn key(text: &str) -> Vec<u8> {
    Sha256::digest(legacy_id::key(&text.trim().to_lowercase())).to_vec()
}
