//! Applications that register themselves (RFC 7591).
//!
//! # Why nothing is stored
//! Anyone may register a client. A row for each would let unauthenticated clients fill the disk, and removing old rows would
//! lock out applications that come back after a year. So the id of such a client is its sealed registration, and its secret is
//! derived from the id. All of them become invalid when the key of the registrations is replaced; one of them when an
//! administrator creates a disabled client with its short id, which the audit log shows.

use aws_lc_rs::{digest, hmac};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::clients::KnownClient;
use super::jose;
use crate::app::{App, Failure, Request};
use crate::auth::mint::MintKey;
use crate::auth::sealed_value::{self, Purpose};
use crate::auth::token::{CLIENT_SECRET_PREFIX, is_same_secret};
use crate::domain::openid::client::{self, Client, ClientId, ClientKeys, ClientType, GrantType, REGISTERED};
use crate::domain::openid::prefix::Prefixes;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::settings;
use crate::domain::{AccountId, Label, Rejection, Timestamp, level};
use crate::leader::Gate;
use crate::secret::Secret;

/// The data that an application registers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registration {
    pub name: Label,
    pub redirect_uris: Vec<RedirectUri>,
    pub grants: Vec<GrantType>,
    pub is_public: bool,
    #[serde(deserialize_with = "sealed_value::appended", skip_serializing_if = "Option::is_none")]
    pub details: Option<RegistrationDetails>,
}

/// What the IDs of earlier releases lack.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegistrationDetails {
    /// With keys, the client has no secret.
    pub keys: ClientKeys,
    /// Whether it has registered `client_secret_post`. Both ways to send a secret work.
    pub posts_secret: bool,
    pub initiate_login_uri: Option<String>,
}

/// A client that has just registered itself.
pub struct Registered {
    pub id: String,
    pub secret: Option<Secret<String>>,
    /// The `registration_access_token`, which only reads the registration.
    pub access_token: Secret<String>,
    /// The date of the registration.
    pub at: Timestamp,
}

/// The maximum length of an id, which is part of URLs and tokens.
const MAX_ID_BYTES: usize = 1_500;

impl App {
    /// Registers an application, if the account accepts registrations. The rows must be linearizable.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] if it does not; [`Rejection::Invalid`] if the data does not fit into an id.
    pub async fn register_client(
        &self,
        view: &View,
        account: AccountId,
        registration: &Registration,
        request: &Request,
    ) -> Result<Registered, Failure> {
        self.admit(Gate::Service, None, request).await?;
        if !settings::of(view, account)?.takes_registrations {
            return Err(Rejection::Forbidden(
                "an account that allows dynamic client registration".to_owned(),
            )
            .into());
        }

        let has_keys = registration.details.as_ref().is_some_and(|details| details.keys != ClientKeys::None);
        // Nodes of an earlier release would not see the keys, and reject the client.
        if has_keys && level::of(view)? < level::REGISTERED_KEYS {
            let rule = "`private_key_jwt` requires that all nodes are upgraded";
            return Err(Rejection::invalid("token_endpoint_auth_method", rule).into());
        }

        let keys = self.openid_keys(view, account)?;
        let (_, key) = keys.registration().last().ok_or(Failure::NotReady)?;
        let sealed = sealed_value::seal(key, Purpose::Registration, account.as_str(), registration)?;
        let id = format!("{REGISTERED}{sealed}");
        if id.len() > MAX_ID_BYTES {
            return Err(Rejection::invalid(
                "redirect_uris",
                "the client metadata is too large: use fewer or shorter redirect URIs, or `jwks_uri` instead of `jwks`",
            )
            .into());
        }
        let secret = (!registration.is_public && !has_keys).then(|| secret_of(key, &id));
        let access_token = access_token_of(key, &id);
        Ok(Registered { id, secret, access_token, at: self.ahead(view).date(self.now(view)) })
    }

    /// The registration of an enabled client, for the holder of its `registration_access_token`.
    pub fn read_registration(
        &self,
        view: &View,
        account: AccountId,
        name: &str,
        token: &str,
    ) -> Result<Option<Registration>, Failure> {
        let (Some(sealed), Some(_)) =
            (name.strip_prefix(REGISTERED), self.registered_client(view, account, name)?)
        else {
            return Ok(None);
        };

        let keys = self.openid_keys(view, account)?;
        let is_right =
            |key: &MintKey| is_same_secret(access_token_of(key, name).expose().as_bytes(), token.as_bytes());
        let found = keys.registration().iter().find(|(_, key)| is_right(key));
        Ok(found.and_then(|(_, key)| {
            sealed_value::open(key, Purpose::Registration, account.as_str(), sealed).ok()
        }))
    }

    /// The short id and the registration that is sealed in this id.
    pub(super) fn open_registration(
        &self,
        view: &View,
        account: AccountId,
        name: &str,
    ) -> Result<Option<(ClientId, Registration)>, Failure> {
        let Some(sealed) = name.strip_prefix(REGISTERED).filter(|_| name.len() <= MAX_ID_BYTES) else {
            return Ok(None);
        };
        let keys = self.openid_keys(view, account)?;
        let opened = keys.registration().iter().find_map(|(kid, key)| {
            let opened = sealed_value::open(key, Purpose::Registration, account.as_str(), sealed);
            opened.ok().map(|registration: Registration| (kid, registration))
        });
        let Some((kid, registration)) = opened else { return Ok(None) };
        let digest = digest::digest(&digest::SHA256, name.as_bytes());
        Ok(ClientId::of_registration(kid, &URL_SAFE_NO_PAD.encode(digest)).map(|id| (id, registration)))
    }

    /// The client whose sealed registration is this id.
    pub(super) fn registered_client(
        &self,
        view: &View,
        account: AccountId,
        name: &str,
    ) -> Result<Option<KnownClient>, Failure> {
        let Some((id, registration)) = self.open_registration(view, account, name)? else {
            return Ok(None);
        };
        match client::enabled(view, account, &id) {
            Ok(_) => {}
            Err(Rejection::BadCredentials) => return Ok(None),
            Err(other) => return Err(other.into()),
        }
        let Registration { name: label, redirect_uris, grants, is_public, details } = registration;
        let row = Client {
            grants,
            keys: details.unwrap_or_default().keys,
            ..self_made(id, label, redirect_uris, is_public)
        };
        Ok(Some(KnownClient {
            name: name.to_owned(),
            row,
            prefixes: Prefixes::default(),
            secret: None,
            assertion: None,
            workload: None,
            allows_any_loopback_port: false,
            is_at_realm: false,
        }))
    }

    pub(super) fn is_registration_secret(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        secret: &Secret<String>,
    ) -> Result<bool, Failure> {
        if !client.name.starts_with(REGISTERED) || client.row.keys != ClientKeys::None {
            return Ok(false);
        }
        let keys = self.openid_keys(view, account)?;
        // Compares digests, so that the duration reveals nothing.
        let shown = digest::digest(&digest::SHA256, secret.expose().as_bytes());
        Ok(keys.registration().iter().any(|(_, key)| {
            let known = secret_of(key, &client.name);
            digest::digest(&digest::SHA256, known.expose().as_bytes()).as_ref() == shown.as_ref()
        }))
    }
}

/// A client that was created without an administrator: it always asks for consent, and has no special settings.
pub(super) fn self_made(
    id: ClientId,
    name: Label,
    redirect_uris: Vec<RedirectUri>,
    is_public: bool,
) -> Client {
    let client_type = if is_public { ClientType::Public } else { ClientType::Confidential };
    Client { redirect_uris, asks_consent: true, ..Client::new(id, name, client_type, Timestamp(0)) }
}

/// The public signing keys of a JWKS, without certificates and other members that would not fit into an ID. `None` if it has none.
pub fn compact_keys(jwks: &Value) -> Option<ClientKeys> {
    let mut keys = jose::list_keys(&jwks.to_string());
    keys.retain(|key| key.get("use").is_none_or(|purpose| purpose == "sig"));
    for members in keys.iter_mut().filter_map(Value::as_object_mut) {
        members.retain(|name, _| ["kty", "kid", "alg", "n", "e", "crv", "x", "y"].contains(&name.as_str()));
    }

    keys.retain(|key| jose::parse_key(key).is_some());
    (!keys.is_empty()).then(|| ClientKeys::Inline(json!({"keys": keys}).to_string()))
}

fn secret_of(key: &MintKey, id: &str) -> Secret<String> {
    Secret::new(format!("{CLIENT_SECRET_PREFIX}{}", derive(key, b"conclave client secret 1 ", id)))
}

fn access_token_of(key: &MintKey, id: &str) -> Secret<String> {
    Secret::new(derive(key, b"conclave registration access token 1 ", id))
}

fn derive(key: &MintKey, purpose: &[u8], id: &str) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, key.expose());
    let mut context = hmac::Context::with_key(&key);
    context.update(purpose);
    context.update(id.as_bytes());
    URL_SAFE_NO_PAD.encode(context.sign())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Existing applications have these bytes in their ids: a change of the type needs a new version in [`sealed_value`].
    #[test]
    fn registrations_stay_readable() {
        let registration = Registration {
            name: Label::parse("App").unwrap(),
            redirect_uris: vec![RedirectUri::parse("https://a.example/cb").unwrap()],
            grants: vec![GrantType::AuthorizationCode, GrantType::DeviceCode],
            is_public: true,
            details: None,
        };
        let bytes = postcard::to_vec(&registration).unwrap();
        assert_eq!(bytes, b"\x03App\x01\x14https://a.example/cb\x02\x00\x02\x01");
        assert_eq!(postcard::from_bytes::<Registration>(&bytes).unwrap(), registration);
    }
}
