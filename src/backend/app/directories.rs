//! Creates [directories](crate::domain::directory) and their keys, and deletes the rows of deleted ones.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::users::MintedKey;
use super::{App, Caller, Done, Failure, Request};
use crate::auth::mint::ApiKeyForm;
use crate::auth::token;
use crate::domain::directory::{Directory, DirectoryCommand, NewDirectory, posix};
use crate::domain::federation::{ProviderId, provider};
use crate::domain::leader_work::{self, Work};
use crate::domain::service::NewApiKey;
use crate::domain::{
    AccountId, Action, ApiKeyId, Label, Lifetime, Read, Rejection, ServiceId, UserName, openid,
};
use crate::secret::Secret;

/// What an administrator chooses about a directory.
#[derive(Debug)]
pub struct DirectorySettings {
    pub name: UserName,
    pub provider: Option<Uuid>,
    pub trusted_domains: Vec<Label>,
    pub passwords: bool,
    pub posix_attributes: bool,
}

/// Adds the command that sets `posix_attributes`, if `wanted` differs from what is stored. So other changes need not wait for an
/// upgrade.
pub fn with_posix(
    command: DirectoryCommand,
    (rows, account): (&dyn Read, AccountId),
    directory: ServiceId,
    wanted: Option<bool>,
) -> Action {
    let action = Action::Directory(command);
    match posix_change(rows, account, directory, wanted) {
        Some(change) => Action::Transaction(vec![action, change]),
        None => action,
    }
}

/// Only that command.
pub fn posix_change(
    rows: &dyn Read,
    account: AccountId,
    directory: ServiceId,
    wanted: Option<bool>,
) -> Option<Action> {
    let is_allowed = wanted.filter(|wanted| *wanted != posix::is_allowed(rows, account, directory))?;
    Some(Action::Directory(DirectoryCommand::AllowPosix { directory, is_allowed }))
}

/// The pause while there is no work. Nobody waits for it: all reads ignore these rows.
const IDLE: Duration = Duration::from_secs(5);

impl App {
    /// Creates a directory with its first key.
    pub async fn create_directory(
        &self,
        caller: &Caller,
        settings: DirectorySettings,
        request: &Request,
    ) -> Result<(ServiceId, MintedKey, Done), Failure> {
        let mut mint = self.mint(request)?;
        let id = ServiceId::new(mint.uuid()?);
        let minted = MintedKey { id: ApiKeyId::new(mint.uuid()?), key: mint.api_key(ApiKeyForm::Prefixed)? };
        let (key, shown) = self.new_directory_key(caller.account(), &minted, None, None);
        let DirectorySettings { name, provider, trusted_domains, passwords, posix_attributes } = settings;
        let new = NewDirectory { id, name, provider, trusted_domains, passwords, key };

        // Not by the stored rows: a repeated request must send the same command.
        let mut action = Action::Directory(DirectoryCommand::Create(new));
        if posix_attributes {
            let allow = Action::Directory(DirectoryCommand::AllowPosix { directory: id, is_allowed: true });
            action = Action::Transaction(vec![action, allow]);
        }

        let command = caller.command(request, Vec::new(), action);
        Ok((id, shown, self.execute(&command, request).await?))
    }

    /// The key for the log, and as it is shown. The SCIM URL names no account, so the key does.
    pub(super) fn new_directory_key(
        &self,
        account: AccountId,
        minted: &MintedKey,
        label: Option<Label>,
        lifetime: Option<Lifetime>,
    ) -> (NewApiKey, MintedKey) {
        let (id, secret, longest) = (minted.id, minted.key.expose(), self.settings().directory_key);
        let lifetime = lifetime.map_or(longest, |asked| asked.min(longest));
        let shown = MintedKey { id, key: Secret::new(format!("{account}.{secret}")) };
        (NewApiKey { id, hash: token::hash(secret), label, lifetime }, shown)
    }

    /// The base URL of SCIM: below the URL of the cluster, or of this node while the cluster has none.
    pub fn directory_url(&self, rows: &dyn Read) -> Result<String, Rejection> {
        let base =
            openid::base(rows)?.map_or_else(|| self.settings().base_url.clone(), |base| base.address.into());
        Ok(format!("{base}/scim/v2"))
    }

    /// Deletes the rows of deleted directories, until the future is dropped.
    pub async fn sweep_directories(self: Arc<Self>) {
        loop {
            let begun = Instant::now();
            let has_advanced = self.cluster.is_leader() && self.advance_directory_sweeps().await;
            // Other commands get at least half of the log's time.
            sleep(if has_advanced { begun.elapsed().min(IDLE) } else { IDLE }).await;
        }
    }

    /// Sends one step for each account. Returns whether any was applied.
    async fn advance_directory_sweeps(&self) -> bool {
        let accounts =
            leader_work::accounts_with(&self.cluster.view(), Work::Directories).unwrap_or_default();
        let mut has_advanced = false;
        for account in accounts {
            match self.execute_as_system(account, Action::Directory(DirectoryCommand::Sweep)).await {
                Ok(_) => has_advanced = true,
                Err(failure) => {
                    tracing::debug!(%account, %failure, "the sweep of a directory continues later");
                }
            }
        }
        has_advanced
    }
}

/// The ID of the directory's identity provider, unless that was deleted.
pub fn provider_id(
    rows: &dyn Read,
    account: AccountId,
    directory: &Directory,
) -> Result<Option<String>, Rejection> {
    let Some(uid) = directory.provider else { return Ok(None) };
    let found = provider::list(rows, account)?.into_iter().find(|row| *row.value.uid.uuid() == uid);
    Ok(found.map(|row| row.value.id.as_str().to_owned()))
}

/// What a directory stores of the identity provider with this ID.
pub fn provider_uid(rows: &dyn Read, account: AccountId, id: &str) -> Result<Uuid, Rejection> {
    let missing = || Rejection::invalid("provider", "there is no identity provider with this ID");
    let found = provider::find(rows, account, &ProviderId::parse(id).map_err(|_| missing())?)?;
    let provider = found.ok_or_else(missing)?.value;
    if provider.ldap().is_some() {
        return Err(Rejection::invalid("provider", "an LDAP provider manages its users itself"));
    }
    Ok(*provider.uid.uuid())
}
