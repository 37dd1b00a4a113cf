//! Secrets of clients. A client can have several valid secrets, so that one can be replaced without an
//! interruption.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::client::{ClientId, ClientType, existing};
use super::profile;
use crate::credential::clients::{self, Cause};
use crate::rows::{self, tables};
use crate::{AccountId, Context, Label, Lifetime, Read, Rejection, Reply, SecretHash, Timestamp};

/// The id of one secret of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ClientSecretId(pub uuid::Uuid);

/// A secret of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientSecret {
    pub id: ClientSecretId,
    pub hash: SecretHash,
    pub created_at: Timestamp,
    /// The purpose of the secret.
    #[serde(deserialize_with = "rows::added")]
    pub label: Option<Label>,
    /// The expiry; `None` if the secret does not expire.
    #[serde(deserialize_with = "rows::added")]
    pub expires_at: Option<Timestamp>,
}

/// A new secret, by its hash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewClientSecret {
    pub id: ClientSecretId,
    pub hash: SecretHash,
}

/// The purpose and lifetime of a new secret. Without a lifetime it is valid until it is revoked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecretTerms {
    pub label: Option<Label>,
    pub lifetime: Option<Lifetime>,
}

/// The most secrets of a client.
const MAX_SECRETS: usize = 10;

impl ClientSecret {
    /// Whether the secret is valid at `now`.
    pub fn is_good(&self, now: Timestamp) -> bool {
        self.expires_at.is_none_or(|end| now < end)
    }
}

/// The secrets of a client, including expired ones.
pub fn list(rows: &dyn Read, account: AccountId, id: &ClientId) -> Result<Vec<ClientSecret>, Rejection> {
    let found = tables::CLIENT_SECRET.scan(rows, account, &prefix(id), None, usize::MAX)?;
    Ok(found.into_iter().map(|(_, row)| row.value).collect())
}

pub(super) fn add(
    context: &mut Context<'_>,
    id: &ClientId,
    secret: &NewClientSecret,
    terms: &SecretTerms,
) -> Result<Reply, Rejection> {
    if existing(context, id)?.client_type == ClientType::Public {
        return Err(Rejection::invalid("secret", "a public client has no secret"));
    }
    let (good, over): (Vec<_>, Vec<_>) =
        list(context.rows, context.account, id)?.into_iter().partition(|one| one.is_good(context.at));
    if good.len() >= MAX_SECRETS {
        return Err(Rejection::LimitReached {
            what: "secrets of a client".to_owned(),
            limit: MAX_SECRETS as u64,
        });
    }
    for old in over {
        forget(context, id, old.id);
    }
    put(context, id, secret, terms)?;
    Ok(Reply::Done)
}

pub(super) fn put(
    context: &mut Context<'_>,
    id: &ClientId,
    new: &NewClientSecret,
    terms: &SecretTerms,
) -> Result<(), Rejection> {
    profile::check_credential(context, id, "client_secret")?;

    let secret = ClientSecret {
        id: new.id,
        hash: new.hash,
        created_at: context.at,
        label: terms.label.clone(),
        expires_at: terms.lifetime.map(|lifetime| context.at.plus(lifetime)),
    };
    tables::CLIENT_SECRET.put(context.rows, context.account, &key(id, new.id), &secret)
}

pub(super) fn revoke(
    context: &mut Context<'_>,
    id: &ClientId,
    secret: ClientSecretId,
) -> Result<Reply, Rejection> {
    existing(context, id)?;
    let was_there = tables::CLIENT_SECRET.has(context.rows, context.account, &key(id, secret));
    clients::revoke(context, id, Cause::SecretRevoked, Some(secret.0))?;
    Ok(Reply::Changed(was_there))
}

pub(crate) fn forget(context: &mut Context<'_>, id: &ClientId, secret: ClientSecretId) {
    tables::CLIENT_SECRET.delete(context.rows, context.account, &key(id, secret));
}

/// Client ids contain no NUL.
fn prefix(id: &ClientId) -> Vec<u8> {
    [id.as_str().as_bytes(), &[0]].concat()
}

fn key(id: &ClientId, secret: ClientSecretId) -> Vec<u8> {
    [prefix(id).as_slice(), secret.0.as_bytes()].concat()
}

impl fmt::Display for ClientSecretId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
