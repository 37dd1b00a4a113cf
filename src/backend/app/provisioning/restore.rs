//! Holds the accounts that a restore would reactivate: the backup may enable users who have left since.

use super::draft::Draft;
use super::plan::is_open;
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::Timestamp;
use crate::domain::provisioning::{HoldReason, Outcome, Progress};

impl<H: Host> Worker<H> {
    pub(super) async fn check_restore(
        &self,
        scim: &mut Scim<H>,
        draft: &mut Draft,
        remote_id: &str,
    ) -> Result<(), Halt> {
        let outcome = self.read_outcome(scim, draft, remote_id).await?;
        if draft.pass_restore(remote_id, outcome, self.host.now()) && !is_open(&draft.link) {
            self.announce(draft);
        }
        Ok(())
    }
}

impl Draft {
    /// Returns whether the linked account may be changed, and holds it otherwise. `outcome` is `None` if it is active.
    pub(super) fn pass_restore(&mut self, remote_id: &str, outcome: Option<Outcome>, now: Timestamp) -> bool {
        let has_left =
            matches!(self.link.progress, Progress::Deactivating { .. } | Progress::Deactivated { .. });
        let ended =
            outcome.filter(|outcome| self.unchecked_restore.is_some() && (has_left || outcome.is_verified()));
        let Some(outcome) = ended else {
            self.release();
            return true;
        };

        self.set_deactivated(self.judge_read(outcome), true, now);
        self.hold(HoldReason::Reactivation, remote_id, now);
        false
    }

    /// Notes that nothing about the user needs a confirmation.
    fn release(&mut self) {
        self.evidence.checked_restore = self.unchecked_restore.or(self.evidence.checked_restore);
        self.evidence.hold = None;
    }
}
