//! Takes the planned steps of users: updates and checks them, and reads deactivations back.

use conclave_scim::outbound::{Error, RemoteUser, User};
use tokio::time::{Duration, Instant};

use super::agenda::Lane;
use super::draft::{AFTER_CLAIM, Draft, Next, Source};
use super::plan::{MemberChange, Planner, Step, set_error};
use super::resource::digest;
use super::schedule::{Priority, Retry};
use super::target::RemoteGroups;
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::provisioning::{MAX_ENTRIES, Outcome, Progress};
use crate::domain::{GroupId, Timestamp, UserId};

const USERS: Source = |agenda| &mut agenda.users;
/// After this time, a round takes no more users.
const ROUND: Duration = Duration::from_secs(1);
/// No user has this digest, so an update follows.
const OUTDATED: [u8; 16] = [0; 16];

impl<H: Host> Worker<H> {
    /// Takes the next step for some users, and changes their memberships together.
    pub(super) async fn send_users(&self, scim: &mut Scim<H>) -> Result<(), Halt> {
        if !self.agenda.with(|agenda| agenda.users.is_due()) {
            return Ok(());
        }
        // Only this lane changes them.
        let groups = self.target.list_remote_groups(&self.current_rows()?)?;

        let mut drafts = Vec::new();
        let mut sent = self.take_steps(scim, &groups, &mut drafts).await;
        if sent.is_ok() {
            sent = self.send_members(scim, &groups, &mut drafts).await;
        }

        // A failure of another kind would begin the delays of the skipped step anew.
        for draft in drafts.iter_mut().filter(|draft| draft.is_step_skipped && draft.has_failed()) {
            draft.next = Next::Retry(Retry::Outage(None));
        }
        self.finish_round(&drafts, USERS, sent).await
    }

    /// Reads the linked account. `None` if it is active.
    pub(super) async fn read_outcome(
        &self,
        scim: &mut Scim<H>,
        draft: &mut Draft,
        remote_id: &str,
    ) -> Result<Option<Outcome>, Halt> {
        match self.observe(draft.user.uuid(), scim.get_user(remote_id).await) {
            Err(Halt::Remote(Error::NotFound)) => Ok(Some(Outcome::Gone)),
            other => Ok(draft.note_account(&other?)),
        }
    }

    async fn take_steps(
        &self,
        scim: &mut Scim<H>,
        groups: &RemoteGroups,
        drafts: &mut Vec<Draft>,
    ) -> Result<(), Halt> {
        let deadline = Instant::now() + ROUND;
        for _ in 0..MAX_ENTRIES {
            // The members of a round are changed at its end, so no creation may share a round with a removal.
            if self.agenda.with(|agenda| agenda.users.urgency() != agenda.round_urgency) {
                break;
            }
            let Some(user) = self.take_user(drafts, USERS) else { break };
            let Some(_claim) = self.claim(user) else {
                self.wait_for_deactivation(user)?;
                continue;
            };
            let Some((mut draft, step)) =
                self.begin_step(user, groups).inspect_err(|_| self.put_back(user, USERS))?
            else {
                continue;
            };

            let is_read_back = matches!(step, Step::ReadBack { .. });
            let result = match self.take_step(scim, &mut draft, step).await {
                Err(Halt::Remote(error)) => {
                    let retry = if is_read_back {
                        Retry::after_any(&error, Retry::Removal)
                    } else {
                        Retry::after(&error)
                    };
                    if retry.is_outage() {
                        self.agenda.with(|agenda| agenda.stalled_users.insert(user));
                    }
                    draft.fail(&error, retry, self.host.now()).map_err(Halt::from)
                }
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

    /// A deactivation that waits for a rate limit is given up if the user is back.
    fn wait_for_deactivation(&self, user: UserId) -> Result<(), Halt> {
        self.agenda.with(|agenda| agenda.users.postpone(user, AFTER_CLAIM));

        let link = self.target.find_link(&self.host.view(), user)?;
        if link.is_none_or(|row| row.value.waiting_since().is_none()) {
            self.agenda.with(|agenda| agenda.pace.overtaken.insert(Lane::Deactivate));
        }
        Ok(())
    }

    /// `None` if the same has failed, and is not due again.
    fn begin_step(&self, user: UserId, groups: &RemoteGroups) -> Result<Option<(Draft, Step)>, Halt> {
        let rows = self.current_rows()?;
        let is_unchecked = self.agenda.with(|agenda| agenda.unchecked_users.contains(&user));
        let planner = Planner { target: &self.target, rows: &rows, groups, now: self.host.now() };
        let plan = planner.plan(user, is_unchecked)?;
        if self.agenda.with(|agenda| agenda.users.is_waiting(user, plan.fingerprint)) {
            return Ok(None);
        }

        let mut draft = Draft::load(&self.target, &rows, user, plan.fingerprint)?;
        draft.evidence = plan.evidence;
        draft.member_changes = plan.member_changes;

        // An outage ends the round before its removals. So these take turns with a request that always times out.
        let is_removal = |(_, change): &(GroupId, MemberChange)| *change == MemberChange::Remove;
        let was_stalled = !matches!(plan.step, Step::Store(_))
            && self.agenda.with(|agenda| agenda.stalled_users.remove(&user));
        if was_stalled && draft.member_changes.iter().any(is_removal) {
            draft.member_changes.retain(is_removal);
            draft.is_step_skipped = true;
        }
        Ok(Some((draft, plan.step)))
    }

    async fn take_step(&self, scim: &mut Scim<H>, draft: &mut Draft, step: Step) -> Result<(), Halt> {
        if draft.is_step_skipped {
            return Ok(());
        }

        match step {
            Step::Done => {}
            Step::Store(link) => {
                draft.replace_link(link);
                return Ok(());
            }
            Step::Link(intended) => {
                Box::pin(self.link_user(scim, draft, &intended)).await?;
                if matches!(draft.next, Next::After(_)) {
                    // A held user who waits for a new list is still unchecked.
                    return Ok(());
                }
            }
            Step::Update { remote_id, intended } => {
                self.update_user(scim, draft, &remote_id, &intended).await?;
            }
            Step::Check { remote_id, intended } => {
                self.check_user(scim, draft, &remote_id, &intended).await?;
            }
            Step::CheckRestore { remote_id } => {
                self.check_restore(scim, draft, &remote_id).await?;
                if draft.evidence.hold.is_none() {
                    // The digest may be as old as the backup.
                    self.agenda.with(|agenda| agenda.unchecked_users.insert(draft.user));
                    return Ok(());
                }
            }
            Step::Deactivate => self.agenda.with(|agenda| agenda.leavers.push(draft.user, Priority::Recent)),
            Step::ReadBack { due_at } => self.read_back(scim, draft, due_at).await?,
        }
        self.agenda.with(|agenda| agenda.unchecked_users.remove(&draft.user));
        Ok(())
    }

    async fn update_user(
        &self,
        scim: &mut Scim<H>,
        draft: &mut Draft,
        remote_id: &str,
        intended: &User,
    ) -> Result<(), Halt> {
        self.agenda.with(|agenda| agenda.uncreated.remove(&draft.user));
        let result = self.observe(draft.user.uuid(), scim.update_user(remote_id, intended).await);
        if matches!(result, Err(Halt::Remote(Error::NotFound))) {
            draft.set_remote_id(None);
        }
        if matches!(result, Err(Halt::Remote(Error::Conflict { .. })))
            && let Some(temporary) = self.free_swapped_name(scim, draft, remote_id, intended).await?
        {
            draft.set_name(&temporary);
            return Ok(());
        }
        let shown = result?;

        // Not earlier: the new name may be somebody else's there. An account keeps a name that the user lacks.
        let lacks_email = scim.dialect().matches_by_email() && intended.match_email().is_none();
        if !lacks_email && !intended.user_name().is_empty() {
            draft.set_name(intended);
        }
        self.confirm(draft, intended, shown.as_ref())
    }

    async fn check_user(
        &self,
        scim: &mut Scim<H>,
        draft: &mut Draft,
        remote_id: &str,
        intended: &User,
    ) -> Result<(), Halt> {
        match self.observe(draft.user.uuid(), scim.get_user(remote_id).await) {
            Ok(found) => {
                draft.note_account(&found);
                if !found.has_drifted_from(intended) {
                    return Ok(());
                }
            }
            Err(Halt::Remote(Error::NotFound)) => draft.set_remote_id(None),
            Err(halt) => return Err(halt),
        }
        self.announce(draft);
        Ok(())
    }

    async fn read_back(&self, scim: &mut Scim<H>, draft: &mut Draft, due_at: Timestamp) -> Result<(), Halt> {
        let now = self.host.now();
        if now < due_at {
            draft.next = Next::After(Duration::from_millis(due_at.0 - now.0));
            return Ok(());
        }

        let outcome = if let Some(remote_id) = draft.link.remote_id.clone() {
            self.read_outcome(scim, draft, &remote_id).await?
        } else if let Some(found) = self.search_stored_name(scim, draft).await? {
            if !self.adopt(draft, &found) {
                return Ok(());
            }
            None
        } else {
            Some(Outcome::NoMatch)
        };

        if let Some(outcome) = outcome {
            let outcome = self.check_second_account(scim, draft, draft.judge_read(outcome)).await?;
            draft.set_deactivated(outcome, true, self.host.now());
        } else {
            draft.link.progress = Progress::Deactivating { since: now };
            set_error(&mut draft.link.error, "The user is active in the application again.", now)?;
        }
        Ok(())
    }

    pub(super) fn announce(&self, draft: &mut Draft) {
        if !matches!(draft.link.progress, Progress::Sending { .. }) {
            draft.link.progress = Progress::Sending { since: self.host.now() };
            draft.link.error = None;
        }
    }

    /// Fails if the account still grants more than `accepted`. An activation is stored first, or the user would join no group.
    pub(super) fn confirm(
        &self,
        draft: &mut Draft,
        accepted: &User,
        shown: Option<&RemoteUser>,
    ) -> Result<(), Halt> {
        draft.evidence.has_shown_active |= shown.is_some_and(RemoteUser::is_active);
        let digest = match shown.and_then(|shown| shown.find_excess_grant(accepted)) {
            None => digest(accepted),
            Some(_) if !draft.link.was_active => OUTDATED,
            Some(field) => {
                let detail = format!(
                    "The application keeps a value of {} that the user does not have. Change it there.",
                    field.name()
                );
                // Its reads may only lag behind, so the first retries follow soon.
                return Err(Halt::Remote(Error::Uncertain { detail }));
            }
        };

        draft.link.progress = Progress::Active { digest, at: self.host.now() };
        draft.link.was_active = true;
        draft.link.error = None;
        Ok(())
    }
}
