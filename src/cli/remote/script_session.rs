//! Gets access tokens with the credentials of the environment. Nothing is stored.

use std::time::Duration;

use conclave_client::Error;
use conclave_client::native::{Account, ApplicationToken};
use tokio::time::Instant;

use super::describe;
use super::environment::Credentials;
use crate::secret::Secret;
use crate::terminal::printable;
use crate::{BadInput, Failure};

pub(super) struct ScriptSession {
    credentials: Credentials,
    held: Option<HeldToken>,
}

struct HeldToken {
    token: Secret<String>,
    replace_at: Instant,
    expires_at: Instant,
}

/// After a failed sign-in, while the current token is still valid.
const RETRY_PAUSE: Duration = Duration::from_secs(30);

impl ScriptSession {
    pub(super) const fn new(credentials: Credentials) -> Self {
        Self { credentials, held: None }
    }

    pub(super) const fn variable(&self) -> &'static str {
        self.credentials.variable()
    }

    /// Returns whether there was a token that a new sign-in can replace.
    pub(super) fn discard_token(&mut self) -> bool {
        self.held.take().is_some()
    }

    /// Signs in if there is no token yet, or half of its lifetime has passed. `name` is the account as the user has named it.
    pub(super) async fn token(&mut self, account: &Account, name: &str) -> Result<Secret<String>, Failure> {
        let asked_at = Instant::now();
        if let Some(held) = self.held.as_ref().filter(|held| asked_at < held.replace_at) {
            return Ok(held.token.clone());
        }

        let signed_in = match &self.credentials {
            Credentials::Token(token) => return Ok(token.clone()),
            Credentials::ApiKey(key) => {
                account.sign_in_with_key(None, key.clone()).await.map(|new| ApplicationToken::from(new.value))
            }
            Credentials::Application(client) => {
                account.sign_in_as_application(&client.id, &client.secret).await
            }
            Credentials::Workload { client_id, assertion } => {
                account.sign_in_with_assertion(client_id, assertion).await
            }
        };

        match signed_in {
            Ok(new) => {
                self.held = Some(HeldToken {
                    token: new.access_token.clone(),
                    replace_at: asked_at + new.expires_in / 2,
                    expires_at: asked_at + new.expires_in,
                });
                Ok(new.access_token)
            }
            Err(error) => self.keep_valid_token().ok_or_else(|| self.describe_failure(account, name, &error)),
        }
    }

    /// A platform's token may be single-use, or expire before the access token does.
    fn keep_valid_token(&mut self) -> Option<Secret<String>> {
        let now = Instant::now();
        let held = self.held.as_mut().filter(|held| now < held.expires_at)?;
        held.replace_at = held.expires_at.min(now + RETRY_PAUSE);
        Some(held.token.clone())
    }

    fn describe_failure(&self, account: &Account, name: &str, error: &Error) -> Failure {
        let cause = describe(account, error);
        let text = format!("cannot sign in to the account {name} with {}: {cause}", self.variable());
        let Credentials::Workload { client_id, .. } = &self.credentials else { return text.into() };

        let test =
            printable(&format!("`conclave app federated-credentials test {client_id} --token-file FILE`"));
        if matches!(error, Error::Invalid(_)) {
            BadInput(text).into()
        } else if error.code() == Some("invalid_client") {
            format!("{text}\nAn administrator can see which rule fails with {test}.").into()
        } else if is_issuer_unavailable(error) {
            format!(
                "{text}\nThe cluster is up, but cannot get the keys of the token's issuer: {test} shows why."
            )
            .into()
        } else {
            text.into()
        }
    }
}

/// OAuth has one code for every temporary failure, so only the description tells.
fn is_issuer_unavailable(error: &Error) -> bool {
    error.refusal().is_some_and(|refusal| refusal.status == 503 && refusal.detail.contains("issuer"))
}
