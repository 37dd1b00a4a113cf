//! Provides the credentials for a bucket: fixed keys, those in a file, or a session for a web identity token.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{HeaderMap, Method};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use rusty_s3::Credentials;
use zeroize::Zeroizing;

use super::directory::FileThreads;
use super::{StorageError, xml};
use crate::app::outbound::{Endpoint, EndpointRequest};
use crate::clock::{Clock, SystemClock, parse_rfc3339};
use crate::config::{S3Credentials, text};

pub(super) enum CredentialSource {
    Keys(Credentials),
    /// It is read for each request, so a rotation takes effect at once.
    File {
        path: PathBuf,
        profile: Option<String>,
        threads: FileThreads,
    },
    WebIdentity(Arc<WebIdentity>),
}

/// Exchanges a token with `AssumeRoleWithWebIdentity`.
pub(super) struct WebIdentity {
    token_file: PathBuf,
    threads: FileThreads,
    role_arn: Option<String>,
    sts: Endpoint,
    session: Mutex<Option<StsSession>>,
    /// Locked during an exchange, so that concurrent requests share it.
    pub(super) exchange: Arc<tokio::sync::Mutex<()>>,
}

pub(super) struct StsSession {
    credentials: Credentials,
    refresh_at_ms: u64,
    expires_at_ms: u64,
}

impl CredentialSource {
    pub(super) fn new(
        configured: S3Credentials,
        open_endpoint: impl Fn(&str) -> Result<Endpoint, StorageError>,
    ) -> Result<Self, StorageError> {
        Ok(match configured {
            S3Credentials::Keys { id, secret, session_token } => {
                let token = session_token.as_ref().map(|token| token.expose().as_str());
                Self::Keys(new_credentials(id.expose(), secret.expose(), token))
            }
            S3Credentials::File { path, profile } => {
                Self::File { path, profile, threads: FileThreads::new() }
            }
            S3Credentials::WebIdentity { token_file, role_arn, sts_endpoint } => {
                Self::WebIdentity(Arc::new(WebIdentity {
                    token_file,
                    threads: FileThreads::new(),
                    role_arn,
                    sts: open_endpoint(&sts_endpoint)?,
                    session: Mutex::new(None),
                    exchange: Arc::default(),
                }))
            }
        })
    }

    pub(super) async fn load(&self) -> Result<Credentials, StorageError> {
        match self {
            Self::Keys(credentials) => Ok(credentials.clone()),
            Self::File { path, profile, threads } => {
                let content = read_file(threads, path).await?;
                parse_profile(&content, profile.as_deref()).ok_or_else(|| {
                    StorageError::permanent(format!(
                        "{} lacks aws_access_key_id or aws_secret_access_key in the profile [{}]: add them, or set AWS_PROFILE",
                        path.display(),
                        profile.as_deref().unwrap_or("default")
                    ))
                })
            }
            Self::WebIdentity(identity) => Box::pin(identity.load_at(SystemClock.now().0)).await,
        }
    }

    /// Lets the next request ask for a new session.
    pub(super) fn request_refresh(&self) {
        if let Self::WebIdentity(identity) = self
            && let Some(session) = identity.lock_session().as_mut()
        {
            session.refresh_at_ms = 0;
        }
    }
}

impl WebIdentity {
    /// Waits for STS only without a valid session.
    pub(super) async fn load_at(self: &Arc<Self>, now_ms: u64) -> Result<Credentials, StorageError> {
        if let Some((credentials, is_due)) = self.find_valid(now_ms) {
            if is_due {
                self.start_refresh(now_ms);
            }
            return Ok(credentials);
        }

        let _exchange = self.exchange.lock().await;
        if let Some((credentials, _)) = self.find_valid(now_ms) {
            return Ok(credentials);
        }
        let session = self.exchange_token(now_ms).await?;
        Ok(self.lock_session().insert(session).credentials.clone())
    }

    /// The credentials, and whether their refresh is due.
    fn find_valid(&self, now_ms: u64) -> Option<(Credentials, bool)> {
        let current = self.lock_session();
        let session = current.as_ref().filter(|session| now_ms < session.expires_at_ms)?;
        Some((session.credentials.clone(), session.refresh_at_ms <= now_ms))
    }

    fn start_refresh(self: &Arc<Self>, now_ms: u64) {
        let Ok(exchange) = Arc::clone(&self.exchange).try_lock_owned() else { return };
        let identity = Arc::clone(self);

        drop(tokio::spawn(async move {
            match identity.exchange_token(now_ms).await {
                Ok(session) => *identity.lock_session() = Some(session),
                Err(error) => {
                    tracing::warn!(%error, "cannot refresh the credentials of the backup target, which are still valid");
                    if let Some(session) = identity.lock_session().as_mut() {
                        session.refresh_at_ms = now_ms + RETRY_AFTER_MS;
                    }
                }
            }
            drop(exchange);
        }));
    }

    fn lock_session(&self) -> MutexGuard<'_, Option<StsSession>> {
        self.session.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn exchange_token(&self, now_ms: u64) -> Result<StsSession, StorageError> {
        let token = read_file(&self.threads, &self.token_file).await?;
        let mut form =
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=conclave-backup".to_owned();
        if let Some(role_arn) = &self.role_arn {
            form.push_str("&RoleArn=");
            form.extend(utf8_percent_encode(role_arn, NON_ALPHANUMERIC));
        }
        form.push_str("&WebIdentityToken=");
        form.extend(utf8_percent_encode(text::bare(&token), NON_ALPHANUMERIC));

        let mut headers = HeaderMap::new();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/x-www-form-urlencoded"));
        let request = EndpointRequest {
            method: Method::POST,
            path: None,
            headers,
            body: form.into(),
            max_bytes: 1 << 20,
        };
        let response = self.sts.send(request).await.map_err(|error| {
            StorageError::from_network(&error, self.sts.authority(), "backup_s3_sts_endpoint")
        })?;

        parse_session(response.body(), now_ms).ok_or_else(|| StorageError::from_sts(&response))
    }
}

async fn read_file(threads: &FileThreads, path: &Path) -> Result<Zeroizing<String>, StorageError> {
    let context = format!("cannot read the credentials in {}", path.display());
    let path = path.to_owned();

    let result =
        threads.run(move || text::read(&path)).await.map_err(|error| error.with_context(&context))?;
    result.map_err(|error| StorageError::permanent(format!("{context}: {error}")))
}

/// Reads the AWS credentials format. Without a `profile`, it takes the only one, or else `default`.
pub(super) fn parse_profile(content: &str, profile: Option<&str>) -> Option<Credentials> {
    let mut profiles: BTreeMap<&str, BTreeMap<String, &str>> = BTreeMap::new();
    let mut section = "default";
    for line in content.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';'])) {
        if let Some((name, _)) = line.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            section = name.trim_start_matches("profile ").trim();
        } else if let Some((name, value)) = line.trim_start_matches("export ").split_once('=') {
            profiles.entry(section).or_default().insert(name.trim().to_ascii_lowercase(), text::bare(value));
        }
    }

    let fields = match profile {
        None if profiles.len() == 1 => profiles.values().next()?,
        name => profiles.get(name.unwrap_or("default"))?,
    };
    let find = |name: &str| fields.get(name).copied().filter(|value| !value.is_empty());
    Some(new_credentials(
        find("aws_access_key_id")?,
        find("aws_secret_access_key")?,
        find("aws_session_token"),
    ))
}

pub(super) fn parse_session(body: &[u8], now_ms: u64) -> Option<StsSession> {
    let document = xml::parse(body)?;
    let root = document.root();
    let find = |name: &str| xml::find_text(root, name).map(str::trim);

    let credentials = new_credentials(find("AccessKeyId")?, find("SecretAccessKey")?, find("SessionToken"));
    let expires_at_ms = parse_rfc3339(find("Expiration")?)?.0;
    Some(StsSession { credentials, refresh_at_ms: now_ms.midpoint(expires_at_ms), expires_at_ms })
}

fn new_credentials(id: &str, secret: &str, session_token: Option<&str>) -> Credentials {
    match session_token {
        Some(token) => Credentials::new_with_token(id, secret, token),
        None => Credentials::new(id, secret),
    }
}

const RETRY_AFTER_MS: u64 = 120_000;
