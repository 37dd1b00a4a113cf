//! Accounts that belong to the holder of a key, as in RODMENA `auth`: executes commands for a key, opens an account for it, and
//! replaces a lost key.
//!
//! # Why opening an account is a separate command
//! A key needs no registration: its first write opens an account, which the key then owns. This is a command of its own before
//! the write, because the key is the actor of the write, and may only act in an account that it owns. If several nodes open an
//! account for one key at the same time, the first command in the log wins, and the other nodes write into that account.

use std::time::Duration;

use conclave_cluster::state::View;

use super::{App, Done, Failure, Request};
use crate::auth::client_key::{self, ClientKey};
use crate::auth::token;
use crate::domain::holder::{self, Recovery};
use crate::domain::sign_up;
use crate::domain::subject_key::NewSubjectKey;
use crate::domain::{AccountId, Action, Actor, ApiKeyId, Command, Label, Rejection, SecretHash, Timestamp};
use crate::replica::Consistency;
use crate::secret::Secret;

/// What to do if the key owns no account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Absent {
    /// Open an account: the command writes data.
    Open,
    /// Do nothing: the command would find nothing to change.
    Leave,
}

/// The result of a command by the holder of a key.
#[derive(Debug)]
pub enum Executed {
    /// The command was executed in the account that the key owns.
    Done { account: AccountId, done: Done },
    /// The key owns no account, according to these rows.
    NoAccount(View),
}

/// The replacement of a lost key. The key and the recovery secret are shown once.
#[derive(Debug)]
pub struct Recovered {
    pub account: AccountId,
    pub key: ClientKey,
    /// The secret that replaces this key if it is lost too.
    pub recovery: Secret<String>,
    pub done: Done,
}

/// Number of tries to find the account of a command, if the key is replaced at the same time.
const ATTEMPTS: u32 = 3;
/// Number of tries to draw a free account number.
const DRAWS: u32 = 5;
/// The steps of a request that open an account, separate from the steps that write into it.
const OPENING: u32 = 100;
/// Number of characters that are stored of a subject's key, so that people can tell keys apart.
const PREFIX_CHARS: usize = 12;

impl App {
    /// Executes a command in the account that the key owns.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the command. [`Rejection::RegistrationClosed`] if the key needs an account and
    /// this node opens none; [`Rejection::Unauthenticated`] for a retry with a key that was replaced meanwhile.
    pub async fn execute_by_key(
        &self,
        key: SecretHash,
        absent: Absent,
        action: Action,
        request: &Request,
    ) -> Result<Executed, Failure> {
        for attempt in 0..ATTEMPTS {
            let account = match (self.owned_by(key, attempt, request).await?, absent) {
                (Ok(account), _) => account,
                (Err(rows), Absent::Leave) => return Ok(Executed::NoAccount(rows)),
                (Err(_), Absent::Open) => match self.open_key_account(key, attempt, request).await? {
                    Some(account) => account,
                    None => continue,
                },
            };
            let (by, origin) = (Actor::KeyHolder(key), request.origin.clone());
            let command = Command { account, by, origin, expect: Vec::new(), action: action.clone() };
            let request = if attempt == 0 { request.clone() } else { request.step(attempt) };
            match self.execute(&command, &request).await {
                Ok(done) => return Ok(Executed::Done { account, done }),
                // The key was replaced after this node had read its account.
                Err(Failure::Rejected(Rejection::Unauthenticated)) => {}
                Err(other) => return Err(other),
            }
        }
        Err(Failure::Busy { retry_after: Duration::from_secs(1) })
    }

    /// The account that the key owns, or the rows in which it owns none. The rows of this node are enough for a first try,
    /// because the log checks the ownership again. This node asks the leader before it answers that there is no account. A
    /// retry finds the account of its first try, even if the first try has replaced the key.
    async fn owned_by(
        &self,
        key: SecretHash,
        attempt: u32,
        request: &Request,
    ) -> Result<Result<AccountId, View>, Failure> {
        if attempt == 0
            && let Some(account) = holder::account_of(&self.cluster.view(), &key)?
        {
            return Ok(Ok(account));
        }
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        if let Some(account) = holder::account_of(&view, &key)? {
            return Ok(Ok(account));
        }
        if let Some(first) = self.rows_found_first(&view, request)
            && let Some(account) = holder::account_of(&first, &key)?
        {
            // The first response was for the owner of the account, and may contain a secret. Another caller must not receive
            // it, nor a secret that would be drawn for this request in another account.
            return if attempt == 0 { Ok(Ok(account)) } else { Err(Rejection::Unauthenticated.into()) };
        }
        Ok(Err(view))
    }

    /// Opens an account for the key; `None` if another request has done it first.
    async fn open_key_account(
        &self,
        key: SecretHash,
        attempt: u32,
        request: &Request,
    ) -> Result<Option<AccountId>, Failure> {
        // `owned_by` has just brought this node up to date. The log checks again.
        if !self.settings.sign_ups.key_accounts || !sign_up::of(&self.cluster.view())?.key_accounts {
            return Err(Rejection::RegistrationClosed.into());
        }
        self.must_be_bootstrapped(request).await?;
        let request = request.step(OPENING + attempt);
        let mut mint = self.mint(&request)?;
        for step in 0..DRAWS {
            let account = AccountId::parse(&mint.account_id()?)?;
            let (by, origin) = (Actor::Anonymous, request.origin.clone());
            let action = Action::OpenKeyAccount { key };
            let command = Command { account, by, origin, expect: Vec::new(), action };
            match self.execute(&command, &request.step(step)).await {
                Ok(_) => return Ok(Some(account)),
                Err(Failure::Rejected(Rejection::KeyTaken)) => return Ok(None),
                Err(Failure::Rejected(Rejection::AccountIdTaken)) => {}
                Err(other) => return Err(other),
            }
        }
        Err(Failure::Internal("cannot generate an unused account ID"))
    }

    /// Draws a key that will own an account.
    ///
    /// # Errors
    /// [`Failure::NotReady`] while the cluster's secrets are not open.
    pub fn draw_client_key(&self, request: &Request) -> Result<ClientKey, Failure> {
        Ok(self.mint(request)?.client_key()?)
    }

    /// Draws the recovery secret, which replaces a lost client key.
    pub fn draw_recovery(&self, request: &Request) -> Result<Secret<String>, Failure> {
        Ok(self.mint(request)?.recovery_secret()?)
    }

    /// Draws a key for a subject. Its text is shown once.
    pub fn draw_subject_key(
        &self,
        label: Option<Label>,
        expires_at: Option<Timestamp>,
        request: &Request,
    ) -> Result<(NewSubjectKey, Secret<String>), Failure> {
        let mut mint = self.mint(request)?;
        let (id, secret) = (ApiKeyId::new(mint.uuid()?), mint.subject_key()?);
        let prefix: String = secret.expose().chars().take(PREFIX_CHARS).collect();
        let hash = token::hash(secret.expose());
        Ok((NewSubjectKey { id, hash, prefix: Label::parse(&prefix)?, label, expires_at }, secret))
    }

    /// Replaces the lost key of an account by `wanted` or a drawn key, if `presented` is the recovery secret. That secret
    /// becomes invalid, and the result contains a new one.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] for an invalid secret, [`Rejection::KeyTaken`] if `wanted` owns another account.
    pub async fn recover_key(
        &self,
        presented: &str,
        wanted: Option<ClientKey>,
        request: &Request,
    ) -> Result<Recovered, Failure> {
        if !client_key::is_recovery(presented) {
            return Err(Rejection::BadCredentials.into());
        }
        let presented = token::hash(presented);
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let account = match holder::account_of_recovery(&view, &presented)? {
            Some(account) => Some(account),
            // This is a retry: the first try has used the secret.
            None => match self.rows_found_first(&view, request) {
                Some(first) => holder::account_of_recovery(&first, &presented)?,
                None => None,
            },
        };
        let account = account.ok_or(Rejection::BadCredentials)?;
        let mut mint = self.mint(request)?;
        let key = match wanted {
            Some(key) => key,
            None => mint.client_key()?,
        };
        let recovery = mint.recovery_secret()?;
        let next = token::hash(recovery.expose());
        let action = Action::Recover(Recovery { presented, key: key.hash(), next });
        let (by, origin) = (Actor::Anonymous, request.origin.clone());
        let command = Command { account, by, origin, expect: Vec::new(), action };
        let done = self.execute(&command, request).await?;
        Ok(Recovered { account, key, recovery, done })
    }

    /// A fingerprint in place of a name that must not be shown. It is the same on every node.
    ///
    /// # Errors
    /// [`Failure::NotReady`] while the cluster's secrets are not open.
    pub fn fingerprint(&self, account: AccountId, text: &str) -> Result<[u8; 16], Failure> {
        let key = self.mint_key.get().ok_or(Failure::NotReady)?;
        Ok(key.fingerprint(account.as_str(), text))
    }
}
