//! The secrets of a client: the field `client_secret`, and private keys that are in `jwks` by mistake.

use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::app::Failure;
use crate::app::openid::clients::check_chosen;
use crate::auth::{jwks, token};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::secret::{self, ClientSecretId, NewClientSecret};
use crate::domain::{Action, Rejection, SecretHash};
use crate::native::config::guesses::ListedSecret;
use crate::native::config::kind::{Scope, new_id};
use crate::secret::Secret;

#[derive(Deserialize, ToSchema)]
#[serde(untagged, expecting = "expected a string, or a list of two")]
pub(super) enum ClientSecrets {
    #[schema(value_type = String)]
    One(Secret<String>),
    #[schema(value_type = Vec<String>)]
    Several(Vec<Secret<String>>),
}

impl ClientSecrets {
    pub(super) fn hashes(self) -> Result<Vec<SecretHash>, Rejection> {
        let secrets = match self {
            Self::One(secret) => vec![secret],
            Self::Several(secrets) if (1..=2).contains(&secrets.len()) => secrets,
            Self::Several(_) => {
                return Err(Rejection::invalid("client_secret", "a list must have one or two secrets"));
            }
        };
        secrets.iter().try_for_each(|secret| check_chosen(secret.expose()))?;
        let mut hashes: Vec<_> = secrets.iter().map(|secret| token::hash(secret.expose())).collect();
        hashes.dedup();
        Ok(hashes)
    }
}

/// The IDs of the valid secrets, if there are any.
pub(super) fn read(scope: Scope<'_>, client: &ClientId) -> Result<Option<Vec<u8>>, Rejection> {
    let valid =
        secret::list(scope.rows, scope.account, client)?.into_iter().filter(|one| one.is_good(scope.now));
    Ok(Some(valid.flat_map(|one| one.id.0.into_bytes()).collect::<Vec<_>>()).filter(|ids| !ids.is_empty()))
}

/// The commands after which exactly these secrets are valid. `None` keeps the stored ones.
pub(super) fn replace(
    scope: Scope<'_>,
    client: &ClientId,
    hashes: Option<Vec<SecretHash>>,
) -> Result<Vec<OpenIdCommand>, Failure> {
    let Some(hashes) = hashes else { return Ok(Vec::new()) };
    let mut stored = secret::list(scope.rows, scope.account, client)?;
    stored.retain(|one| one.is_good(scope.now));
    let revoked = stored.iter().filter(|one| !hashes.iter().any(|hash| token::is_same(&one.hash, hash)));
    let mut commands: Vec<_> =
        revoked.map(|one| OpenIdCommand::RevokeSecret { client: client.clone(), secret: one.id }).collect();
    for hash in hashes.into_iter().filter(|hash| !stored.iter().any(|one| token::is_same(&one.hash, hash))) {
        commands.push(OpenIdCommand::AddSecret { client: client.clone(), secret: new_secret(hash)? });
    }
    Ok(commands)
}

/// Compares the listed values with the valid secrets; `None` if there is nothing to compare.
pub(super) fn compare<'c>(
    scope: Scope<'_>,
    client: ClientId,
    listed: &'c Value,
) -> Result<Option<ListedSecret<'c>>, Failure> {
    let values = listed.as_array().map_or(std::slice::from_ref(listed), Vec::as_slice);
    let mut values: Vec<&str> = values.iter().filter_map(Value::as_str).collect();
    let mut stored = secret::list(scope.rows, scope.account, &client)?;
    stored.retain(|one| one.is_good(scope.now));
    if values.is_empty() || stored.is_empty() {
        return Ok(None);
    }

    values.retain(|value| !stored.iter().any(|one| token::is_same(&one.hash, &token::hash(value))));
    let write = Action::OpenId(OpenIdCommand::AddSecret { client, secret: new_secret(token::hash(""))? });
    Ok(Some(ListedSecret { field: "client_secret", wrong: values, write }))
}

/// A plan masks secrets, so it cannot show which step of a rotation this is.
pub(super) fn warning(replacement: &[OpenIdCommand]) -> Option<String> {
    match replacement.iter().filter(|command| matches!(command, OpenIdCommand::RevokeSecret { .. })).count() {
        0 => None,
        1 => Some("1 secret will be revoked".to_owned()),
        count => Some(format!("{count} secrets will be revoked")),
    }
}

/// The API drops private members silently. In a file they stay, for all who can read it.
pub(super) fn private_key_warning(listed: &Value) -> Option<String> {
    let warning = "only the public keys in `jwks` are stored: remove the rest, and replace a private key that was listed";
    jwks::keep_public(listed).filter(|public| public != listed).map(|_| warning.to_owned())
}

pub(super) fn new_secret(hash: SecretHash) -> Result<NewClientSecret, Failure> {
    Ok(NewClientSecret { id: ClientSecretId(new_id()?), hash })
}
