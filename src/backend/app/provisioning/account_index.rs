//! One list of an application's accounts, which all creations share. An interrupted list goes on where it has stopped.

use std::collections::BTreeMap;

use conclave_scim::outbound::{Error, Field, RemoteUser, User, UserCursor};
use sha2::{Digest, Sha256};
use tokio::time::{Duration, Instant};

use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::UserId;

#[derive(Debug, Default)]
pub(super) struct AccountIndex {
    /// That of the settings.
    revision: u64,
    /// That of the state before the first page. The list says nothing about identifiers that were set later.
    state_revision: u64,
    /// When a user first needed all pages.
    needed_at: Option<Instant>,
    /// A list serves for as long as it took, so that steady edits leave time for the users whom it covers.
    renewable_at: Option<Instant>,
    expires_at: Option<Instant>,
    cursor: UserCursor,
    is_rejected: bool,
    remote_ids: BTreeMap<Key, Vec<String>>,
    pub(super) shows_inactive: bool,
}

/// The hash of an identifier, whose length the application chooses.
type Key = [u8; 32];

const LIFETIME: Duration = Duration::from_mins(10);
/// Longer than any wait for a rate limit.
const UNFINISHED_LIFETIME: Duration = Duration::from_hours(2);
const PAGE: usize = 100;
const MAX_EMAILS: usize = 20;
/// Two already make a match ambiguous.
const MAX_IDS_PER_KEY: usize = 3;

impl AccountIndex {
    pub(super) fn is_whole(&self) -> bool {
        self.cursor.is_whole()
    }

    pub(super) fn is_expired(&self) -> bool {
        self.expires_at.is_none_or(|at| at <= Instant::now())
    }

    pub(super) fn add(&mut self, account: &RemoteUser) {
        let emails = account.emails().into_iter().take(MAX_EMAILS);
        for identifier in emails.chain(account.user_name()).chain(account.external_id()) {
            let ids = self.remote_ids.entry(to_key(&identifier)).or_default();
            if ids.len() < MAX_IDS_PER_KEY && !ids.contains(&account.id) {
                ids.push(account.id.clone());
            }
        }
    }

    const fn is_finished(&self) -> bool {
        self.is_rejected || self.cursor.is_finished()
    }
}

impl<H: Host> Worker<H> {
    /// Only the update lane uses the index. It must put it back.
    pub(super) fn take_index(&self) -> AccountIndex {
        let revision = self.target.revision;
        let kept = self.agenda.with(|agenda| agenda.account_index.take());
        kept.filter(|index| index.revision == revision && !index.is_expired())
            .unwrap_or_else(|| self.begin_index())
    }

    /// Finishes a list that began at the revision `set_in` or later, or returns how long to wait for one.
    pub(super) async fn complete_index(
        &self,
        scim: &mut Scim<H>,
        index: &mut AccountIndex,
        user: UserId,
        set_in: u64,
    ) -> Result<Option<Duration>, Halt> {
        let now = Instant::now();
        let is_renewable = index.needed_at.is_none() || index.renewable_at.is_some_and(|at| at <= now);
        if index.state_revision < set_in && is_renewable {
            *index = self.begin_index();
        }

        let needed_at = *index.needed_at.get_or_insert(now);
        while !index.is_finished() {
            self.index_page(scim, index, user).await?;
        }

        let pause = needed_at.elapsed().min(LIFETIME);
        let renewable_at = *index.renewable_at.get_or_insert(Instant::now() + pause);
        Ok((index.state_revision < set_in).then(|| renewable_at.saturating_duration_since(Instant::now())))
    }

    /// The listed accounts that still have one of the user's identifiers.
    pub(super) async fn search_index(
        &self,
        scim: &mut Scim<H>,
        index: &AccountIndex,
        user: UserId,
        intended: &User,
    ) -> Result<Vec<RemoteUser>, Halt> {
        let id = user.to_string();
        let email = intended.value(&Field::EMAIL);
        let keys = [id.as_str(), intended.user_name(), email.unwrap_or(id.as_str())].map(to_key);
        let mut remote_ids: Vec<String> =
            keys.iter().filter_map(|key| index.remote_ids.get(key)).flatten().cloned().collect();
        remote_ids.sort_unstable();
        remote_ids.dedup();

        let mut accounts = Vec::new();
        for remote_id in remote_ids {
            match self.observe(user.uuid(), scim.get_user(&remote_id).await) {
                Err(Halt::Remote(Error::NotFound)) => {}
                other => accounts.push(other?),
            }
        }
        accounts.retain(|account| {
            account.has_user_name(intended.user_name())
                || email.is_some_and(|email| account.has_email(email))
                || account.external_id().is_some_and(|shown| shown.eq_ignore_ascii_case(&id))
        });
        Ok(accounts)
    }

    fn begin_index(&self) -> AccountIndex {
        let state_revision = self.host.view().revision();
        AccountIndex { revision: self.target.revision, state_revision, ..AccountIndex::default() }
    }

    async fn index_page(
        &self,
        scim: &mut Scim<H>,
        index: &mut AccountIndex,
        user: UserId,
    ) -> Result<(), Halt> {
        self.check_precedence()?;
        let listed = scim.list_users(&mut index.cursor, PAGE).await;
        match self.observe(user.uuid(), listed) {
            Err(Halt::Remote(Error::Rejected { .. } | Error::Uncertain { .. })) => index.is_rejected = true,
            other => {
                for account in other? {
                    index.shows_inactive |= account.active() == Some(false);
                    index.add(&account);
                    self.note_listed(&account);
                }
            }
        }

        let lifetime = if index.is_finished() { LIFETIME } else { UNFINISHED_LIFETIME };
        index.expires_at = Some(Instant::now() + lifetime);
        Ok(())
    }
}

fn to_key(identifier: &str) -> Key {
    Sha256::digest(identifier.to_lowercase()).into()
}
