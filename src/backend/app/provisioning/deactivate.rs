//! Deactivates users in an application. This lane does nothing else, so no other request delays a deactivation.

use conclave_scim::outbound::{Deactivation, Error};
use tokio::time::{Duration, Instant};

use super::agenda::Lane;
use super::draft::{AFTER_CLAIM, Draft, Source};
use super::schedule::{Fingerprint, Priority, Retry};
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::UserId;
use crate::domain::provisioning::{MAX_ENTRIES, Outcome, list_waiting};

const LEAVERS: Source = |agenda| &mut agenda.leavers;
/// After this time, the results are stored: an administrator is waiting for them.
const ROUND: Duration = Duration::from_millis(200);
const MANY_LEAVERS: usize = 5;
pub(super) const STILL_ACTIVE: &str =
    "The application has accepted the deactivation, but the user is still active.";

impl<H: Host> Worker<H> {
    pub(super) async fn deactivate_users(&self, scim: &mut Scim<H>) -> Result<(), Halt> {
        let mut drafts = Vec::new();
        let sent = self.send_deactivations(scim, &mut drafts).await;
        let result = self.finish_round(&drafts, LEAVERS, sent).await;

        // They leave their groups next, and are read back.
        self.agenda.with(|agenda| {
            for draft in &drafts {
                let priority = if draft.link.groups.is_empty() { Priority::Recent } else { Priority::Urgent };
                agenda.users.push(draft.user, priority);
            }
        });
        result
    }

    async fn send_deactivations(&self, scim: &mut Scim<H>, drafts: &mut Vec<Draft>) -> Result<(), Halt> {
        let deadline = Instant::now() + ROUND;
        for _ in 0..MAX_ENTRIES {
            let Some(user) = self.take_user(drafts, LEAVERS) else { break };
            let Some(_claim) = self.claim(user) else {
                self.agenda.with(|agenda| {
                    agenda.leavers.postpone(user, AFTER_CLAIM);
                    agenda.pace.overtaken.insert(Lane::Update);
                });
                continue;
            };
            let Some(mut draft) =
                self.begin_deactivation(user).inspect_err(|_| self.put_back(user, LEAVERS))?
            else {
                continue;
            };

            let result = match self.deactivate_user(scim, &mut draft).await {
                Err(Halt::Remote(error)) => draft
                    .fail(&error, Retry::after_any(&error, Retry::Removal), self.host.now())
                    .map_err(Halt::from),
                other => other,
            };
            drafts.push(draft);
            result?;
            if Instant::now() >= deadline {
                break;
            }
        }
        Ok(())
    }

    /// `None` if nothing is to be sent now.
    fn begin_deactivation(&self, user: UserId) -> Result<Option<Draft>, Halt> {
        let rows = self.current_rows()?;
        let stored = self.target.find_link(&rows, user)?;
        let since = stored.as_ref().and_then(|row| row.value.waiting_since());
        // A restore enables users who have really left.
        let is_back = self.target.is_active() && self.target.wants_user(&rows, user)?;
        if since.is_none() || is_back {
            self.agenda.with(|agenda| {
                agenda.leavers.settle(user);
                agenda.compare_again(user);
            });
            return Ok(None);
        }

        let fingerprint = Fingerprint::of(&since);
        let is_waiting = self.agenda.with(|agenda| agenda.leavers.is_waiting(user, fingerprint));
        Ok((!is_waiting).then(|| Draft::load(&self.target, &rows, user, fingerprint)).transpose()?)
    }

    async fn deactivate_user(&self, scim: &mut Scim<H>, draft: &mut Draft) -> Result<(), Halt> {
        let Some(remote_id) = draft.link.remote_id.clone() else {
            if self.agenda.with(|agenda| agenda.uncreated.remove(&draft.user)) {
                draft.unlink();
                return Ok(());
            }
            return self.search_leaver(scim, draft).await;
        };
        let seen = self.observe(draft.user.uuid(), scim.deactivate_user(&remote_id).await);
        if matches!(seen, Err(Halt::Remote(Error::NotFound))) {
            return self.search_leaver(scim, draft).await;
        }
        let mut outcome = judge_deactivation(seen?, draft.evidence.has_shown_active);

        // An application that only echoes deactivations would otherwise never be reported.
        if draft.link.error.is_some() && outcome != Outcome::Accepted {
            outcome = self
                .read_outcome(scim, draft, &remote_id)
                .await?
                .ok_or_else(|| Halt::rejected(STILL_ACTIVE))?;
        }

        // The read-back searches too, so this search may yield to other leavers, or fail.
        let waiting =
            list_waiting(&self.host.view(), self.target.account, self.target.settings.id, MANY_LEAVERS)?;
        if waiting.len() < MANY_LEAVERS {
            outcome = self.check_second_account(scim, draft, outcome).await.unwrap_or(outcome);
        }
        self.confirm_deactivation(draft, outcome);
        Ok(())
    }

    /// For a user whose creation got no response, or whose ID the application does not know. A match is only linked here.
    async fn search_leaver(&self, scim: &mut Scim<H>, draft: &mut Draft) -> Result<(), Halt> {
        let was_linked = draft.link.remote_id.is_some();
        let mut found = self.search_stored_name(scim, draft).await?;
        if found.is_none() {
            found = self.search_email(scim, draft).await?;
        }
        let Some(found) = found else {
            self.confirm_deactivation(draft, Outcome::NoMatch);
            return Ok(());
        };

        if draft.link.remote_id.as_ref() == Some(&found.account.id) {
            let outcome = draft.note_account(&found.account).ok_or(Halt::Remote(Error::NotFound))?;
            self.confirm_deactivation(draft, outcome);
            return Ok(());
        }

        // The failure delays the next attempt, in case the application knows this ID no better.
        if self.adopt(draft, &found) && was_linked { Err(Halt::Remote(Error::NotFound)) } else { Ok(()) }
    }

    fn confirm_deactivation(&self, draft: &mut Draft, outcome: Outcome) {
        draft.set_deactivated(outcome, false, self.host.now());
        draft.link.error = None;
    }
}

pub(super) fn judge_deactivation(seen: Deactivation, has_shown_active: bool) -> Outcome {
    match seen {
        Deactivation::Inactive => Outcome::Inactive,
        Deactivation::WithoutActive => {
            Outcome::of_active(None, has_shown_active).unwrap_or(Outcome::ActiveNotShown)
        }
        Deactivation::Gone => Outcome::Gone,
        Deactivation::Unreadable => Outcome::Accepted,
    }
}
