//! Compares users with their links, and hands those who need a request to the other lanes. It sends nothing.

use std::collections::BTreeMap;
use std::sync::Arc;

use conclave_cluster::state::View;

use super::agenda::Pass;
use super::plan::{Plan, Planner, Step};
use super::schedule::Priority;
use super::target::Target;
use super::worker::{Halt, Host, Worker};
use crate::app::Failure;
use crate::domain::provisioning::{Entry, Evidence, State, UserLink};
use crate::domain::{Timestamp, UserId, user};

/// What one round compares.
struct Batch {
    rows: View,
    changed: Vec<UserId>,
    link_pass: Pass,
    user_pass: Pass,
}

#[derive(Default)]
struct Findings {
    /// The links whose deactivation begins to wait, or no longer does.
    entries: Vec<Entry<UserId, UserLink>>,
    evidence: BTreeMap<UserId, Evidence>,
    leavers: Vec<(UserId, Priority)>,
    users: Vec<(UserId, Priority)>,
    /// The end of each page, if another one may follow.
    last_link: Option<UserId>,
    last_user: Option<UserId>,
}

// A round takes some tens of milliseconds, so a single leaver never waits long for a wide change.
const MAX_CHANGED: usize = 500;
const LINKS_PER_PAGE: usize = 2_000;
const USERS_PER_PAGE: usize = 250;

impl<H: Host> Worker<H> {
    pub(super) async fn compare_users(&self) -> Result<(), Halt> {
        let (batch, recent) = self.agenda.with(|agenda| {
            let recent = agenda.changed.count_recent();
            let changed = std::iter::from_fn(|| agenda.changed.pop()).take(MAX_CHANGED).collect();
            let rows = agenda.rows.clone();
            (Batch { rows, changed, link_pass: agenda.link_pass, user_pass: agenda.user_pass }, recent)
        });
        if batch.changed.is_empty() && !batch.link_pass.is_running && !batch.user_pass.is_running {
            return Ok(());
        }

        let changed = batch.changed.clone();
        let result = self.compare_batch(batch, recent).await;
        if result.is_err() {
            self.agenda.with(|agenda| {
                for user in changed {
                    agenda.changed.push(user, Priority::Recent);
                }
            });
        }
        result
    }

    /// The first `recent` users of the batch have that priority.
    async fn compare_batch(&self, batch: Batch, recent: usize) -> Result<(), Halt> {
        // The settings from before a restore would deactivate the users whom the backup lacks.
        if !self.target.is_current(&batch.rows)? {
            return Err(Halt::Interrupted);
        }

        let has_links = batch.link_pass.is_running;
        let has_users = batch.user_pass.is_running;
        let target = Arc::clone(&self.target);
        let now = self.host.now();
        let findings = self.host.scan(move || batch.compare(&target, recent, now)).await??;

        let Findings { entries, evidence, leavers, users, last_link, last_user } = findings;
        self.store_links(entries, evidence).await?;
        self.agenda.with(|agenda| {
            for (user, priority) in leavers {
                agenda.leavers.push(user, priority);
            }
            for (user, priority) in users {
                agenda.users.push(user, priority);
            }
            if has_links {
                agenda.link_pass.advance(last_link);
            }
            if has_users {
                agenda.user_pass.advance(last_user);
            }
        });
        Ok(())
    }
}

impl Batch {
    fn compare(&self, target: &Target, recent: usize, now: Timestamp) -> Result<Findings, Failure> {
        let rows = &self.rows;
        let groups = target.list_remote_groups(rows)?;
        let planner = Planner { target, rows, groups: &groups, now };
        let mut findings = Findings::default();

        for (index, user) in self.changed.iter().copied().enumerate() {
            let priority = if index < recent { Priority::Recent } else { Priority::Backlog };
            findings.add(user, planner.plan(user, false)?, priority);
        }

        if self.link_pass.is_running {
            let page = target.list_links(rows, self.link_pass.after, LINKS_PER_PAGE)?;
            findings.last_link = page.get(LINKS_PER_PAGE - 1).map(|(user, _)| *user);
            for (user, link) in page {
                if link.value.waiting_since().is_some() || !target.wants_user(rows, user)? {
                    findings.add(user, planner.plan(user, false)?, Priority::Backlog);
                }
            }
        }

        // The end of a pause begins another pass.
        if self.user_pass.is_running && target.settings.state != State::Paused {
            let page = user::list(rows, target.account, self.user_pass.after, USERS_PER_PAGE)?;
            findings.last_user = page.get(USERS_PER_PAGE - 1).map(|row| row.value.id);
            for user in page.iter().map(|row| row.value.id) {
                findings.add(user, planner.plan(user, false)?, Priority::Backlog);
            }
        }
        Ok(findings)
    }
}

impl Findings {
    fn add(&mut self, user: UserId, plan: Plan, priority: Priority) {
        let was_waiting = plan.stored.as_ref().is_some_and(|row| row.value.waiting_since().is_some());
        let is_waiting = match &plan.step {
            Step::Store(link) => link.as_ref().is_some_and(|link| link.waiting_since().is_some()),
            Step::Deactivate => true,
            Step::Done
            | Step::Link(_)
            | Step::Update { .. }
            | Step::Check { .. }
            | Step::CheckRestore { .. }
            | Step::ReadBack { .. } => false,
        };
        let has_other_work =
            !matches!(plan.step, Step::Done | Step::Deactivate) || !plan.member_changes.is_empty();

        if is_waiting {
            self.leavers.push((user, priority));
        }
        if has_other_work && (was_waiting || !is_waiting) {
            self.users.push((user, plan.raise_priority(priority)));
        }
        if is_waiting != was_waiting
            && let Step::Store(link) = plan.step
        {
            self.evidence.insert(user, plan.evidence);
            self.entries.push(Entry { id: user, revision: plan.stored.map(|row| row.revision), link });
        }
    }
}
