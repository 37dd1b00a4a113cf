//! The new link of a user while a round works on it. One command stores the drafts of a round.

use conclave_cluster::state::View;
use conclave_scim::outbound::{Error, RemoteUser, User};
use tokio::time::Duration;

use super::agenda::{Agenda, Lane};
use super::plan::{MemberChange, set_error};
use super::schedule::{Fingerprint, Priority, Retry, Schedule};
use super::target::Target;
use super::worker::{Halt, Host, Worker};
use crate::domain::provisioning::{Entry, Evidence, Finding, Hold, HoldReason, Outcome, Progress, UserLink};
use crate::domain::{GroupId, Rejection, Stored, Timestamp, UserId, level};

pub(super) struct Draft {
    pub(super) user: UserId,
    /// A blank link without a hold stands for none.
    pub(super) link: UserLink,
    pub(super) evidence: Evidence,
    /// The restore that may have brought the user back after leaving.
    pub(super) unchecked_restore: Option<Timestamp>,
    /// Whether the user only leaves groups in this round.
    pub(super) is_step_skipped: bool,
    pub(super) member_changes: Vec<(GroupId, MemberChange)>,
    pub(super) next: Next,
    stored: Option<Stored<UserLink>>,
    /// `None` if the feature level is too low to store any.
    stored_evidence: Option<Evidence>,
    fingerprint: Fingerprint,
}

/// When the user is looked at again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Next {
    /// At once if the link has changed, because it may announce another step.
    IfChanged,
    AtOnce,
    After(Duration),
    Retry(Retry),
}

/// The schedule that a lane takes its users from.
pub(super) type Source = fn(&mut Agenda) -> &mut Schedule<UserId>;

/// When to look again whether the other lane has finished its request about a user.
pub(super) const AFTER_CLAIM: Duration = Duration::from_millis(100);

impl Draft {
    pub(super) fn load(
        target: &Target,
        rows: &View,
        user: UserId,
        fingerprint: Fingerprint,
    ) -> Result<Self, Rejection> {
        let stored = target.find_link(rows, user)?;
        let evidence = target.evidence_of(rows, user)?;
        Ok(Self {
            user,
            link: stored.as_ref().map_or_else(blank_link, |row| row.value.clone()),
            unchecked_restore: target.find_unchecked_restore(rows, user, &evidence)?,
            is_step_skipped: false,
            member_changes: Vec::new(),
            next: Next::IfChanged,
            stored_evidence: (level::of(rows)? >= level::EVIDENCE).then(|| evidence.clone()),
            evidence,
            stored,
            fingerprint,
        })
    }

    pub(super) const fn can_hold(&self) -> bool {
        self.stored_evidence.is_some()
    }

    pub(super) fn replace_link(&mut self, link: Option<UserLink>) {
        self.link = link.unwrap_or_else(blank_link);
    }

    /// Sets another remote user, whose memberships are unknown.
    pub(super) fn set_remote_id(&mut self, remote_id: Option<String>) {
        self.link.remote_id = remote_id;
        self.evidence = Evidence {
            checked_restore: self.evidence.checked_restore,
            confirmed_creation: self.evidence.confirmed_creation.take(),
            ..Evidence::default()
        };
        self.member_changes.clear();
        for member in &mut self.link.groups {
            member.is_confirmed = false;
        }
    }

    pub(super) fn set_name(&mut self, user: &User) {
        user.user_name().clone_into(&mut self.link.user_name);
        self.link.match_email = user.match_email().map(str::to_owned);
    }

    /// Says that no account there is ours, so none is deactivated with the user.
    pub(super) fn unlink(&mut self) {
        self.set_remote_id(None);
        self.link.progress = Progress::Unsent;
        self.link.groups.clear();
    }

    /// Notes a response about the linked account. `None` if that is active.
    pub(super) fn note_account(&mut self, shown: &RemoteUser) -> Option<Outcome> {
        self.evidence.has_shown_active |= shown.is_active();
        Outcome::of_active(shown.active(), self.evidence.has_shown_active)
    }

    /// For a read that follows no accepted request. Its 404 adds nothing to what is known: the token may be another workspace's.
    pub(super) fn judge_read(&self, outcome: Outcome) -> Outcome {
        if outcome != Outcome::Gone {
            return outcome;
        }
        self.evidence.judge(&self.link).map_or(Outcome::NoMatch, |known| known.outcome)
    }

    /// An outcome that repeats keeps its time, so that nothing has to be stored.
    pub(super) fn set_deactivated(&mut self, outcome: Outcome, is_read_back: bool, now: Timestamp) {
        let at = if let Progress::Deactivated { at, .. } = self.link.progress { at } else { now };
        self.link.progress = Progress::Deactivated { at, is_read_back };
        if self.evidence.deactivation.is_none_or(|known| known.outcome != outcome) {
            self.evidence.deactivation = Some(Finding { outcome, at: now });
        }
    }

    /// A hold that repeats keeps its time too.
    pub(super) fn hold(&mut self, reason: HoldReason, remote_id: &str, now: Timestamp) {
        let known = self.stored_evidence.as_ref().and_then(|evidence| evidence.hold.as_ref());
        let since = known.filter(|hold| hold.remote_id == remote_id).map_or(now, |hold| hold.since);
        self.evidence.hold = Some(Hold { reason, remote_id: remote_id.to_owned(), since });
        self.link.error = None;
    }

    /// An outage is an error of the application, not of the link.
    pub(super) fn fail(&mut self, error: &Error, retry: Retry, now: Timestamp) -> Result<(), Rejection> {
        self.next = Next::Retry(retry);
        if retry.is_outage() { Ok(()) } else { set_error(&mut self.link.error, &error.to_string(), now) }
    }

    pub(super) const fn has_failed(&self) -> bool {
        matches!(self.next, Next::Retry(_))
    }

    /// `None` if there is nothing to store.
    fn to_entry(&self) -> Option<Entry<UserId, UserLink>> {
        let link = Some(&self.link).filter(|link| **link != blank_link() || self.evidence.hold.is_some());
        let revision = self.stored.as_ref().map(|row| row.revision);
        let has_new_evidence = link
            .zip(self.stored_evidence.as_ref())
            .is_some_and(|(link, stored)| self.evidence.clone().fitted_to(link) != *stored);

        let is_changed = has_new_evidence || link != self.stored.as_ref().map(|row| &row.value);
        is_changed.then(|| Entry { id: self.user, revision, link: link.cloned() })
    }

    /// The priority of the user's next step.
    fn choose_priority(&self, agenda: &Agenda, lane: Lane) -> Priority {
        if lane != Lane::Update {
            Priority::Recent
        } else if agenda.round_urgency < Priority::Recent || !agenda.pace.is_limited() {
            agenda.round_urgency
        } else if matches!(self.link.progress, Progress::Active { .. }) {
            // Rounds are small under a rate limit. In the backlog, new members gather for one request.
            Priority::Backlog
        } else {
            Priority::Begun
        }
    }

    /// If the round was not complete, the draft may lack requests, or was not stored.
    fn schedule(&self, agenda: &mut Agenda, source: Source, priority: Priority, is_complete: bool) {
        match self.next {
            Next::Retry(retry) if is_complete || retry.is_outage() => {
                source(agenda).defer(self.user, retry, self.fingerprint);
            }
            Next::After(delay) if is_complete => source(agenda).postpone(self.user, delay),
            Next::IfChanged if is_complete && self.to_entry().is_none() => {
                source(agenda).settle(self.user);
                agenda.compare_again(self.user);
            }
            Next::IfChanged | Next::AtOnce | Next::After(_) | Next::Retry(_) => {
                source(agenda).push(self.user, priority);
            }
        }
    }
}

impl<H: Host> Worker<H> {
    /// Stores the drafts, even if the round was halted: their requests were sent. Then schedules their next steps.
    pub(super) async fn finish_round(
        &self,
        drafts: &[Draft],
        source: Source,
        sent: Result<(), Halt>,
    ) -> Result<(), Halt> {
        let entries = drafts.iter().filter_map(Draft::to_entry).collect();
        let evidence = drafts.iter().map(|draft| (draft.user, draft.evidence.clone())).collect();
        let stored = self.store_links(entries, evidence).await;

        let result = stored.and(sent);
        self.agenda.with(|agenda| {
            for draft in drafts {
                let priority = draft.choose_priority(agenda, self.lane);
                draft.schedule(agenda, source, priority, result.is_ok());
            }
        });
        result
    }

    /// The next user of a round. Nobody comes twice, because the rows do not show the first draft yet.
    pub(super) fn take_user(&self, drafts: &[Draft], source: Source) -> Option<UserId> {
        self.agenda.with(|agenda| {
            let user = source(agenda).pop()?;
            if drafts.iter().any(|draft| draft.user == user) {
                source(agenda).push(user, Priority::Recent);
                return None;
            }
            Some(user)
        })
    }

    /// For a user who was taken, but has got no draft.
    pub(super) fn put_back(&self, user: UserId, source: Source) {
        self.agenda.with(|agenda| source(agenda).push(user, Priority::Recent));
    }
}

const fn blank_link() -> UserLink {
    UserLink::new(String::new())
}
