//! A session that renews its access token automatically.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::future::BoxFuture;
use tokio::time::{Instant, timeout_at};
use uuid::Uuid;

use super::call::new_key;
use super::flight::Flight;
use super::native::{Account, ApplicationToken, ClientAssertion, Tokens};
use super::{Client, Error};
use crate::secret::Secret;

/// A signed-in user or service account. Clones share the session.
///
/// The access token is renewed when a fifth of its lifetime remains, with the refresh token or, for a service account,
/// with its API key or its platform's token. Meanwhile calls use the current token. Only if that has expired do calls wait, all for the same
/// renewal. So a short time without a leader does not affect callers whose token is still valid.
///
/// A renewal runs to its end, even if the caller that needed it has gone away. If its outcome is unknown, it is
/// repeated with the same idempotency key. So a refresh token that is valid only once is not lost with an answer, and
/// is never reused as if it were stolen.
///
/// After the session has ended, by [`Session::sign_out`], by its expiry or by another user, its calls are refused with
/// 401.
#[derive(Clone)]
pub struct Session(Arc<Inner>);

struct Inner {
    client: Client,
    account: String,
    id: Uuid,
    renewal: Flight<Arc<Held>>,
    ask: Ask,
    state: Mutex<State>,
}

/// Requests the next tokens with an idempotency key: by a call to the cluster, or by a replacement in tests.
type Ask = Box<dyn Fn(With, String) -> BoxFuture<'static, Result<ApplicationToken, Error>> + Send + Sync>;

struct State {
    held: Arc<Held>,
    with: With,
    /// The idempotency key of the next renewal, the same for all its attempts.
    key: String,
    /// After a failed renewal, the earliest time for the next one.
    not_before: Option<Instant>,
}

/// The current access token.
struct Held {
    access: Secret<String>,
    renew_at: Instant,
    expires_at: Instant,
}

/// The credentials for the next token.
#[derive(Clone)]
enum With {
    Nothing,
    RefreshToken(Secret<String>),
    ApiKey(Secret<String>),
    Assertion { client_id: String, assertion: ClientAssertion },
}

impl With {
    async fn ask(self, account: Account, key: String) -> Result<ApplicationToken, Error> {
        let call = match self {
            Self::Nothing => return Err(Error::Invalid("the session cannot be refreshed".to_owned())),
            Self::RefreshToken(token) => account.tokens().refresh(token),
            Self::ApiKey(api_key) => account.sign_in_with_key(None, api_key),
            Self::Assertion { client_id, assertion } => {
                return account.sign_in_with_assertion(&client_id, &assertion).await;
            }
        };
        Ok(call.idempotency_key(key).await?.value.into())
    }
}

/// Pause after a failed renewal, while the current token is still valid.
const PUT_OFF: Duration = Duration::from_secs(2);

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session")
            .field("account", &self.0.account)
            .field("id", &self.0.id)
            .finish_non_exhaustive()
    }
}

impl Session {
    /// The session of a sign-in, renewed with its refresh token. Without a refresh token, it ends with its access
    /// token.
    #[must_use]
    pub fn new(client: &Client, mut tokens: Tokens) -> Self {
        let with = tokens.refresh_token.take().map_or(With::Nothing, With::RefreshToken);
        Self::renewed_with(client, tokens, with)
    }

    /// Signs a service account in, and signs it in again with its key when the token expires.
    ///
    /// # Errors
    /// The errors of the sign-in.
    pub async fn with_api_key(
        client: &Client,
        account: impl Into<String>,
        api_key: impl Into<Secret<String>>,
    ) -> Result<Self, Error> {
        let key = api_key.into();
        let tokens = client.account(account).sign_in_with_key(None, key.clone()).await?;
        Ok(Self::renewed_with(client, tokens.value, With::ApiKey(key)))
    }

    /// Signs a workload in with its platform's token, and again with the current one when the access token expires or is
    /// revoked. The application needs a federated credential, a service account and `api_access.service`.
    ///
    /// # Errors
    /// As [`Account::sign_in_with_assertion`].
    pub async fn with_client_assertion(
        client: &Client,
        account: impl Into<String>,
        client_id: impl Into<String>,
        assertion: ClientAssertion,
    ) -> Result<Self, Error> {
        let account = client.account(account);
        let client_id = client_id.into();

        let asked_at = Instant::now();
        let token = account.sign_in_with_assertion(&client_id, &assertion).await?;
        let held = Held::new(asked_at, token.expires_in, token.access_token);

        let with = With::Assertion { client_id, assertion };
        Ok(Self::start(&account, Uuid::nil(), held, with, ask_cluster(account.clone())))
    }

    /// The account, with this session as credentials.
    #[must_use]
    pub fn account(&self) -> Account {
        self.0.client.account(&*self.0.account).with_session(self)
    }

    /// The id of the session. A service account that signs in repeatedly keeps the first id. Nil for
    /// [`Session::with_client_assertion`], because OAuth does not name the session.
    #[must_use]
    pub fn id(&self) -> Uuid {
        self.0.id
    }

    /// Ends the session: no node accepts any of its tokens afterwards.
    ///
    /// # Errors
    /// When the session could not be ended. A session that has already ended is not an error.
    pub async fn sign_out(&self) -> Result<(), Error> {
        match self.account().sessions().end_own().await {
            Ok(_) => Ok(()),
            // The session ended earlier, or by an attempt of ours whose answer was lost.
            Err(Error::Refused(refusal)) if refusal.status == 401 => Ok(()),
            Err(other) => Err(other),
        }
    }

    /// Returns the access token, renewed if necessary, by `until`.
    pub(super) async fn token(&self, until: Instant) -> Result<Secret<String>, Error> {
        let now = Instant::now();
        let held = {
            let state = self.0.lock();
            let is_put_off = state.not_before.is_some_and(|at| now < at) && now < state.held.expires_at;
            if now < state.held.renew_at || is_put_off || matches!(state.with, With::Nothing) {
                return Ok(state.held.access.clone());
            }
            Arc::clone(&state.held)
        };
        let inner = Arc::clone(&self.0);
        let renewal = self.0.renewal.join(async move { inner.renew().await });
        if now < held.expires_at {
            return Ok(held.access.clone());
        }
        let late = |_| Error::Transport {
            reason: "the access token was not refreshed in time".to_owned(),
            outcome_unknown: false,
        };
        Ok(timeout_at(until, renewal).await.map_err(late)??.access.clone())
    }

    /// Returns another token after the cluster has refused this one. The token may have expired by the cluster's clock
    /// but not by ours, which stops while a machine sleeps. Or the session was ended, and an API key can open the next
    /// one. `None` if there is no other token.
    pub(super) async fn token_after(
        &self,
        refused: &Secret<String>,
        until: Instant,
    ) -> Option<Secret<String>> {
        {
            let mut state = self.0.lock();
            if matches!(state.with, With::Nothing) {
                return None;
            }
            // Both tokens are our own, so a comparison in variable time reveals nothing. If they differ, another call
            // has already renewed the token.
            if state.held.access.expose() == refused.expose() {
                let now = Instant::now();
                let access = refused.clone();
                state.held = Arc::new(Held { access, renew_at: now, expires_at: now });
            }
        }
        self.token(until).await.ok()
    }

    fn renewed_with(client: &Client, tokens: Tokens, with: With) -> Self {
        let ask = ask_cluster(client.account(&*tokens.account));
        Self::renewed_by(client, tokens, with, ask)
    }

    fn renewed_by(client: &Client, tokens: Tokens, with: With, ask: Ask) -> Self {
        let held = Held::new(tokens.received_at, tokens.expires_in, tokens.access_token);
        Self::start(&client.account(tokens.account), tokens.session, held, with, ask)
    }

    fn start(account: &Account, id: Uuid, held: Held, with: With, ask: Ask) -> Self {
        let state = State { held: Arc::new(held), with, key: new_key(), not_before: None };
        Self(Arc::new(Inner {
            client: account.client().clone(),
            account: account.id().to_owned(),
            id,
            renewal: Flight::default(),
            ask,
            state: Mutex::new(state),
        }))
    }
}

fn ask_cluster(account: Account) -> Ask {
    Box::new(move |with: With, key| -> BoxFuture<'static, _> { Box::pin(with.ask(account.clone(), key)) })
}

impl Inner {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn renew(&self) -> Result<Arc<Held>, Error> {
        let (with, key) = {
            let state = self.lock();
            // The previous renewal ended just before this call joined it.
            if Instant::now() < state.held.renew_at {
                return Ok(Arc::clone(&state.held));
            }
            (state.with.clone(), state.key.clone())
        };
        let asked_at = Instant::now();
        let answer = (self.ask)(with, key).await;
        let mut state = self.lock();
        match answer {
            Ok(mut tokens) => {
                if let Some(next) = tokens.refresh_token.take() {
                    state.with = With::RefreshToken(next);
                }
                state.held = Arc::new(Held::new(asked_at, tokens.expires_in, tokens.access_token));
                state.key = new_key();
                state.not_before = None;
                Ok(Arc::clone(&state.held))
            }
            Err(error) => {
                tracing::warn!(account = self.account, %error, "an access token was not refreshed");
                state.not_before = Some(Instant::now() + PUT_OFF);
                // A refused request would be refused again with the same idempotency key.
                if !error.is_retryable() {
                    state.key = new_key();
                }
                Err(error)
            }
        }
    }
}

impl Held {
    fn new(at: Instant, life: Duration, access: Secret<String>) -> Self {
        Self { access, renew_at: at + life * 4 / 5, expires_at: at + life }
    }
}

#[cfg(test)]
#[path = "session_tests.rs"]
mod tests;
