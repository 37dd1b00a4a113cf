//! Decides whether a user may be created. Some applications respond to a creation by overwriting and activating an account that they have.
//!
//! So no creation is sent for a user who is restored or has an untrusted identifier, until one of these holds:
//!
//! - Searches that [show inactive accounts](super::caution) find none with that identifier.
//! - A whole list has none, although it has inactive accounts. It must have begun after the identifiers were set.
//! - An administrator confirms the creation, or vouches that the application rejects duplicates.
//!
//! Settings that [allow unchecked creations](provisioning::allows_unchecked_creations) search in the same way, and hold what
//! they find. Only the lack of evidence holds nobody there, except after a restore.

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
    check: Option<Check>,
    is_restored: bool,
    /// The last revision that may have changed the user's identifiers.
    set_in: u64,
}

/// The cheapest way to find every account that a creation could overwrite. A list always does.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Check {
    Name,
    NameAndEmail,
    List,
}

pub(super) enum Clearance {
    Granted,
    Found(Vec<RemoteUser>),
    Held(HoldReason),
    /// Until a new list may begin.
    Postponed(Duration),
}

/// Provisioning that is set up this soon after a restore may replace one that was lost. For a later one, searches suffice.
const RECOVERY: Lifetime = Lifetime::from_secs(30 * 24 * 3_600);
const MAX_SHOWN_CHARS: usize = 100;

impl Doubts {
    pub(super) const fn is_any(self) -> bool {
        self.check.is_some()
    }

    /// The hold of a user whom a list does not have.
    pub(super) const fn judge_list(self, is_whole: bool, shows_inactive: bool) -> Option<HoldReason> {
        if !self.is_any() || (is_whole && shows_inactive) {
            None
        } else if self.is_restored {
            Some(HoldReason::RestoredCreation)
        } else {
            Some(HoldReason::UncheckedCreation)
        }
    }
}

impl Target {
    /// `None` if the user has other identifiers by now: the rows do not say who has set the earlier ones.
    pub(super) fn find_doubts(
        &self,
        rows: &View,
        user: UserId,
        intended: &User,
    ) -> Result<Option<Doubts>, Failure> {
        if self.rejects_duplicates || level::of(rows)? < level::EVIDENCE {
            return Ok(Some(Doubts::default()));
        }
        let present = self.find_present_values(rows, user)?;
        if present.is_none_or(|present| creation_id(&present) != creation_id(intended)) {
            return Ok(None);
        }

        let restore = self.find_unchecked_restore(rows, user, &self.evidence_of(rows, user)?)?;
        let is_restored = restore.is_some_and(|at| self.settings.created_at <= at.plus(RECOVERY));
        let doubts_id = !provisioning::is_match_trusted(rows, self.account, user, &Source::Id)?;
        let doubts_name = restore.is_some() || !self.template.trusts_value(rows, user, &Field::USER_NAME)?;
        let doubts_email = intended.value(&Field::EMAIL).is_some()
            && (restore.is_some() || !self.template.trusts_value(rows, user, &Field::EMAIL)?);

        // No search is by ID, nor by name where accounts are matched by email address.
        let check = if is_restored || doubts_id || (doubts_name && intended.match_email().is_some()) {
            Some(Check::List)
        } else if doubts_email {
            Some(Check::NameAndEmail)
        } else {
            doubts_name.then_some(Check::Name)
        };

        let user_revision = user::find(rows, self.account, user)?.map_or(0, |row| row.revision);
        let attributes_revision = attributes::find(rows, self.account, user)?.map_or(0, |row| row.revision);
        Ok(Some(Doubts { check, is_restored, set_in: user_revision.max(attributes_revision) }))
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
        let needs_email = doubts.check == Some(Check::NameAndEmail);
        let mut is_searched = doubts.check == Some(Check::Name);
        if let Some(email) = intended.value(&Field::EMAIL) {
            match self.observe(user.uuid(), scim.find_users_by_email(email).await)? {
                EmailSearch::Found(accounts) => return Ok(Clearance::Found(accounts)),
                EmailSearch::NoMatch => is_searched |= needs_email,
                EmailSearch::Unsupported => {}
            }
        }
        if is_searched && self.test_searches(scim, user, needs_email).await? {
            return Ok(Clearance::Granted);
        }

        if let Some(delay) = self.complete_index(scim, index, user, doubts.set_in).await? {
            return Ok(Clearance::Postponed(delay));
        }
        let accounts = self.search_index(scim, index, user, intended).await?;
        if !accounts.is_empty() {
            return Ok(Clearance::Found(accounts));
        }

        let hold = doubts.judge_list(index.is_whole(), index.shows_inactive);
        let Some(reason) = hold.filter(|reason| !self.target.waives(*reason)) else {
            return Ok(Clearance::Granted);
        };
        // Even a part of the list may have had an inactive account to search for.
        let is_absent = is_searched && self.test_searches(scim, user, needs_email).await?;
        Ok(if is_absent { Clearance::Granted } else { Clearance::Held(reason) })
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
