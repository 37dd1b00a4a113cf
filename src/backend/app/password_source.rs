//! Lazy migration: asks the previous identity provider whether a password is right, and stores its hash if so.
//!
//! The rules for whom it may be asked are in [`crate::domain::password_source`].

mod protocol;

use std::time::Duration;

use conclave_cluster::state::View;
use hyper::Method;

use super::outbound::OutboundRequest;
use super::sign_in::Who;
use super::{App, Failure, Request};
use crate::auth::password::Password;
use crate::auth::seal::AssociatedData;
use crate::domain::credential::CredentialCommand;
use crate::domain::password_source::{self, AwaitedPassword, MigratedPassword, PasswordSource, SourceKind};
use crate::domain::webhook::WebhookUrl;
use crate::domain::{
    AccountId, Action, Lifetime, PasswordHash, Read, Rejection, Sealed, Timestamp, UserId, user,
};
use crate::secret::Secret;
use protocol::{Credentials, Verdict};

/// The requests that wait for the source of each account.
pub(super) type Slots = super::slots::Slots<64>;

/// A password source before its secret is sealed.
#[derive(Debug)]
pub struct NewSource {
    pub kind: SourceKind,
    pub url: WebhookUrl,
    pub client_id: Option<String>,
    /// `None` keeps the current secret if the URL stays the same. An empty text removes it.
    pub client_secret: Option<Secret<String>>,
    pub until: Timestamp,
}

/// What the source made of a sign-in of a login without a password.
pub(super) enum Migration {
    NotAsked,
    Denied(UserId),
    /// The password is stored now, unless the user or the source has changed meanwhile. The sign-in begins again.
    Accepted,
}

const TIMEOUT: Duration = Duration::from_secs(3);
/// An error is recorded at most this often: each record is a write.
const ERROR_INTERVAL: Lifetime = Lifetime::from_secs(60);
const MAX_RESPONSE_BYTES: usize = 256 * 1024;
const MAX_SECRET_BYTES: usize = 4_096;

impl App {
    /// The action that creates or replaces the password source of an account.
    pub fn set_password_source(
        &self,
        rows: &dyn Read,
        account: AccountId,
        new: NewSource,
    ) -> Result<Action, Failure> {
        let NewSource { kind, url, client_id, client_secret, until } = new;
        let secret = match (client_secret, password_source::find(rows, account)?) {
            (Some(secret), _) => Some(secret),
            // With another URL, the caller could have the secret sent to a host of their own.
            (None, Some(current)) if current.value.url == url => {
                self.open_source_secret(account, &current.value)?
            }
            (None, _) => None,
        };
        let secret = secret.as_ref().map(|secret| secret.expose().trim()).filter(|secret| !secret.is_empty());
        let client_secret = secret.map(|secret| self.seal_source_secret(account, secret)).transpose()?;
        let source = PasswordSource { kind, url, client_id, client_secret, until };
        Ok(Action::Credential(CredentialCommand::SetSource(source)))
    }

    /// Asks the source, if the login is that of a waiting user.
    ///
    /// # Errors
    /// [`Failure::SourceUnavailable`] if the source gives no usable response.
    pub(super) async fn ask_password_source(
        &self,
        view: &View,
        who: &Who,
        password: &Password,
        request: &Request,
    ) -> Result<Migration, Failure> {
        let (account, login) = match who {
            Who::Anyone(account, login) | Who::NotRoot(account, login) => (*account, login),
            Who::Root(_) => return Ok(Migration::NotAsked),
        };
        let Some(user) = user::find_by_login(view, account, login)? else { return Ok(Migration::NotAsked) };
        let Some((source, awaited)) = password_source::find_for(view, account, user, self.now(view))? else {
            return Ok(Migration::NotAsked);
        };
        let secret = self.open_source_secret(account, &source.value)?;
        let own = Request::once(request.deadline, request.origin.clone());
        let (id, needs_factor) =
            match self.ask_source(account, &source.value, secret, &awaited, password).await {
                Ok(Verdict::Right { id, needs_factor }) => (id, needs_factor),
                Ok(Verdict::Wrong) => return Ok(Migration::Denied(user)),
                Err(reason) => {
                    self.record_source_error(account, source.revision, reason, &own).await?;
                    return Err(Failure::SourceUnavailable);
                }
            };
        if id.zip(awaited.source_id).is_some_and(|(found, imported)| found != imported) {
            // The login belongs to somebody else by now, or the import has read the wrong column as the ID.
            let reason =
                format!("the source knows the login of user {user} under another ID than the imported one");
            self.record_source_error(account, source.revision, reason, &own).await?;
            return Ok(Migration::Denied(user));
        }
        let password = PasswordHash::new(self.hasher.for_account(account).hash(password.clone()).await?);
        let migrated = MigratedPassword { user, password, source_revision: source.revision, needs_factor };
        self.execute_as_system_for(account, Action::Credential(CredentialCommand::Migrate(migrated)), &own)
            .await?;
        Ok(Migration::Accepted)
    }

    /// The error is for administrators, and contains no secret.
    async fn ask_source(
        &self,
        account: AccountId,
        source: &PasswordSource,
        secret: Option<Secret<String>>,
        awaited: &AwaitedPassword,
        password: &Password,
    ) -> Result<Verdict, String> {
        let _slot = self.source_slots.take(account).ok_or("too many requests are waiting for a response")?;
        // The source has never seen the normalized form.
        let typed = password.as_typed().unwrap_or_else(|| password.clone());
        let credentials = Credentials {
            login: &awaited.login,
            password: typed.expose(),
            client_id: source.client_id.as_deref().unwrap_or_default(),
            client_secret: secret.as_ref().map(|secret| secret.expose().as_str()),
        };
        let url = protocol::url(source.kind, source.url.as_str());
        let (headers, body) = protocol::request(source.kind, &credentials);
        let outgoing = OutboundRequest {
            method: Method::POST,
            headers,
            body: body.into(),
            max_bytes: MAX_RESPONSE_BYTES,
            timeout: TIMEOUT,
            ..OutboundRequest::get(account, &url)
        };
        let response = self.outbound.request(outgoing).await.map_err(|error| error.to_string())?;
        protocol::verdict(source.kind, response.status, &response.body)
    }

    async fn record_source_error(
        &self,
        account: AccountId,
        source_revision: u64,
        reason: String,
        request: &Request,
    ) -> Result<(), Failure> {
        let view = self.cluster.view();
        let last = password_source::last_error(&view, account)?;
        if last.is_some_and(|last| self.now(&view) < last.at.plus(ERROR_INTERVAL)) {
            return Ok(());
        }
        tracing::warn!(%account, %reason, "the password source failed");
        let action = Action::Credential(CredentialCommand::RecordError { source_revision, reason });
        self.execute_as_system_for(account, action, request).await.map(drop)
    }

    fn seal_source_secret(&self, account: AccountId, secret: &str) -> Result<Sealed, Failure> {
        if secret.len() > MAX_SECRET_BYTES
            || !secret.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic())
        {
            let rule = "must have at most 4096 printable ASCII characters, on one line";
            return Err(Rejection::invalid("client_secret", rule).into());
        }
        let sealed = self.keyring.sealer().seal(&associated_data(&account), secret.as_bytes());
        sealed.map(Sealed::new).map_err(|_| Failure::Internal("the random number generator failed"))
    }

    /// The client secret of a source, if it has one.
    pub fn open_source_secret(
        &self,
        account: AccountId,
        source: &PasswordSource,
    ) -> Result<Option<Secret<String>>, Failure> {
        let Some(sealed) = &source.client_secret else { return Ok(None) };
        let opened = self.keyring.sealer().open(&associated_data(&account), sealed.as_bytes());
        let opened = opened.map_err(|_| {
            Failure::Internal("the secret of a password source does not open with the key file")
        })?;
        Ok(Some(Secret::new(String::from_utf8_lossy(opened.expose()).into_owned())))
    }
}

pub(super) fn associated_data(account: &AccountId) -> AssociatedData<'_> {
    AssociatedData { account: account.as_str(), record: "", purpose: "password source secret" }
}
