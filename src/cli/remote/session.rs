//! The session of a context: stores, refreshes and revokes its tokens.

use std::time::Duration;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use conclave_client::Error;
use conclave_client::native::{self, Account, ApplicationToken};
use serde::{Deserialize, Serialize, Serializer};
use uuid::Uuid;

use super::contexts::{Context, Contexts, Lock};
use super::describe;
use crate::Failure;
use crate::auth::mint::Mint;
use crate::clock::{Clock, SystemClock};
use crate::domain::openid::cli_client;
use crate::secret::Secret;
use crate::terminal::note;

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct StoredSession {
    /// The username or email address.
    pub(crate) user: String,
    pub(super) user_id: Uuid,
    pub(crate) method: Method,
    #[serde(flatten)]
    pub(super) tokens: Tokens,
}

/// How the user has signed in. The tokens of each method have their own endpoints.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Method {
    Browser,
    Password,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Tokens {
    #[serde(serialize_with = "exposed")]
    pub(super) access_token: Secret<String>,
    #[serde(serialize_with = "exposed_if_any", skip_serializing_if = "Option::is_none")]
    refresh_token: Option<Secret<String>>,
    /// In seconds since 1970, by the clock of this machine.
    refresh_at: u64,
    /// The idempotency key of a refresh whose response was not stored yet.
    #[serde(skip_serializing_if = "Option::is_none")]
    refresh_key: Option<String>,
}

impl Tokens {
    fn new(access_token: Secret<String>, refresh_token: Option<Secret<String>>, lifetime: Duration) -> Self {
        // Early, so that the token of `whoami --token` still has time left.
        Self {
            access_token,
            refresh_token,
            refresh_at: now() + lifetime.as_secs() * 2 / 3,
            refresh_key: None,
        }
    }

    fn is_same(&self, other: &Self) -> bool {
        let (own, other) = (self.access_token.expose(), other.access_token.expose());
        verify_slices_are_equal(own.as_bytes(), other.as_bytes()).is_ok()
    }

    pub(super) fn is_due(&self) -> bool {
        self.refresh_token.is_some() && self.refresh_at <= now()
    }
}

impl From<ApplicationToken> for Tokens {
    fn from(new: ApplicationToken) -> Self {
        Self::new(new.access_token, new.refresh_token, new.expires_in)
    }
}

impl From<native::Tokens> for Tokens {
    fn from(new: native::Tokens) -> Self {
        Self::new(new.access_token, new.refresh_token, new.expires_in)
    }
}

/// Replaces the tokens of `context`, unless another command has done so meanwhile.
pub(super) async fn refresh(name: &str, context: &mut Context, account: &Account) -> Result<(), Failure> {
    let (mut contexts, lock) = Contexts::lock().await?;
    // The name may belong to another cluster or user by now, whose tokens this command must not use.
    let is_same = |stored: &&Context| {
        stored.account_id == context.account_id && stored.cluster.includes(&context.cluster)
    };
    let stored = contexts.all.get(name).filter(is_same).and_then(|stored| stored.session.clone());
    let both = stored.zip(context.session.as_mut()).filter(|(stored, own)| stored.user_id == own.user_id);
    let (mut stored, own) = both.ok_or_else(|| ended(name))?;
    if !stored.tokens.is_same(&own.tokens) && !stored.tokens.is_due() {
        *own = stored;
        return Ok(());
    }
    let token = stored.tokens.refresh_token.clone().ok_or_else(|| ended(name))?;
    // If this command is interrupted, the next one repeats the request with the same key, which is no reuse of the token.
    // The key is random, so an earlier copy of the file does not have it. A full disk also shows before the token is used.
    let key = stored.tokens.refresh_key.get_or_insert(Mint::random().uuid()?.to_string()).clone();
    save(&mut contexts, &lock, name, &stored)?;
    let refreshed = match stored.method {
        Method::Browser => account.device_flow(cli_client::ID).refresh(&token).await.map(Tokens::from),
        Method::Password => {
            account.tokens().refresh(token).idempotency_key(key).await.map(|new| new.value.into())
        }
    };
    stored.tokens = refreshed
        .map_err(|error| if has_ended(&error) { ended(name) } else { describe(account, &error).into() })?;
    *own = stored;
    save(&mut contexts, &lock, name, own)
}

/// Stores a context, and revokes the session that it replaces.
pub(crate) async fn store(name: &str, context: &Context, becomes_current: bool) -> Result<(), Failure> {
    let (mut contexts, lock) = Contexts::lock().await?;
    let replaced = contexts.all.insert(name.to_owned(), context.clone());
    if becomes_current {
        contexts.current = Some(name.to_owned());
    }
    contexts.save(&lock)?;
    drop(lock);
    if let Some(replaced) = replaced
        && let Err(error) = revoke(&replaced).await
    {
        note(&format!("! The previous session of this context was not revoked: {error}"));
    }
    Ok(())
}

/// Revokes the session of a context, if it has one.
pub(crate) async fn revoke(context: &Context) -> Result<(), Failure> {
    let Some(StoredSession { method, tokens, .. }) = &context.session else { return Ok(()) };
    let account = context.cluster.client()?.account(&context.account_id);
    let token = tokens.refresh_token.as_ref().unwrap_or(&tokens.access_token);
    let revoked = match method {
        Method::Browser => account.device_flow(cli_client::ID).revoke(token).await,
        Method::Password => account.tokens().revoke(token.clone()).await.map(drop),
    };
    revoked.or_else(|error| if has_ended(&error) { Ok(()) } else { Err(describe(&account, &error).into()) })
}

pub(super) fn ended(name: &str) -> Failure {
    format!("the session has ended: run `conclave login --context {name}`").into()
}

fn save(contexts: &mut Contexts, lock: &Lock, name: &str, session: &StoredSession) -> Result<(), Failure> {
    if let Some(context) = contexts.all.get_mut(name) {
        context.session = Some(session.clone());
    }
    contexts.save(lock)
}

fn has_ended(error: &Error) -> bool {
    matches!(
        error.code(),
        Some("bad_refresh_token" | "invalid_grant" | "invalid_client" | "unauthorized_client")
    )
}

fn now() -> u64 {
    SystemClock.now().0 / 1_000
}

fn exposed<S: Serializer>(secret: &Secret<String>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(secret.expose())
}

#[expect(clippy::ref_option, reason = "serde passes a reference")]
fn exposed_if_any<S: Serializer>(secret: &Option<Secret<String>>, serializer: S) -> Result<S::Ok, S::Error> {
    secret.as_ref().map(Secret::expose).serialize(serializer)
}
