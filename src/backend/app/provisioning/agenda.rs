//! What the leader has yet to do for one application. It is only in memory: a new leader finds it all again in the rows.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, PoisonError};

use conclave_cluster::state::View;
use tokio::time::Instant;
use uuid::Uuid;

use super::account_index::AccountIndex;
use super::caution::Visibility;
use super::pace::Pace;
use super::plan::MemberChange;
use super::schedule::{Backoff, Priority, Schedule};
use super::target::Target;
use crate::domain::provisioning::{Fault, FinishedSync};
use crate::domain::{GroupId, Timestamp, UserId};

/// The three kinds of work for an application. They run side by side, so none waits for a request of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Lane {
    /// Finds the users who need a request, and stores the status. It sends nothing, so it also runs during a pause.
    Compare,
    Deactivate,
    /// All other requests.
    Update,
}

/// An agenda that its lanes share.
#[derive(Clone, Debug)]
pub(super) struct SharedAgenda(Arc<Mutex<Agenda>>);

#[derive(Debug)]
pub(super) struct Agenda {
    pub(super) target: Arc<Target>,
    /// The rows of the last search. Each later change is reported, even if it is undone before anybody looks.
    pub(super) rows: View,
    /// Whether the settings are gone, or the account is closed or being restored.
    pub(super) is_dropped: bool,
    pub(super) busy: BTreeSet<Lane>,
    backoffs: BTreeMap<Lane, Backoff>,
    pub(super) pace: Pace,
    /// That of all users in the running round of the update lane.
    pub(super) round_urgency: Priority,

    /// The users to compare.
    pub(super) changed: Schedule<UserId>,
    /// The users whom a lane has found up to date. Its rows may have shown a passing state, so the next search compares them.
    settled: Vec<UserId>,
    /// All users are compared once `rows` has reached this revision.
    pub(super) compare_from: Option<u64>,
    /// Looks for leavers among all links, which is much faster than the pass over all users.
    pub(super) link_pass: Pass,
    pub(super) user_pass: Pass,
    /// When the status is next looked at.
    pub(super) review_at: Instant,

    pub(super) leavers: Schedule<UserId>,
    pub(super) users: Schedule<UserId>,
    pub(super) groups: Schedule<GroupId>,
    /// The queued orphaned accounts, by a hash of their remote IDs.
    pub(super) orphans: Schedule<Uuid>,
    /// The users whose last own request met an outage.
    pub(super) stalled_users: BTreeSet<UserId>,
    /// The group whose members met the last outage.
    pub(super) stalled_group: Option<(MemberChange, GroupId)>,
    /// The users about whom a request is on its way. Another one could overtake it.
    pub(super) claimed: BTreeSet<UserId>,
    /// The users whom a search has just not found, and who can be created without another one, with the revision of the
    /// settings and the `creation_id`.
    pub(super) absent: BTreeMap<UserId, (u64, String)>,
    pub(super) account_index: Option<AccountIndex>,
    pub(super) visibility: Visibility,
    /// The users whose link announces a creation, although none can have arrived.
    pub(super) uncreated: BTreeSet<UserId>,
    /// By `userName`, the remote ID of another link that a creation has returned. Repeating it would activate that account again.
    pub(super) returned_ids: BTreeMap<String, String>,

    pub(super) sync: Option<RunningSync>,
    pub(super) unchecked_users: BTreeSet<UserId>,
    pub(super) unchecked_groups: BTreeSet<GroupId>,
    /// A sync that is not stored yet.
    pub(super) finished_sync: Option<FinishedSync>,
    /// Why the application is unavailable.
    pub(super) error: Option<Fault>,
}

/// A walk over a table, in pages.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Pass {
    pub(super) is_running: bool,
    pub(super) after: Option<UserId>,
    is_repeated: bool,
}

/// A comparison of all links with the application.
#[derive(Clone, Copy, Debug)]
pub(super) struct RunningSync {
    pub(super) request: u64,
    pub(super) began_at: Timestamp,
    pub(super) links: Pass,
}

impl Lane {
    pub(super) const ALL: [Self; 3] = [Self::Compare, Self::Deactivate, Self::Update];
}

impl SharedAgenda {
    pub(super) fn new(target: Arc<Target>, rows: View, error: Option<Fault>) -> Self {
        Self(Arc::new(Mutex::new(Agenda {
            target,
            rows,
            is_dropped: false,
            busy: BTreeSet::new(),
            backoffs: BTreeMap::new(),
            pace: Pace::default(),
            round_urgency: Priority::Recent,
            changed: Schedule::new(),
            settled: Vec::new(),
            compare_from: None,
            link_pass: Pass::default(),
            user_pass: Pass::default(),
            review_at: Instant::now(),
            leavers: Schedule::new(),
            users: Schedule::new(),
            groups: Schedule::new(),
            orphans: Schedule::new(),
            stalled_users: BTreeSet::new(),
            stalled_group: None,
            claimed: BTreeSet::new(),
            absent: BTreeMap::new(),
            account_index: None,
            visibility: Visibility::default(),
            uncreated: BTreeSet::new(),
            returned_ids: BTreeMap::new(),
            sync: None,
            unchecked_users: BTreeSet::new(),
            unchecked_groups: BTreeSet::new(),
            finished_sync: None,
            error,
        })))
    }

    pub(super) fn with<T>(&self, act: impl FnOnce(&mut Agenda) -> T) -> T {
        act(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

impl Agenda {
    pub(super) fn has_work(&mut self, lane: Lane) -> bool {
        let is_due = match lane {
            Lane::Compare => self.is_comparing() || self.changed.is_due() || self.review_at <= Instant::now(),
            Lane::Deactivate => self.target.is_sent_to() && self.leavers.is_due(),
            Lane::Update => {
                self.target.is_sent_to()
                    && (self.users.is_due()
                        || self.groups.is_due()
                        || self.orphans.is_due()
                        || self.is_sync_next())
            }
        };
        is_due && !self.backoff(lane).is_delayed()
    }

    pub(super) fn backoff(&mut self, lane: Lane) -> &mut Backoff {
        self.backoffs.entry(lane).or_default()
    }

    /// Takes the rows of a new search.
    pub(super) fn follow(&mut self, rows: &View) {
        self.rows = rows.clone();
        self.account_index.take_if(|index| index.is_expired());
        if self.compare_from.take_if(|revision| *revision <= rows.revision()).is_some() {
            self.compare_all();
        }
        for user in std::mem::take(&mut self.settled) {
            self.changed.push(user, Priority::Backlog);
        }
    }

    pub(super) fn compare_again(&mut self, user: UserId) {
        self.settled.push(user);
    }

    pub(super) fn compare_all(&mut self) {
        self.link_pass.request();
        self.user_pass.request();
    }

    pub(super) fn review_now(&mut self) {
        self.review_at = Instant::now();
    }

    /// Ends all delays, because an administrator may have removed their cause.
    pub(super) fn retry_all(&mut self) {
        self.backoffs.clear();
        self.pace.end_delay();
        self.absent.clear();
        self.account_index = None;
        self.returned_ids.clear();
        self.leavers.retry_all();
        self.users.retry_all();
        self.groups.retry_all();
        self.orphans.retry_all();
    }

    pub(super) fn check_user(&mut self, user: UserId) {
        self.unchecked_users.insert(user);
        self.users.push(user, Priority::Recent);
    }

    pub(super) fn check_group(&mut self, group: GroupId) {
        self.unchecked_groups.insert(group);
        self.groups.push(group, Priority::Backlog);
    }

    /// A sync goes on only when nothing else is due. So when it ends, its findings have been sent.
    pub(super) fn is_sync_next(&self) -> bool {
        let is_deactivating = self.leavers.is_due() || self.busy.contains(&Lane::Deactivate);
        self.sync.is_some()
            && !(self.is_comparing() || is_deactivating || self.users.is_due() || self.groups.is_due())
    }

    const fn is_comparing(&self) -> bool {
        self.link_pass.is_running || self.user_pass.is_running
    }
}

impl Pass {
    /// A running pass finishes first. If it began anew, frequent changes would keep it from its last pages.
    pub(super) const fn request(&mut self) {
        self.is_repeated = self.is_running;
        self.is_running = true;
    }

    /// Moves behind a page that ends with `last`. `None` ends the pass.
    pub(super) const fn advance(&mut self, last: Option<UserId>) {
        self.after = last;
        if last.is_none() {
            self.is_running = self.is_repeated;
            self.is_repeated = false;
        }
    }
}
