//! The persistent `NameID`s that users had in Keycloak, which keeps them in attributes.
//!
//! # Why a sign-in does not read the attribute
//! Whoever writes attributes could then become anybody in the application. So only an import copies them here, and a value
//! belongs to its first user for good, like a legacy ID.

use super::application;
use crate::openid::client::ClientId;
use crate::openid::imported::was_imported;
use crate::openid::mapping::Source;
use crate::openid::{keycloak, legacy_id};
use crate::rows::tables;
use crate::user::attributes::Attributes;
use crate::{AccountId, Context, Principal, Read, Rejection, UserId, level};

/// An entity ID follows, or `*` for all applications.
pub const PREFIX: &str = "saml.persistent.name.id.for.";

/// The value of the attribute that the client's `keycloak.subject_from` names, as it was imported. With `login`, that for its
/// entity ID: an administrator may change the format after the import.
pub(super) fn find(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    user: UserId,
) -> Result<Option<String>, Rejection> {
    let entity = match keycloak::extras_of(rows, account, client)?.subject {
        Some(Source::Attribute(key)) => key.as_str().strip_prefix(PREFIX).map(str::to_owned),
        Some(Source::Login) if was_imported(rows, account, client) => {
            application::of(rows, account, client)?.and_then(|saml| saml.entity_id)
        }
        Some(_) | None => None,
    };
    let Some(entity) = entity else { return Ok(None) };

    let own = read(rows, account, &value_key(user, &entity))?;
    if own.is_some() { Ok(own) } else { read(rows, account, &value_key(user, "*")) }
}

/// An imported application with `subject_from: login` gets a login only if it could be the user's `sub`.
pub(super) fn may_send_login(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    user: UserId,
    login: &str,
) -> Result<bool, Rejection> {
    let is_mapped = keycloak::subject::source_of(rows, account, client)? == Some(Source::Login)
        && was_imported(rows, account, client);
    Ok(!is_mapped || keycloak::subject::is_own(rows, account, user, &Source::Login, login)?)
}

/// Otherwise attributes with [`PREFIX`] are ordinary data, such as those that an earlier release has imported.
pub fn is_in_use(rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
    let is_name_id =
        |source: &Source| matches!(source, Source::Attribute(key) if key.as_str().starts_with(PREFIX));
    Ok(tables::IMPORTED_NAME_ID.count(rows, account, &[], 1) > 0
        || keycloak::subject::list_sources(rows, account)?.iter().any(is_name_id))
}

/// The user's recorded values, each after the name of its attribute.
pub fn list(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<(String, String)>, Rejection> {
    let start = value_key(user, "");
    let mut values = Vec::new();
    for (key, row) in tables::IMPORTED_NAME_ID.scan(rows, account, &start, None, usize::MAX)? {
        let entity = String::from_utf8_lossy(key.get(start.len()..).unwrap_or_default());
        values.push((format!("{PREFIX}{entity}"), row.value));
    }
    Ok(values)
}

pub(crate) fn is_taken(rows: &dyn Read, account: AccountId, text: &str) -> bool {
    tables::IMPORTED_NAME_ID.has(rows, account, &owner_key(text))
}

pub(crate) fn is_of_other(
    rows: &dyn Read,
    account: AccountId,
    text: &str,
    user: UserId,
) -> Result<bool, Rejection> {
    Ok(read(rows, account, &owner_key(text))?.is_some_and(|owner| owner != Principal::User(user).id()))
}

/// Whether the row under this key reserves a value.
pub(crate) fn is_owner_key(key: &[u8]) -> bool {
    key.starts_with(b"v")
}

pub(crate) fn may_be_in(attributes: &Attributes) -> bool {
    attributes.as_str().contains(PREFIX)
}

/// Returns false if a value is left out, because it is invalid or identifies somebody else.
pub(crate) fn keep(
    context: &mut Context<'_>,
    user: UserId,
    attributes: &Attributes,
) -> Result<bool, Rejection> {
    if context.level < level::IMPORTED_NAME_IDS || !may_be_in(attributes) {
        return Ok(true);
    }

    let mut has_all = true;
    for (key, json) in attributes.members() {
        if let Some(entity) = key.strip_prefix(PREFIX) {
            has_all &= keep_value(context, user, entity, json)?;
        }
    }
    Ok(has_all)
}

fn keep_value(context: &mut Context<'_>, user: UserId, entity: &str, json: &str) -> Result<bool, Rejection> {
    let text = json.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or_default();
    if !legacy_id::is_valid(text) || text.contains('\\') || !legacy_id::is_valid(entity) {
        return Ok(false);
    }

    let account = context.account;
    let key = value_key(user, entity);
    if read(context.rows, account, &key)?.as_deref() == Some(text) {
        return Ok(true);
    }

    let id = Principal::User(user).id();
    let is_own = text == id
        || legacy_id::user_of(context.rows, account, text)? == Some(user)
        || read(context.rows, account, &owner_key(text))?.as_ref() == Some(&id);
    if !is_own && legacy_id::is_taken(context.rows, account, text) {
        return Ok(false);
    }

    if !is_own {
        tables::IMPORTED_NAME_ID.put(context.rows, account, &owner_key(text), &id)?;
    }
    tables::IMPORTED_NAME_ID.put(context.rows, account, &key, &text.to_owned())?;
    Ok(true)
}

fn read(rows: &dyn Read, account: AccountId, key: &[u8]) -> Result<Option<String>, Rejection> {
    Ok(tables::IMPORTED_NAME_ID.get(rows, account, key)?.map(|row| row.value))
}

fn value_key(user: UserId, entity: &str) -> Vec<u8> {
    [b"u".as_slice(), user.uuid().as_bytes().as_slice(), entity.as_bytes()].concat()
}

/// Many applications ignore the letter case.
fn owner_key(text: &str) -> Vec<u8> {
    format!("v{}", text.to_ascii_lowercase()).into_bytes()
}
