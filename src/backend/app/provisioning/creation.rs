//! Decides whether a user may be created. Some applications respond to a creation by overwriting and activating an account that they have.
//!
//! | the user | is held, unless |
//! |---|---|
//! | has an untrusted email address | a filter that works, or a whole list, shows no such account |
//! | has an untrusted ID | a whole list shows none |
//! | comes from a restored backup | a whole list shows none, although it has inactive accounts |
//!
//! A list counts only if it began after the user's identifiers were set. [`super::caution`] deals with hidden accounts.

use conclave_cluster::state::View;
use conclave_scim::outbound::{EmailSearch, Field, RemoteUser, User};
use sha2::{Digest, Sha256};
use tokio::time::Duration;

use super::account_index::AccountIndex;
use super::target::Target;
use super::worker::{Halt, Host, Scim, Worker};
use crate::app::Failure;
use crate::domain::offboarding::last_use;
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::{self, HoldReason};
use crate::domain::user::{self, attributes};
use crate::domain::{Lifetime, Rejection, UserId, level};

/// Why an empty search for the user's name is not enough.
#[derive(Clone, Copy, Default)]
pub(super) struct Doubts {
    has_untrusted_email: bool,
    has_untrusted_id: bool,
    is_restored: bool,
    /// The last revision that may have changed the user's identifiers.
    set_in: u64,
}

pub(super) enum Clearance {
    Granted,
    Found(Vec<RemoteUser>),
    Held(HoldReason),
    /// Until a new list may begin.
    Postponed(Duration),
}

/// Provisioning that is set up this soon after a restore may replace one that was lost. A later one only creates cautiously.
const RECOVERY: Lifetime = Lifetime::from_secs(30 * 24 * 3_600);
const MAX_SHOWN_CHARS: usize = 100;

impl Doubts {
    pub(super) const fn is_any(self) -> bool {
        self.has_untrusted_email || self.needs_list()
    }

    /// The hold of a user whom a list does not have.
    pub(super) const fn judge_list(self, is_whole: bool, shows_inactive: bool) -> Option<HoldReason> {
        if self.is_restored && !(is_whole && shows_inactive) {
            Some(HoldReason::RestoredCreation)
        } else if self.is_any() && !is_whole {
            Some(HoldReason::UncheckedCreation)
        } else {
            None
        }
    }

    const fn needs_list(self) -> bool {
        self.has_untrusted_id || self.is_restored
    }
}

impl Target {
    pub(super) fn find_doubts(&self, rows: &View, user: UserId, intended: &User) -> Result<Doubts, Failure> {
        if level::of(rows)? < level::EVIDENCE {
            return Ok(Doubts::default());
        }

        // The rows say nothing about an address that has changed during the search.
        let email = intended.value(&Field::EMAIL);
        let present = self.find_present_values(rows, user)?;
        let is_trusted = present.is_some_and(|present| present.value(&Field::EMAIL) == email)
            && self.template.trusts_field(rows, user, &Field::EMAIL)?;
        let is_unsearched = email.is_some() && intended.match_email().is_none();

        let user_revision = user::find(rows, self.account, user)?.map_or(0, |row| row.revision);
        let attributes_revision = attributes::find(rows, self.account, user)?.map_or(0, |row| row.revision);

        let restore = self.find_unchecked_restore(rows, user, &self.evidence_of(rows, user)?)?;
        Ok(Doubts {
            has_untrusted_email: is_unsearched && !is_trusted,
            has_untrusted_id: !provisioning::is_match_trusted(rows, self.account, user, &Source::Id)?,
            is_restored: restore.is_some_and(|at| self.settings.created_at <= at.plus(RECOVERY)),
            set_in: user_revision.max(attributes_revision),
        })
    }

    /// Whether a sign-in, a rejection, a restore or an earlier match points to an account with another name. A search by email address for
    /// everybody would add half to the requests of a first sync.
    pub(super) fn may_have_own_account(&self, rows: &View, user: UserId) -> Result<bool, Rejection> {
        let evidence = self.evidence_of(rows, user)?;
        Ok(last_use::may_have_signed_in(rows, self.account, user, &self.client)?
            || self.find_link(rows, user)?.is_some_and(|row| row.value.error.is_some())
            || self.find_unchecked_restore(rows, user, &evidence)?.is_some()
            || evidence.is_match_held())
    }
}

impl<H: Host> Worker<H> {
    pub(super) async fn clear_creation(
        &self,
        scim: &mut Scim<H>,
        user: UserId,
        intended: &User,
        doubts: Doubts,
    ) -> Result<Clearance, Halt> {
        let mut index = self.take_index();
        let result = self.resolve_doubts(scim, &mut index, user, intended, doubts).await;
        self.agenda.with(|agenda| agenda.account_index = Some(index));
        result
    }

    async fn resolve_doubts(
        &self,
        scim: &mut Scim<H>,
        index: &mut AccountIndex,
        user: UserId,
        intended: &User,
        doubts: Doubts,
    ) -> Result<Clearance, Halt> {
        if let Some(email) = intended.value(&Field::EMAIL) {
            let searched = self.observe(user.uuid(), scim.find_users_by_email(email).await)?;
            let may_suffice = searched == EmailSearch::NoMatch && !doubts.needs_list();
            if let EmailSearch::Found(accounts) = searched {
                return Ok(Clearance::Found(accounts));
            }
            if may_suffice && self.test_email_filter(scim, index, user).await? {
                return Ok(Clearance::Granted);
            }
        }

        if let Some(delay) = self.complete_index(scim, index, user, doubts.set_in).await? {
            return Ok(Clearance::Postponed(delay));
        }
        let accounts = self.search_index(scim, index, user, intended).await?;
        if !accounts.is_empty() {
            return Ok(Clearance::Found(accounts));
        }
        Ok(doubts
            .judge_list(index.is_whole(), index.shows_inactive)
            .map_or(Clearance::Granted, Clearance::Held))
    }
}

/// Stands in for the remote ID of an account that does not exist yet. So a search or a confirmation covers only these identifiers.
pub(super) fn creation_id(intended: &User) -> String {
    let name = intended.user_name();
    let email = intended.value(&Field::EMAIL).unwrap_or(name);
    let hash: [u8; 32] = Sha256::digest(format!("{}:{name}{email}", name.len())).into();

    let shown: String = email.chars().take(MAX_SHOWN_CHARS).collect();
    format!("new:{shown}:{:016x}", u64::from_be_bytes(hash.first_chunk().copied().unwrap_or_default()))
}
