//! Deactivates users in an application. This lane does nothing else, so no other request delays a deactivation.

use conclave_scim::outbound::Error;
use tokio::time::{Duration, Instant};

use super::agenda::Lane;
use super::draft::{AFTER_CLAIM, Draft, Source};
use super::schedule::{Fingerprint, Priority, Retry};
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::UserId;
use crate::domain::provisioning::{MAX_ENTRIES, Progress};

const LEAVERS: Source = |agenda| &mut agenda.leavers;
/// After this time, the results are stored: an administrator is waiting for them.
const ROUND: Duration = Duration::from_millis(200);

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
        Ok((!is_waiting).then(|| Draft::new(user, stored, fingerprint)))
    }

    async fn deactivate_user(&self, scim: &mut Scim<H>, draft: &mut Draft) -> Result<(), Halt> {
        let Some(remote_id) = draft.link.remote_id.clone() else {
            return self.search_leaver(scim, draft).await;
        };
        let seen = self.observe(draft.user.uuid(), scim.deactivate_user(&remote_id).await);
        if matches!(seen, Err(Halt::Remote(Error::NotFound))) {
            return self.search_leaver(scim, draft).await;
        }
        seen?;

        // An application that accepts deactivations and ignores them would otherwise never be reported.
        if draft.link.error.is_some() && self.is_active_there(scim, draft.user, &remote_id).await? {
            return Err(Halt::rejected(
                "The application has accepted the deactivation, but the user is still active.",
            ));
        }
        self.confirm_deactivation(draft);
        Ok(())
    }

    /// For a user whose creation got no response, or whose ID the application does not know. A match is only linked here.
    async fn search_leaver(&self, scim: &mut Scim<H>, draft: &mut Draft) -> Result<(), Halt> {
        let Some(found) = self.search_own_user(scim, draft).await? else {
            self.confirm_deactivation(draft);
            return Ok(());
        };

        let was_linked = draft.link.remote_id.is_some();
        if draft.link.remote_id.as_ref() != Some(&found.id) {
            draft.set_remote_id(Some(found.id));
        } else if !found.is_active() {
            self.confirm_deactivation(draft);
            return Ok(());
        }
        // The failure delays the next attempt, in case the application knows this ID no better.
        if was_linked { Err(Halt::Remote(Error::NotFound)) } else { Ok(()) }
    }

    fn confirm_deactivation(&self, draft: &mut Draft) {
        draft.link.progress = Progress::Deactivated { at: self.host.now(), is_read_back: false };
        draft.link.error = None;
    }
}
