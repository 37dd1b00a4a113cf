//! Creates doubtful users inactive while the application may hide inactive accounts, one of which a creation could overwrite.
//!
//! # Why the link is marked first
//! An overwritten account has the user's `externalId`. After a lost response, only the mark says that this proves nothing.

use conclave_scim::outbound::{Error, Field, RemoteUser, User};
use futures_util::future::BoxFuture;

use super::creation::creation_id;
use super::draft::Draft;
use super::linking::Match;
use super::ownership::Ownership;
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::{self, HoldReason, Progress};
use crate::domain::{Timestamp, UserId};

/// In `Evidence::confirmed_creation`, it allows only an inactive creation. A link or a confirmation ends it. No `creation_id` equals it.
const MARK: &str = "inactive";
const MAX_CLOCK_SKEW_MS: u64 = 60_000;

impl Draft {
    pub(super) fn mark_cautious(&mut self) {
        self.evidence.confirmed_creation = Some(MARK.to_owned());
    }

    pub(super) fn is_cautious(&self) -> bool {
        self.evidence.confirmed_creation.as_deref() == Some(MARK)
    }

    /// Whether the account is inactive only because it was created so. A mark from a backup does not say that.
    pub(super) fn awaits_activation(&self, found: &Match) -> bool {
        let Progress::Sending { since } = self.link.progress else { return false };
        self.is_cautious()
            && found.ownership == Ownership::Created
            && self.unchecked_restore.is_none_or(|at| at < since)
    }
}

impl<H: Host> Worker<H> {
    /// Whether a search or a list has had an inactive account. A read by ID does not count.
    pub(super) fn shows_inactive(&self) -> bool {
        self.agenda.with(|agenda| agenda.inactive_shown_under) == Some(self.target.revision)
    }

    pub(super) fn note_listed(&self, account: &RemoteUser) {
        if account.active() == Some(false) {
            self.agenda.with(|agenda| agenda.inactive_shown_under = Some(self.target.revision));
        }
    }

    /// Whether the link must be marked before a creation. `None` if the user has other identifiers by now.
    pub(super) fn lacks_mark(&self, draft: &Draft, intended: &User) -> Result<Option<bool>, Halt> {
        let id = creation_id(intended);
        let is_confirmed = draft.evidence.confirmed_creation.as_ref() == Some(&id);
        if !draft.can_hold() || draft.is_cautious() || is_confirmed || self.shows_inactive() {
            return Ok(Some(false));
        }

        let rows = self.host.view();
        let present = self.target.find_present_values(&rows, draft.user)?;
        if present.is_none_or(|present| creation_id(&present) != id) {
            return Ok(None);
        }

        let mut is_trusted =
            provisioning::is_match_trusted(&rows, self.target.account, draft.user, &Source::Id)?;
        is_trusted &= !self.target.template.is_known_by_username(&rows, draft.user)?;
        for field in [Field::USER_NAME, Field::EMAIL] {
            if intended.value(&field).is_some() {
                is_trusted &= self.target.template.trusts_field(&rows, draft.user, &field)?;
            }
        }
        Ok(Some(!is_trusted || draft.unchecked_restore.is_some()))
    }

    /// Whether an account from this time is the result of a request that was sent at `sent_at`.
    pub(super) fn is_fresh(&self, created_ms: u64, sent_at: Timestamp) -> bool {
        let earliest = sent_at.0.saturating_sub(MAX_CLOCK_SKEW_MS);
        let latest = self.host.now().0.saturating_add(MAX_CLOCK_SKEW_MS);
        (earliest..=latest).contains(&created_ms)
    }

    /// Links or holds the account that an inactive creation has returned. An update activates it once the link is stored.
    pub(super) async fn finish_cautious_creation(
        &self,
        scim: &mut Scim<H>,
        draft: &mut Draft,
        intended: &User,
        mut found: Match,
        is_new: bool,
    ) -> Result<(), Halt> {
        let is_created = found.ownership == Ownership::Created;
        if is_new {
            // This only saves later users their extra requests, so it may fail.
            let _ = self.search_inactive(scim, draft, &found.account).await;
        }
        let is_proven = is_new || (is_created && self.test_visibility(scim, draft, &found.account).await?);

        // Activating an account that is gone would only lead here again. A new one gets one attempt, because reads may lag.
        let may_be_gone = is_created && !self.shows_inactive() && (!is_new || draft.link.error.is_some());
        if may_be_gone && self.is_gone(scim, draft.user, &found.account.id).await {
            draft.unlink();
            draft.hold(HoldReason::UncheckedCreation, &creation_id(intended), self.host.now());
            return Ok(());
        }

        if !is_proven {
            found.ownership = Ownership::Doubtful;
        }
        if self.adopt(draft, &found) {
            draft.release();
        }
        Ok(())
    }

    /// Doubts a match that an earlier inactive creation may have overwritten.
    pub(super) async fn review_match(
        &self,
        scim: &mut Scim<H>,
        draft: &Draft,
        found: Option<Match>,
    ) -> Result<Option<Match>, Halt> {
        let Some(found) = found else { return Ok(None) };
        if !draft.is_cautious() || matches!(found.ownership, Ownership::Doubtful | Ownership::Unproven) {
            return Ok(Some(found));
        }

        let is_held = draft.evidence.hold.as_ref().is_some_and(|hold| hold.remote_id == found.account.id);
        let is_written = found.ownership == Ownership::Created && draft.link.progress != Progress::Unsent;
        // The creation was rejected, as after a conflict with this account.
        let is_untouched = found.ownership == Ownership::Trusted && draft.link.progress == Progress::Unsent;
        let is_proven = !is_held
            && (is_untouched
                || self.shows_inactive()
                || (is_written && self.test_visibility(scim, draft, &found.account).await?));
        Ok(Some(if is_proven { found } else { Match { ownership: Ownership::Doubtful, ..found } }))
    }

    /// Deactivates an account that the creation has left active. Returns whether a search shows it then.
    /// Boxed, to stay within the compiler's recursion limit.
    fn test_visibility<'w>(
        &'w self,
        scim: &'w mut Scim<H>,
        draft: &'w Draft,
        account: &'w RemoteUser,
    ) -> BoxFuture<'w, Result<bool, Halt>> {
        Box::pin(async move {
            if account.active() != Some(false) {
                match self.observe(draft.user.uuid(), scim.deactivate_user(&account.id).await) {
                    Ok(_) | Err(Halt::Remote(Error::Rejected { .. } | Error::NotFound)) => {}
                    Err(halt) => return Err(halt),
                }
            }

            self.search_inactive(scim, draft, account).await?;
            Ok(self.shows_inactive())
        })
    }

    async fn search_inactive(
        &self,
        scim: &mut Scim<H>,
        draft: &Draft,
        account: &RemoteUser,
    ) -> Result<(), Halt> {
        let name = account.user_name().unwrap_or_else(|| draft.link.user_name.clone());
        let searched = scim.find_user(&name, draft.link.match_email.as_deref()).await;
        if let Some(shown) = self.observe(draft.user.uuid(), searched)? {
            self.note_listed(&shown);
        }
        Ok(())
    }

    async fn is_gone(&self, scim: &mut Scim<H>, user: UserId, remote_id: &str) -> bool {
        let read = scim.get_user(remote_id).await;
        matches!(self.observe(user.uuid(), read), Err(Halt::Remote(Error::NotFound)))
    }
}
