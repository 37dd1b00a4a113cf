//! The ID that a user had at a previous provider. Clients with `subject: "legacy_id"` get it as `sub`.
//!
//! # Why it is not an attribute
//! It decides who is who in an application. So only an import writes it, it never changes, and it never equals another `sub` of
//! the account. Its rows outlive the user: a logout token may still need it, and nobody else may inherit it.

use uuid::Uuid;

use super::client::ClientId;
use super::keycloak;
use super::resource::{self, ResourceOwner};
use crate::rows::tables;
use crate::{AccountId, Context, Label, Principal, Read, Rejection, UserId};

/// The limit of `sub` (OpenID Connect Core, section 2).
const MAX_BYTES: usize = 255;

/// Whether a text can be a `sub`, and travel in a header.
pub fn is_valid(text: &str) -> bool {
    (1..=MAX_BYTES).contains(&text.len())
        && text.trim() == text
        && text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

pub fn of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<String>, Rejection> {
    Ok(tables::LEGACY_ID.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// The user who has or had this legacy ID.
pub fn user_of(rows: &dyn Read, account: AccountId, text: &str) -> Result<Option<UserId>, Rejection> {
    Ok(tables::LEGACY_ID_USER.get(rows, account, &key(text))?.map(|row| row.value))
}

/// Whether the text is or was the ID, legacy ID or imported `NameID` of a user or service account, or is the ID of a client.
pub fn is_taken(rows: &dyn Read, account: AccountId, text: &str) -> bool {
    is_id(rows, account, text) || crate::saml::imported::is_taken(rows, account, text)
}

/// The same without `NameID`s.
pub(super) fn is_id(rows: &dyn Read, account: AccountId, text: &str) -> bool {
    let is_principal = |id: Uuid| {
        tables::USER.has(rows, account, id.as_bytes())
            || tables::SERVICE.has(rows, account, id.as_bytes())
            || tables::DELETED_SERVICE.has(rows, account, id.as_bytes())
    };
    tables::LEGACY_ID_USER.has(rows, account, &key(text))
        || Uuid::try_parse(text).is_ok_and(is_principal)
        || tables::OPENID_CLIENT.has(rows, account, text.as_bytes())
}

/// Gives a user a legacy ID. Rejects, before any write, one that is invalid or taken, and a second one.
pub(crate) fn set(context: &mut Context<'_>, user: UserId, text: &str) -> Result<(), Rejection> {
    if !is_valid(text) {
        return Err(Rejection::invalid("legacy_id", "a legacy ID has 1 to 255 printable ASCII characters"));
    }
    match of(context.rows, context.account, user)? {
        Some(known) if known == text => return Ok(()),
        None if !is_taken(context.rows, context.account, text) => {}
        Some(_) | None => return Err(Rejection::IdTaken),
    }
    tables::LEGACY_ID.put(context.rows, context.account, user.uuid().as_bytes(), &text.to_owned())?;
    tables::LEGACY_ID_USER.put(context.rows, context.account, &key(text), &user)
}

/// Whether the client has `subject: "legacy_id"`.
pub fn is_subject(rows: &dyn Read, account: AccountId, client: &ClientId) -> bool {
    tables::CLIENT_LEGACY_SUBJECT.has(rows, account, client.as_str().as_bytes())
}

/// The ID by which a client knows a principal.
pub fn subject(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    principal: &Principal,
) -> Result<String, Rejection> {
    let legacy = match principal {
        Principal::User(user) if is_subject(rows, account, client) => of(rows, account, *user)?,
        Principal::User(_) | Principal::Service(_) | Principal::Subject(_) => None,
    };
    Ok(legacy.unwrap_or_else(|| principal.id()))
}

/// The same for an access token. The clients that represent its resources decide, if there are any, so that an API knows a user by
/// one ID whichever client calls it.
pub fn subject_at(
    rows: &dyn Read,
    account: AccountId,
    (client, resources): (&ClientId, &[Label]),
    principal: &Principal,
) -> Result<String, Rejection> {
    let mut owners = Vec::new();
    for one in resources {
        owners.extend(resource::owner_of(rows, account, one.as_str())?);
    }
    let apis = || owners.iter().flat_map(ResourceOwner::clients);
    let deciding = apis().find(|api| is_subject(rows, account, api)).or_else(|| apis().next());
    subject(rows, account, deciding.unwrap_or(client), principal)
}

/// Rejects the ID of a new client that is a user's `sub`: the tokens of a client that acts for itself have its ID there.
pub(super) fn check_client(context: &Context<'_>, id: &ClientId) -> Result<(), Rejection> {
    if tables::LEGACY_ID_USER.has(context.rows, context.account, &key(id.as_str())) {
        return Err(Rejection::invalid("id", "a client ID must not be the legacy ID of a user"));
    }
    if keycloak::subject::is_of_other(context.rows, context.account, id.as_str(), None)? {
        return Err(Rejection::invalid("id", "a client ID must not be the `sub` of a user"));
    }
    Ok(())
}

/// Applications that parse a UUID take all its spellings for the same.
pub(super) fn key(text: &str) -> Vec<u8> {
    Uuid::try_parse(text).map_or_else(|_| text.to_owned(), |id| id.to_string()).into_bytes()
}
