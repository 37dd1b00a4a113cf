//! Access tokens for this API from the account's OAuth endpoints: by client credentials with a secret or a platform's
//! token, or by the device flow (RFC 8628).

use std::time::Duration;

use bytes::Bytes;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::header::{CONTENT_TYPE, HeaderValue};
use reqwest::{Method, StatusCode};
use serde::Deserialize;
use tokio::time::{Instant, sleep, timeout_at};
use zeroize::Zeroizing;

use super::sign_in::seconds;
use super::{Account, ClientAssertion, Tokens};
use crate::Error;
use crate::call::{success, unstamped};
use crate::failover::Repeat;
use crate::path::Target;
use crate::secret::Secret;
use crate::transport::{Outgoing, Raw};

/// An access token that an application has received, for [`Account::with_token`].
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct ApplicationToken {
    /// The token.
    pub access_token: Secret<String>,
    /// Its lifetime.
    #[serde(deserialize_with = "seconds")]
    pub expires_in: Duration,
    /// For [`DeviceFlow::refresh`]. Client credentials get none.
    pub refresh_token: Option<Secret<String>>,
}

impl From<Tokens> for ApplicationToken {
    fn from(tokens: Tokens) -> Self {
        Self {
            access_token: tokens.access_token,
            expires_in: tokens.expires_in,
            refresh_token: tokens.refresh_token,
        }
    }
}

/// Signs users in through a public client that has the device grant and `api_access.user`.
///
/// All its calls fail over: the cluster gives the same tokens again if a response was lost.
#[derive(Clone, Debug)]
pub struct DeviceFlow {
    account: Account,
    client_id: String,
}

/// A sign-in that waits for its user.
#[derive(Clone, Debug, Deserialize)]
pub struct DeviceAuthorization {
    /// The code that the user enters.
    pub user_code: String,
    /// The page on which the user enters it.
    pub verification_uri: String,
    device_code: Secret<String>,
    #[serde(deserialize_with = "seconds")]
    expires_in: Duration,
    #[serde(deserialize_with = "seconds")]
    interval: Duration,
}

impl DeviceFlow {
    /// Requests a code to show to the user.
    ///
    /// # Errors
    /// [`Error::Refused`] with OAuth's code, such as `invalid_client`.
    pub async fn start(&self) -> Result<DeviceAuthorization, Error> {
        unstamped(self.post("device-authorization", &[("scope", "conclave offline_access")]).await?)
    }

    /// Polls until the user has approved the sign-in, also through an outage of the cluster.
    ///
    /// # Errors
    /// [`Error::Refused`] with `access_denied` or `expired_token`.
    pub async fn finish(&self, started: &DeviceAuthorization) -> Result<ApplicationToken, Error> {
        let form = [("grant_type", DEVICE_GRANT), ("device_code", started.device_code.expose().as_str())];
        let (mut interval, end) = (started.interval, Instant::now() + started.expires_in);
        loop {
            sleep(interval).await;
            match self.post("token", &form).await.and_then(unstamped) {
                Err(error) if error.code() == Some("authorization_pending") => {}
                Err(error) if error.code() == Some("slow_down") => interval += SLOW_DOWN,
                Err(error) if error.is_retryable() && Instant::now() < end => {}
                result => return result,
            }
        }
    }

    /// Exchanges a refresh token for new tokens. Each works once, so store the next one.
    ///
    /// # Errors
    /// [`Error::Refused`] with `invalid_grant` if the session has ended.
    pub async fn refresh(&self, refresh_token: &Secret<String>) -> Result<ApplicationToken, Error> {
        let form = [("grant_type", "refresh_token"), ("refresh_token", refresh_token.expose().as_str())];
        unstamped(self.post("token", &form).await?)
    }

    /// Revokes a token. A refresh token takes its whole session with it.
    ///
    /// # Errors
    /// If the cluster cannot be asked. A token that is no longer valid is not an error.
    pub async fn revoke(&self, token: &Secret<String>) -> Result<(), Error> {
        success(self.post("revoke", &[("token", token.expose().as_str())]).await?).map(drop)
    }

    async fn post(&self, endpoint: &'static str, fields: &[(&str, &str)]) -> Result<Raw, Error> {
        self.account.post_form(endpoint, &self.client_id, fields, self.account.repeat_freely()).await
    }
}

impl Account {
    /// Gets a token for an application that has a service account and `api_access.service`.
    ///
    /// # Errors
    /// [`Error::Refused`] with OAuth's code, such as `invalid_client`.
    pub async fn sign_in_as_application(
        &self,
        client_id: &str,
        client_secret: &Secret<String>,
    ) -> Result<ApplicationToken, Error> {
        let secret = client_secret.expose().as_str();
        let form = [("grant_type", "client_credentials"), ("scope", "conclave"), ("client_secret", secret)];
        unstamped(self.post_form("token", client_id, &form, self.repeat_freely()).await?)
    }

    /// As [`Account::sign_in_as_application`], with a platform's token that a federated credential accepts.
    ///
    /// An attempt whose outcome is unknown may have used up a single-use token. So the next attempt reads `assertion`
    /// again.
    ///
    /// # Errors
    /// [`Error::Invalid`] if `assertion` has no token; [`Error::Refused`] with `invalid_client` if no credential accepts it;
    /// [`Error::NotNow`] also if the cluster cannot get the issuer's keys.
    pub async fn sign_in_with_assertion(
        &self,
        client_id: &str,
        assertion: &ClientAssertion,
    ) -> Result<ApplicationToken, Error> {
        let until = Instant::now() + self.client.deadline();
        let mut token = read_in_time(assertion, until).await?;
        let mut pause = FIRST_PAUSE;
        let mut earlier = None::<Error>;
        let mut may_be_spent = false;
        loop {
            let error = match self.exchange_assertion(client_id, &token, until).await {
                Err(error) if error.is_retryable() => error,
                Err(error) if may_be_spent => return Err(mention_spent_token(error)),
                result => return result,
            };
            // An attempt that the deadline cuts short must not hide why the earlier one has failed.
            if Instant::now() >= until {
                return Err(earlier.unwrap_or(error));
            }
            if !error.is_outcome_unknown() || Instant::now() + pause >= until {
                return Err(error);
            }

            sleep(pause).await;
            pause = LONGEST_PAUSE.min(pause * 2);
            earlier = Some(error);

            // A pipe can be read only once. Both tokens are our own, so the time of the comparison reveals nothing.
            let fresh =
                read_in_time(assertion, until).await.ok().filter(|fresh| fresh.expose() != token.expose());
            may_be_spent = fresh.is_none();
            token = fresh.unwrap_or(token);
        }
    }

    async fn exchange_assertion(
        &self,
        client_id: &str,
        token: &Secret<String>,
        until: Instant,
    ) -> Result<ApplicationToken, Error> {
        let form = [
            ("grant_type", "client_credentials"),
            ("scope", "conclave"),
            ("client_assertion_type", JWT_BEARER),
            ("client_assertion", token.expose().as_str()),
        ];
        let retries = Retries { repeat: Repeat::OnlyIfNotDone, until };
        unstamped(self.post_form("token", client_id, &form, retries).await?)
    }

    /// The device flow of this client.
    #[must_use]
    pub fn device_flow(&self, client_id: impl Into<String>) -> DeviceFlow {
        DeviceFlow { account: self.stranger(), client_id: client_id.into() }
    }

    fn repeat_freely(&self) -> Retries {
        Retries { repeat: Repeat::Safe, until: Instant::now() + self.client.deadline() }
    }

    async fn post_form(
        &self,
        endpoint: &'static str,
        client_id: &str,
        fields: &[(&str, &str)],
        retries: Retries,
    ) -> Result<Raw, Error> {
        let mut form =
            Zeroizing::new(format!("client_id={}", utf8_percent_encode(client_id, NON_ALPHANUMERIC)));
        for &(name, value) in fields {
            form.extend(["&", name, "="].into_iter().chain(utf8_percent_encode(value, NON_ALPHANUMERIC)));
        }
        let form = Bytes::from_owner(Zeroizing::new(form.as_bytes().to_vec()));
        let response = self.send_form(&self.id, endpoint, form.clone(), retries).await?;
        // A slug redirects to the account ID. Only the ID is used, so a secret goes to no other host.
        if response.status == StatusCode::TEMPORARY_REDIRECT
            && let Some(id) = response.header("location").and_then(|url| url.rsplit('/').nth(1))
        {
            return self.send_form(id, endpoint, form, retries).await;
        }
        Ok(response)
    }

    async fn send_form(
        &self,
        account: &str,
        endpoint: &'static str,
        form: Bytes,
        retries: Retries,
    ) -> Result<Raw, Error> {
        let target = Target::new("/oidc").name(account).word(endpoint).finish();
        let mut request =
            Outgoing::new(Method::POST, target.map_err(|wrong| Error::Invalid(wrong.to_owned()))?);
        request.headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/x-www-form-urlencoded"));
        request.body = Some(form);
        self.client.ask(request, retries.repeat, retries.until).await
    }
}

#[derive(Clone, Copy)]
struct Retries {
    repeat: Repeat,
    until: Instant,
}

async fn read_in_time(assertion: &ClientAssertion, until: Instant) -> Result<Secret<String>, Error> {
    let late = |_| Error::Invalid("the client assertion was not read in time".to_owned());
    Ok(timeout_at(until, assertion.read()).await.map_err(late)??)
}

fn mention_spent_token(mut error: Error) -> Error {
    if let Error::Refused(refusal) = &mut error
        && refusal.code == "invalid_client"
    {
        refusal
            .detail
            .push_str(" An earlier attempt failed, and may have used up the token if it is single-use.");
    }
    error
}

const JWT_BEARER: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);
const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";
/// RFC 8628, section 3.5.
const SLOW_DOWN: Duration = Duration::from_secs(5);
