//! Links, creates, updates and checks users, and reads deactivations back.
//!
//! # Why the search comes before the first link
//! A link without a remote ID means that a creation may have arrived, so whoever has its name there is deactivated with the user.
//! It is stored only after a search has found nobody. So a leaver whose turn never came is not touched.

use conclave_scim::outbound::{Error, RemoteUser, User};
use tokio::time::{Duration, Instant};

use super::agenda::Lane;
use super::draft::{AFTER_CLAIM, Draft, Next, Source};
use super::plan::{Planner, Step, set_error};
use super::resource::digest;
use super::schedule::{Priority, Retry};
use super::target::RemoteGroups;
use super::worker::{Halt, Host, Scim, Worker};
use crate::domain::provisioning::{MAX_ENTRIES, Progress, UserLink};
use crate::domain::{Timestamp, UserId};

const USERS: Source = |agenda| &mut agenda.users;
/// After this time, a round takes no more users.
const ROUND: Duration = Duration::from_secs(1);
const TAKEN: &str = "The matching user in the application is linked to another user, perhaps a deleted one.";
const UNPROVEN: &str = "An account in the application has this username, but not the user's confirmed email address. \
                        If it is theirs, set the address there and sync. Otherwise change the username.";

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
        self.finish_round(&drafts, USERS, sent).await
    }

    /// The remote user with the name of the link, unless they belong to another link.
    pub(super) async fn search_own_user(
        &self,
        scim: &mut Scim<H>,
        draft: &Draft,
    ) -> Result<Option<RemoteUser>, Halt> {
        let UserLink { user_name, match_email, .. } = &draft.link;
        if user_name.is_empty() {
            return Ok(None);
        }

        self.check_turn()?;
        let found =
            self.observe(draft.user.uuid(), scim.find_user(user_name, match_email.as_deref()).await)?;
        let Some(found) = found else { return Ok(None) };
        let is_taken = self.check_owner(draft.user, &found)?;
        Ok((!is_taken).then_some(found))
    }

    pub(super) async fn is_active_there(
        &self,
        scim: &mut Scim<H>,
        user: UserId,
        remote_id: &str,
    ) -> Result<bool, Halt> {
        match self.observe(user.uuid(), scim.get_user(remote_id).await) {
            Err(Halt::Remote(Error::NotFound)) => Ok(false),
            other => Ok(other?.is_active()),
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

        let mut draft = Draft::new(user, plan.stored, plan.fingerprint);
        draft.member_changes = plan.member_changes;
        Ok(Some((draft, plan.step)))
    }

    async fn take_step(&self, scim: &mut Scim<H>, draft: &mut Draft, step: Step) -> Result<(), Halt> {
        match step {
            Step::Done => {}
            Step::Store(link) => {
                draft.replace_link(link);
                return Ok(());
            }
            Step::Link(intended) => self.link_user(scim, draft, &intended).await?,
            Step::Update { remote_id, intended } => {
                self.update_user(scim, draft, &remote_id, &intended).await?;
            }
            Step::Check { remote_id, intended } => {
                self.check_user(scim, draft, &remote_id, &intended).await?;
            }
            Step::Deactivate => self.agenda.with(|agenda| agenda.leavers.push(draft.user, Priority::Recent)),
            Step::ReadBack { due_at } => self.read_back(scim, draft, due_at).await?,
        }
        self.agenda.with(|agenda| agenda.unchecked_users.remove(&draft.user));
        Ok(())
    }

    /// Sends a search or a creation. A match is changed only in a later round, once its link is stored.
    async fn link_user(&self, scim: &mut Scim<H>, draft: &mut Draft, intended: &User) -> Result<(), Halt> {
        let link = &draft.link;
        let has_name =
            link.user_name == intended.user_name() && link.match_email.as_deref() == intended.match_email();
        let is_announced = matches!(link.progress, Progress::Sending { .. });
        let may_exist =
            is_announced || matches!(link.progress, Progress::Deactivated { is_read_back: false, .. });
        let is_absent = self.agenda.with(|agenda| agenda.absent.remove(&draft.user));
        if is_announced && has_name && is_absent {
            return self.create_user(scim, draft, intended).await;
        }

        if may_exist
            && !has_name
            && let Some(found) = self.search_own_user(scim, draft).await?
            && self.target.template.may_link(&self.host.view(), draft.user, intended, &found)?
        {
            draft.set_remote_id(Some(found.id));
            self.announce(draft);
            return Ok(());
        }
        self.search_user(scim, draft, intended).await
    }

    async fn search_user(&self, scim: &mut Scim<H>, draft: &mut Draft, intended: &User) -> Result<(), Halt> {
        let searched = scim.find_user(intended.user_name(), intended.match_email()).await;
        let found = self.observe(draft.user.uuid(), searched)?;

        set_name(&mut draft.link, intended);
        match found {
            Some(found) => {
                if !self.target.template.may_link(&self.host.view(), draft.user, intended, &found)? {
                    return Err(reject_match(draft, UNPROVEN));
                }
                self.adopt(draft, found)?;
            }
            None if self.is_name_taken(draft.user, intended)? => return Err(reject_match(draft, TAKEN)),
            None => {
                self.agenda.with(|agenda| agenda.absent.insert(draft.user));
            }
        }
        self.announce(draft);
        draft.next = Next::AtOnce;
        Ok(())
    }

    async fn create_user(&self, scim: &mut Scim<H>, draft: &mut Draft, intended: &User) -> Result<(), Halt> {
        let created = self.observe(draft.user.uuid(), scim.create_user(intended).await)?;
        let remote_id = created.id.clone();
        self.adopt(draft, created).inspect_err(|_| {
            self.agenda.with(|agenda| agenda.returned_ids.insert(intended.user_name().to_owned(), remote_id));
        })?;
        self.confirm(draft, intended);
        Ok(())
    }

    async fn update_user(
        &self,
        scim: &mut Scim<H>,
        draft: &mut Draft,
        remote_id: &str,
        intended: &User,
    ) -> Result<(), Halt> {
        let result = self.observe(draft.user.uuid(), scim.update_user(remote_id, intended).await);
        if matches!(result, Err(Halt::Remote(Error::NotFound))) {
            draft.set_remote_id(None);
        }
        if matches!(result, Err(Halt::Remote(Error::Conflict { .. })))
            && let Some(temporary) = self.free_swapped_name(scim, draft, remote_id, intended).await?
        {
            set_name(&mut draft.link, &temporary);
            return Ok(());
        }
        result?;

        // Not earlier: the new name may be somebody else's there. An account keeps a name that the user lacks.
        let lacks_email = scim.dialect().matches_by_email() && intended.match_email().is_none();
        if !lacks_email && !intended.user_name().is_empty() {
            set_name(&mut draft.link, intended);
        }
        self.confirm(draft, intended);
        Ok(())
    }

    async fn check_user(
        &self,
        scim: &mut Scim<H>,
        draft: &mut Draft,
        remote_id: &str,
        intended: &User,
    ) -> Result<(), Halt> {
        match self.observe(draft.user.uuid(), scim.get_user(remote_id).await) {
            Ok(found) if !found.has_drifted_from(intended) => return Ok(()),
            Ok(_) => {}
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

        let is_active = if let Some(remote_id) = draft.link.remote_id.clone() {
            self.is_active_there(scim, draft.user, &remote_id).await?
        } else if let Some(found) = self.search_own_user(scim, draft).await? {
            draft.set_remote_id(Some(found.id));
            true
        } else {
            false
        };

        if is_active {
            draft.link.progress = Progress::Deactivating { since: now };
            set_error(&mut draft.link.error, "The user is active in the application again.", now)?;
        } else if let Progress::Deactivated { is_read_back, .. } = &mut draft.link.progress {
            *is_read_back = true;
        }
        Ok(())
    }

    /// Links a remote user, unless they belong to another link.
    fn adopt(&self, draft: &mut Draft, remote: RemoteUser) -> Result<(), Halt> {
        if self.check_owner(draft.user, &remote)? {
            return Err(reject_match(draft, TAKEN));
        }
        draft.set_remote_id(Some(remote.id));
        Ok(())
    }

    /// Whether a remote user belongs to another link. That one is then compared with the application: some hide deactivated users
    /// from searches, and activate them again when their name is created.
    fn check_owner(&self, user: UserId, remote: &RemoteUser) -> Result<bool, Halt> {
        let rows = self.host.view();
        if let Some(owner) = self.target.find_owner(&rows, &remote.id)?.filter(|owner| *owner != user) {
            self.agenda.with(|agenda| agenda.check_user(owner));
        }
        Ok(self.target.is_taken(&rows, user, remote)?)
    }

    /// Whether creating this name has returned an account that still belongs to another link.
    fn is_name_taken(&self, user: UserId, intended: &User) -> Result<bool, Halt> {
        let returned = self.agenda.with(|agenda| agenda.returned_ids.get(intended.user_name()).cloned());
        let Some(remote_id) = returned else { return Ok(false) };
        Ok(self.target.find_owner(&self.host.view(), &remote_id)?.is_some_and(|owner| owner != user))
    }

    fn announce(&self, draft: &mut Draft) {
        if !matches!(draft.link.progress, Progress::Sending { .. }) {
            draft.link.progress = Progress::Sending { since: self.host.now() };
            draft.link.error = None;
        }
    }

    fn confirm(&self, draft: &mut Draft, accepted: &User) {
        draft.link.progress = Progress::Active { digest: digest(accepted), at: self.host.now() };
        draft.link.was_active = true;
        draft.link.error = None;
    }
}

/// The match is somebody else's, so it must not be deactivated with the user either.
fn reject_match(draft: &mut Draft, reason: &str) -> Halt {
    draft.link.progress = Progress::Unsent;
    draft.link.groups.clear();
    Halt::rejected(reason)
}

fn set_name(link: &mut UserLink, user: &User) {
    user.user_name().clone_into(&mut link.user_name);
    link.match_email = user.match_email().map(str::to_owned);
}
