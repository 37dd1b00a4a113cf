//! Gets OAuth access tokens for the SMTP server, with client credentials or a refresh token (RFC 6749, sections 4.4 and 6).
//!
//! Access tokens stay in the memory of the node that requested them. The client secret and the refresh token are sealed in
//! place of the password, so key rotation covers them.

use std::time::Duration;

use aws_lc_rs::constant_time::verify_slices_are_equal;
use serde::Deserialize;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::server::{Transport, given, text};
use crate::app::hosted::escaped;
use crate::app::outbound::{self, Fetched};
use crate::app::{App, Failure};
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::server::{self, OAuthClient, OAuthGrant};
use crate::domain::{Rejection, Sealed};
use crate::secret::Secret;

/// The OAuth settings, as an operator enters them. Stored secrets can be omitted if they go to the same servers as before.
#[derive(Clone, Debug, Default)]
pub struct NewOAuthClient {
    pub token_url: Option<String>,
    pub client_id: Option<String>,
    pub client_secret: Option<Secret<String>>,
    pub refresh_token: Option<Secret<String>>,
    pub scope: Option<String>,
    /// By default `refresh_token` if there is a new or a stored one, else `client_credentials`.
    pub grant_type: Option<String>,
}

/// The result of the last token request. The lock lets concurrent emails share one request.
#[derive(Default)]
pub(super) struct TokenCache(Mutex<Option<CachedToken>>);

struct CachedToken {
    oauth: OAuthClient,
    /// The encoded secrets that the rows had at the time of the request.
    stored: Secret<String>,
    /// The same, with the refresh token of the response. The provider may accept no other.
    latest: Secret<String>,
    result: Result<Secret<String>, String>,
    requested_at: Instant,
    lifetime: Duration,
}

#[derive(Default)]
struct Secrets {
    client_secret: Option<Secret<String>>,
    refresh_token: Option<Secret<String>>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct TokenResponse {
    access_token: Option<Secret<String>>,
    refresh_token: Option<Secret<String>>,
    /// Seconds, which some providers send as a string.
    expires_in: serde_json::Value,
    error: String,
    error_description: String,
}

/// How often a rotated refresh token is written, before the next email tries again.
const STORE_ATTEMPTS: usize = 3;
const MAX_SECRET_BYTES: usize = 8_192;
/// The least time between two token requests. It is below the first retry of an email.
const MIN_LIFETIME: Duration = Duration::from_secs(4);
/// A token is refreshed this long before it expires.
const MARGIN_S: u64 = 60;
/// The lifetime of a token without `expires_in`, and the longest that is used.
const DEFAULT_LIFETIME_S: u64 = 300;
const MAX_LIFETIME_S: u64 = 3_600;

impl NewOAuthClient {
    /// Whether OAuth is not used. A grant type alone does not count, because a form always sends one.
    pub(super) fn is_empty(&self) -> bool {
        let texts = [&self.token_url, &self.client_id, &self.scope].map(Option::as_ref);
        let secrets =
            [&self.client_secret, &self.refresh_token].map(|secret| secret.as_ref().map(Secret::expose));
        texts.into_iter().chain(secrets).flatten().all(|text| text.trim().is_empty())
    }
}

impl CachedToken {
    /// Whether it belongs to these settings. The rows can have the old refresh token, if a write failed or was overwritten.
    fn belongs_to(&self, oauth: &OAuthClient, stored: &Secret<String>) -> bool {
        let is_same_client =
            self.oauth.token_url == oauth.token_url && self.oauth.client_id == oauth.client_id;
        is_same_client && (is_same(&self.stored, stored) || is_same(&self.latest, stored))
    }
}

impl Secrets {
    /// One on each line.
    fn encode(&self) -> Secret<String> {
        let lines = [&self.client_secret, &self.refresh_token]
            .map(|secret| secret.as_ref().map_or("", |s| s.expose()));
        Secret::new(lines.join("\n"))
    }

    fn decode(encoded: &Secret<String>) -> Self {
        let (client_secret, refresh_token) = encoded.expose().split_once('\n').unwrap_or_default();
        let secret = |line: &str| (!line.is_empty()).then(|| Secret::new(line.to_owned()));
        Self { client_secret: secret(client_secret), refresh_token: secret(refresh_token) }
    }

    /// An error of the token endpoint, which may repeat what it got.
    fn redact(&self, text: String) -> String {
        [&self.client_secret, &self.refresh_token].into_iter().flatten().fold(text, |text, secret| {
            text.replace(secret.expose().as_str(), "...").replace(&escaped(secret.expose()), "...")
        })
    }
}

impl App {
    /// The client and its sealed secrets. `old` is the stored pair, if the SMTP server and the user are unchanged.
    pub(super) fn checked_oauth(
        &self,
        new: NewOAuthClient,
        old: Option<(OAuthClient, Sealed)>,
    ) -> Result<(OAuthClient, Sealed), Failure> {
        let required = |field, value| text(field, &given(value).ok_or_else(|| missing(field))?);
        let token_url = required("oauth_token_url", new.token_url)?;
        if !outbound::is_valid_url(token_url.as_str()) {
            let rule = "a token URL looks like https://login.example.com/oauth2/token";
            return Err(Rejection::invalid("oauth_token_url", rule).into());
        }
        let client_id = required("oauth_client_id", new.client_id)?;
        let scope = given(new.scope).map(|scope| text("oauth_scope", &scope)).transpose()?;
        let stored = match old.filter(|(old, _)| old.token_url == token_url && old.client_id == client_id) {
            Some((_, sealed)) => Secrets::decode(&self.open_credentials(&sealed)?),
            None => Secrets::default(),
        };
        let client_secret =
            secret("oauth_client_secret", new.client_secret.as_ref())?.or(stored.client_secret);
        let new_token = secret("oauth_refresh_token", new.refresh_token.as_ref())?;
        let (grant, refresh_token) = match (given(new.grant_type).as_deref(), new_token, stored.refresh_token)
        {
            (None | Some("refresh_token"), Some(token), _)
            | (None | Some("refresh_token"), None, Some(token)) => (OAuthGrant::RefreshToken, Some(token)),
            (Some("refresh_token"), None, None) => return Err(missing("oauth_refresh_token").into()),
            (None | Some("client_credentials"), None, _) => (OAuthGrant::ClientCredentials, None),
            (Some(_), ..) => {
                let rule = "it is refresh_token with a refresh token, and client_credentials without one";
                return Err(Rejection::invalid("oauth_grant_type", rule).into());
            }
        };
        if client_secret.is_none() && grant == OAuthGrant::ClientCredentials {
            return Err(missing("oauth_client_secret").into());
        }
        let sealed = self.seal_credentials(&Secrets { client_secret, refresh_token }.encode())?;
        Ok((OAuthClient { token_url, client_id, scope, grant }, sealed))
    }

    /// Gives the SMTP client a valid access token, if it needs one. Do not cancel this: a rotated refresh token would be lost.
    pub(super) async fn authorize_smtp(&self, transport: &Transport) -> Result<(), String> {
        let Some(oauth) = &transport.settings.oauth else { return Ok(()) };
        let mut cache = self.mails.token.0.lock().await;
        let (_, stored) = self.current_secrets(transport)?;
        let mut known = cache.take().filter(|cached| cached.belongs_to(oauth, &stored));
        if transport.client.take_token_rejection()
            && let Some(cached) = &mut known
        {
            cached.lifetime = MIN_LIFETIME;
        }
        let cached = match known {
            Some(cached) if cached.oauth == *oauth && cached.requested_at.elapsed() < cached.lifetime => {
                cached
            }
            Some(cached) => self.refresh_smtp_token(oauth, stored, &cached.latest).await,
            None => self.refresh_smtp_token(oauth, stored.clone(), &stored).await,
        };
        let cached = cache.insert(cached);
        self.store_rotated(transport, cached).await;
        transport.client.use_token(cached.result.clone()?);
        Ok(())
    }

    /// The secrets as they are now, sealed and open: the refresh token may have been rotated since the transport was created.
    fn current_secrets(&self, transport: &Transport) -> Result<(Sealed, Secret<String>), String> {
        let (rows, known) = (self.cluster.view(), &transport.settings);
        let server = server::find(&rows).map_err(|rejection| rejection.to_string())?;
        let oauth = server::find_oauth(&rows).map_err(|rejection| rejection.to_string())?;
        let server = server.filter(|server| server.url == known.server.url && oauth == known.oauth);
        let sealed =
            server.and_then(|server| server.password).ok_or("the SMTP settings have just changed")?;
        let opened = self.open_credentials(&sealed).map_err(|failure| failure.to_string())?;
        Ok((sealed, opened))
    }

    async fn refresh_smtp_token(
        &self,
        oauth: &OAuthClient,
        stored: Secret<String>,
        latest: &Secret<String>,
    ) -> CachedToken {
        let mut secrets = Secrets::decode(latest);
        let requested = self.request_smtp_token(oauth, &mut secrets).await;
        let lifetime = requested.as_ref().map_or(MIN_LIFETIME, |(_, lifetime)| *lifetime);
        let result = requested.map(|(token, _)| token).map_err(|why| format!("no OAuth access token: {why}"));
        CachedToken {
            oauth: oauth.clone(),
            stored,
            latest: secrets.encode(),
            result,
            requested_at: Instant::now(),
            lifetime,
        }
    }

    /// Requests a token. If the provider rotates the refresh token, puts the new one into `secrets`.
    async fn request_smtp_token(
        &self,
        oauth: &OAuthClient,
        secrets: &mut Secrets,
    ) -> Result<(Secret<String>, Duration), String> {
        let fetched = self.outbound.post_operator_form(oauth.token_url.as_str(), form(oauth, secrets)).await;
        let Fetched { status, body, .. } = fetched.map_err(|error| error.to_string())?;
        let response: TokenResponse = serde_json::from_slice(&body).unwrap_or_default();
        let (is_ok, lifetime) = (status == 200, lifetime(&response.expires_in));
        let Some(token) = response.access_token.filter(|token| is_ok && is_printable(token.expose())) else {
            let said =
                secrets.redact(format!("HTTP {status} {} {}", response.error, response.error_description));
            return Err(super::one_line(&said).map_or_default(String::from));
        };
        if let Some(new) = response.refresh_token.filter(|new| is_printable(new.expose()))
            && secrets.refresh_token.is_some()
        {
            secrets.refresh_token = Some(new);
        }
        Ok((token, lifetime))
    }

    /// Writes the latest refresh token, if the rows still have the one before it.
    async fn store_rotated(&self, transport: &Transport, cached: &CachedToken) {
        for _ in 0..STORE_ATTEMPTS {
            let Ok((was, stored)) = self.current_secrets(transport) else { return };
            if is_same(&stored, &cached.latest) || !cached.belongs_to(&cached.oauth, &stored) {
                return;
            }
            let writing = async {
                let command = MailCommand::RotateToken { was, now: self.seal_credentials(&cached.latest)? };
                self.change_mail_server(command, &Self::own_request(super::STEP_TIMEOUT)).await
            };
            if let Err(failure) = writing.await {
                tracing::warn!(%failure, "cannot store the rotated refresh token for the SMTP server yet");
            }
        }
    }
}

pub(super) fn is_same(one: &Secret<String>, other: &Secret<String>) -> bool {
    verify_slices_are_equal(one.expose().as_bytes(), other.expose().as_bytes()).is_ok()
}

fn missing(field: &str) -> Rejection {
    Rejection::invalid(field, "OAuth requires it")
}

/// A pasted secret without the spaces around it.
fn secret(field: &str, typed: Option<&Secret<String>>) -> Result<Option<Secret<String>>, Rejection> {
    match typed.map(|typed| typed.expose().trim()).filter(|typed| !typed.is_empty()) {
        Some(typed) if is_printable(typed) => Ok(Some(Secret::new(typed.to_owned()))),
        Some(_) => Err(Rejection::invalid(field, "it is one line of at most 8192 ASCII characters")),
        None => Ok(None),
    }
}

/// The syntax of secrets and tokens (RFC 6749, appendix A), with a limit.
fn is_printable(text: &str) -> bool {
    (1..=MAX_SECRET_BYTES).contains(&text.len()) && text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
}

fn form(oauth: &OAuthClient, secrets: &Secrets) -> String {
    let fields = [
        ("grant_type", Some(oauth.grant.name())),
        ("client_id", Some(oauth.client_id.as_str())),
        ("client_secret", secrets.client_secret.as_ref().map(|secret| secret.expose().as_str())),
        ("refresh_token", secrets.refresh_token.as_ref().map(|token| token.expose().as_str())),
        ("scope", oauth.scope.as_ref().map(crate::domain::Label::as_str)),
    ];
    let pairs = fields.into_iter().filter_map(|(name, value)| Some(format!("{name}={}", escaped(value?))));
    pairs.collect::<Vec<_>>().join("&")
}

fn lifetime(expires_in: &serde_json::Value) -> Duration {
    let seconds = expires_in.as_u64().or_else(|| expires_in.as_str()?.parse().ok());
    let seconds = seconds.unwrap_or(DEFAULT_LIFETIME_S).min(MAX_LIFETIME_S);
    Duration::from_secs(seconds.saturating_sub(MARGIN_S)).max(MIN_LIFETIME)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_token_is_refreshed_before_it_expires() {
        for (expires_in, seconds) in [
            (json!(3_599), 3_539),
            (json!("600"), 540),
            (json!(null), 240),
            (json!(1), 4),
            (json!(u64::MAX), 3_540),
        ] {
            assert_eq!(lifetime(&expires_in).as_secs(), seconds, "{expires_in}");
        }
    }

    #[test]
    fn a_rotated_refresh_token_is_kept_until_an_operator_enters_other_secrets() {
        let secret = |text: &str| Secret::new(text.to_owned());
        let label = |text: &str| crate::domain::Label::parse(text).unwrap();
        let (token_url, client_id) = (label("https://login.example.com"), label("c"));
        let oauth = OAuthClient { token_url, client_id, scope: None, grant: OAuthGrant::RefreshToken };
        let cached = CachedToken {
            oauth: oauth.clone(),
            stored: secret("old"),
            latest: secret("rotated"),
            result: Ok(secret("access")),
            requested_at: Instant::now(),
            lifetime: MIN_LIFETIME,
        };
        for (stored, is_kept) in [("old", true), ("rotated", true), ("entered", false)] {
            assert_eq!(cached.belongs_to(&oauth, &secret(stored)), is_kept, "{stored}");
        }
        assert!(!cached.belongs_to(&OAuthClient { client_id: label("other"), ..oauth }, &secret("old")));
    }

    #[test]
    fn an_error_repeats_no_secret() {
        let secrets = Secrets::decode(&Secret::new("a+b\n1//c".to_owned()));
        assert_eq!(secrets.redact("a+b, a%2Bb or 1//c".to_owned()), "..., ... or ...");
        assert_eq!(secrets.encode().expose(), "a+b\n1//c");
    }
}
