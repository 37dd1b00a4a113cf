//! Decides the next step for one user, from the rows alone.
//!
//! A request is planned only if the stored link already announces it. Otherwise the step is to store that link. So the
//! write-ahead rule holds whatever is lost in between, and a new leader needs nothing from the old one.

use conclave_cluster::state::View;
use conclave_scim::outbound::{MissingValue, User};

use super::creation::creation_id;
use super::resource::digest;
use super::schedule::{Fingerprint, Priority};
use super::target::{RemoteGroups, Target};
use crate::app::Failure;
use crate::app::mail::one_line;
use crate::domain::provisioning::{Evidence, Fault, HoldReason, Member, Progress, UserLink};
use crate::domain::{GroupId, Lifetime, Rejection, Stored, Timestamp, UserId, user};

/// Plans for the users of one application.
pub(super) struct Planner<'p> {
    pub(super) target: &'p Target,
    pub(super) rows: &'p View,
    pub(super) groups: &'p RemoteGroups,
    pub(super) now: Timestamp,
}

pub(super) struct Plan {
    pub(super) stored: Option<Stored<UserLink>>,
    pub(super) step: Step,
    /// As [`Step::Store`] must store it.
    pub(super) evidence: Evidence,
    /// They follow the step.
    pub(super) member_changes: Vec<(GroupId, MemberChange)>,
    pub(super) fingerprint: Fingerprint,
    leaves_group: bool,
    /// A digest does not say which attribute has changed, or in which direction.
    may_demote: bool,
}

pub(super) enum Step {
    Done,
    /// Stores this link, or deletes it.
    Store(Option<UserLink>),
    /// Searches for the user, or creates them.
    Link(User),
    Update {
        remote_id: String,
        intended: User,
    },
    /// Compares an active user with the application.
    Check {
        remote_id: String,
        intended: User,
    },
    /// Reads an account before anything can reactivate it after a restore.
    CheckRestore {
        remote_id: String,
    },
    Deactivate,
    /// Confirms that the user is not active there.
    ReadBack {
        due_at: Timestamp,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MemberChange {
    Remove,
    Add,
}

/// What the application should have.
enum Intent {
    /// `groups` has only those that exist there.
    Wanted {
        /// An account that exists is updated despite a missing value.
        user: Option<User>,
        missing: Option<MissingValue>,
        groups: Vec<GroupId>,
    },
    Unwanted,
    /// A restored backup lacked the user, who is left as they are.
    Spared,
}

/// What keeps an account from being linked or activated.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Gate {
    Open,
    UncheckedRestore,
    HeldReactivation,
    HeldMatch,
    HeldCreation,
}

/// If a deactivation takes longer, the user leaves the groups meanwhile.
const DEACTIVATION_HEAD_START: Lifetime = Lifetime::from_secs(10);
/// A request of a former leader has arrived by then, or never will.
const READ_BACK_AFTER: Lifetime = Lifetime::from_secs(60);

impl Plan {
    /// What may end access goes first.
    pub(super) const fn raise_priority(&self, usual: Priority) -> Priority {
        match (self.leaves_group, self.may_demote, usual) {
            (true, ..) | (_, true, Priority::Recent) => Priority::Urgent,
            (false, true, _) => Priority::Demotion,
            (false, false, _) => usual,
        }
    }
}

impl Planner<'_> {
    /// `is_unchecked` asks to compare a link with the application, even if it seems up to date.
    pub(super) fn plan(&self, user: UserId, is_unchecked: bool) -> Result<Plan, Failure> {
        let stored = self.target.find_link(self.rows, user)?;
        let link = stored.as_ref().map(|row| &row.value);
        let intent = self.find_intent(user, link)?;
        let known = self.target.evidence_of(self.rows, user)?;
        let restore = self.target.find_unchecked_restore(self.rows, user, &known)?;

        let mut evidence = known.clone();
        if link.is_some() && matches!(intent, Intent::Unwanted) {
            // Whoever gives access back from now on means it.
            evidence.checked_restore = restore.or(known.checked_restore);
            evidence.hold.take_if(|hold| hold.reason != HoldReason::Match);
        }
        let has_account = link.is_some_and(|link| link.remote_id.is_some());
        let gate = match known.hold.as_ref().map(|hold| hold.reason) {
            Some(HoldReason::Match) => Gate::HeldMatch,
            Some(HoldReason::Reactivation) => Gate::HeldReactivation,
            Some(reason @ (HoldReason::UncheckedCreation | HoldReason::RestoredCreation)) => {
                if self.target.waives(reason) {
                    Gate::Open
                } else {
                    choose_creation_gate(&intent, link, &known)
                }
            }
            None if restore.is_some() && has_account => Gate::UncheckedRestore,
            None => Gate::Open,
        };
        let fingerprint = self.take_fingerprint(&intent, link, gate);

        let prepared = self.prepare(&intent, link, gate)?;
        let linked = prepared.as_ref().filter(|link| link.remote_id.is_some());
        let leaves_group = linked.is_some_and(|link| {
            link.groups.iter().any(|member| !self.keeps_member(&intent, link, member.group))
        });
        let may_demote = self.target.template.maps_grants()
            && linked
                .is_some_and(|link| link.was_active && matches!(link.progress, Progress::Sending { .. }));

        let (step, member_changes) = if prepared.as_ref() == link && evidence == known {
            self.choose_requests(&intent, link, gate, is_unchecked)
        } else {
            (Step::Store(prepared), Vec::new())
        };
        Ok(Plan { stored, step, evidence, member_changes, fingerprint, leaves_group, may_demote })
    }

    fn find_intent(&self, user: UserId, link: Option<&UserLink>) -> Result<Intent, Failure> {
        let Self { target, rows, .. } = *self;
        if !target.wants_user(rows, user)? {
            // A pause spares too: it may end in `removals_only`.
            let is_spared = !target.is_active() && user::find(rows, target.account, user)?.is_none();
            return Ok(if is_spared { Intent::Spared } else { Intent::Unwanted });
        }

        let mut groups = target.settings.wanted_groups(rows, target.account, user)?;
        groups.retain(|group| self.groups.contains_key(group));

        let has_account = link.is_some_and(|link| link.remote_id.is_some() && is_open(link));
        let (user, missing) = match target.template.intended_user(rows, user)? {
            Ok(whole) => (Some(whole), None),
            Err(missing) if has_account => (Some(target.template.partial_user(rows, user)?), Some(missing)),
            Err(missing) => (None, Some(missing)),
        };
        Ok(Intent::Wanted { user, missing, groups })
    }

    fn take_fingerprint(&self, intent: &Intent, link: Option<&UserLink>, gate: Gate) -> Fingerprint {
        let Intent::Wanted { user, groups, .. } = intent else {
            return Fingerprint::of(&link.map(|link| (link.may_be_active(), link.waiting_since())));
        };
        let remote_ids: Vec<_> = groups.iter().map(|group| self.groups.get(group)).collect();
        Fingerprint::of(&(user.as_ref().map(digest), remote_ids, link.is_some(), gate))
    }

    /// The link as it must be stored before the next request.
    fn prepare(
        &self,
        intent: &Intent,
        stored: Option<&UserLink>,
        gate: Gate,
    ) -> Result<Option<UserLink>, Rejection> {
        let missing = self.find_missing_value(intent);
        let mut link = match (stored, intent) {
            (Some(link), Intent::Unwanted)
                if link.progress == Progress::Unsent && gate != Gate::HeldMatch =>
            {
                return Ok(None);
            }
            (Some(link), _) => link.clone(),
            (None, _) if missing.is_some() => UserLink::new(String::new()),
            (None, _) => return Ok(None),
        };

        if let Some(progress) = self.choose_progress(intent, &link, gate) {
            link.progress = progress;
            link.error = None;
        }
        if let Some(missing) = missing {
            set_error(&mut link.error, &missing.to_string(), self.now)?;
        }
        self.prepare_members(intent, &mut link);
        Ok(Some(link))
    }

    fn find_missing_value(&self, intent: &Intent) -> Option<MissingValue> {
        match intent {
            Intent::Wanted { missing, .. } if self.target.is_active() => missing.clone(),
            Intent::Wanted { .. } | Intent::Unwanted | Intent::Spared => None,
        }
    }

    /// The progress that announces what is to be sent, unless the link has it.
    fn choose_progress(&self, intent: &Intent, link: &UserLink, gate: Gate) -> Option<Progress> {
        let is_outdated = match (intent, link.progress) {
            (Intent::Unwanted, Progress::Sending { .. } | Progress::Active { .. }) => {
                return Some(Progress::Deactivating { since: self.now });
            }
            // The user could sign in during the hold, which may have activated the account.
            (Intent::Unwanted, Progress::Deactivated { .. }) if gate == Gate::HeldReactivation => {
                return Some(Progress::Deactivating { since: self.now });
            }
            // A restore enables users who have really left, also during a pause.
            (Intent::Wanted { .. }, Progress::Deactivating { .. }) => self.target.is_active(),
            (Intent::Wanted { user: Some(user), .. }, Progress::Active { digest: accepted, .. }) => {
                self.target.is_active() && digest(user) != accepted
            }
            (Intent::Wanted { user: Some(_), .. }, Progress::Deactivated { .. }) => {
                self.target.is_active() && link.remote_id.is_some()
            }
            _ => false,
        };
        (is_outdated && gate == Gate::Open).then_some(Progress::Sending { since: self.now })
    }

    /// Marks each membership that is to be added or removed as unconfirmed.
    fn prepare_members(&self, intent: &Intent, link: &mut UserLink) {
        let mut members = Vec::new();
        // A membership ends by itself when the application loses its group or its user.
        for member in link.groups.iter().filter(|member| self.groups.contains_key(&member.group)) {
            if self.keeps_member(intent, link, member.group) {
                members.push(*member);
            } else if link.remote_id.is_some() {
                members.push(Member { is_confirmed: false, ..*member });
            }
        }

        if let Intent::Wanted { groups, .. } = intent
            && self.target.is_active()
            && is_open(link)
        {
            let new = groups.iter().filter(|group| link.groups.iter().all(|member| member.group != **group));
            members.extend(new.map(|group| Member { group: *group, is_confirmed: false }));
        }
        link.groups = members;
    }

    fn keeps_member(&self, intent: &Intent, link: &UserLink, group: GroupId) -> bool {
        let Self { target, rows, .. } = *self;
        let is_wanted = match intent {
            Intent::Wanted { groups, .. } => {
                groups.contains(&group) || target.settings.spares_group(rows, target.account, group)
            }
            Intent::Unwanted => false,
            Intent::Spared => true,
        };
        is_wanted && is_open(link)
    }

    fn choose_requests(
        &self,
        intent: &Intent,
        link: Option<&UserLink>,
        gate: Gate,
        is_unchecked: bool,
    ) -> (Step, Vec<(GroupId, MemberChange)>) {
        let gated = link.and_then(|link| self.choose_gated_step(intent, link, gate, is_unchecked));
        let step = gated.unwrap_or_else(|| self.choose_step(intent, link, is_unchecked));
        let Some(link) = link else { return (step, Vec::new()) };
        let member_changes = self.list_member_changes(intent, link, &step);

        let is_settled = matches!(step, Step::Done)
            && member_changes.is_empty()
            && (matches!(gate, Gate::HeldMatch | Gate::HeldCreation)
                || matches!(link.progress, Progress::Active { .. } | Progress::Deactivated { .. }));
        if is_settled && link.error.is_some() && self.find_missing_value(intent).is_none() {
            return (Step::Store(Some(UserLink { error: None, ..link.clone() })), member_changes);
        }
        (step, member_changes)
    }

    /// The step that takes the place of the usual one. A sync looks at held accounts again.
    fn choose_gated_step(
        &self,
        intent: &Intent,
        link: &UserLink,
        gate: Gate,
        is_unchecked: bool,
    ) -> Option<Step> {
        let Intent::Wanted { user, .. } = intent else { return None };
        match gate {
            Gate::Open => None,
            Gate::HeldCreation => (!is_unchecked).then_some(Step::Done),
            Gate::HeldMatch => (!is_unchecked && has_name(link, user.as_ref()?)).then_some(Step::Done),
            Gate::HeldReactivation if !is_unchecked => Some(Step::Done),
            Gate::HeldReactivation | Gate::UncheckedRestore => {
                let remote_id = link.remote_id.clone()?;
                self.target.is_active().then_some(Step::CheckRestore { remote_id })
            }
        }
    }

    fn choose_step(&self, intent: &Intent, link: Option<&UserLink>, is_unchecked: bool) -> Step {
        let progress = link.map_or(Progress::Unsent, |link| link.progress);
        let remote_id = link.and_then(|link| link.remote_id.clone());
        let intended = match intent {
            Intent::Wanted { user: Some(user), .. } if self.target.is_active() => Some(user.clone()),
            Intent::Wanted { .. } | Intent::Unwanted | Intent::Spared => None,
        };

        match (progress, intended, remote_id) {
            (Progress::Deactivating { .. }, ..) => Step::Deactivate,
            (_, Some(intended), None) => Step::Link(intended),
            (Progress::Sending { .. }, Some(intended), Some(remote_id)) => {
                Step::Update { remote_id, intended }
            }
            (Progress::Active { .. }, Some(intended), Some(remote_id)) if is_unchecked => {
                Step::Check { remote_id, intended }
            }
            (Progress::Deactivated { at, is_read_back: false }, ..) => {
                Step::ReadBack { due_at: at.plus(READ_BACK_AFTER) }
            }
            (Progress::Deactivated { .. }, _, Some(_))
                if is_unchecked && matches!(intent, Intent::Unwanted) =>
            {
                Step::ReadBack { due_at: self.now }
            }
            _ => Step::Done,
        }
    }

    fn list_member_changes(
        &self,
        intent: &Intent,
        link: &UserLink,
        step: &Step,
    ) -> Vec<(GroupId, MemberChange)> {
        // The deactivation goes first. If it fails, the user leaves the groups at least.
        let is_waiting = link.error.is_none()
            && link.waiting_since().is_some_and(|since| self.now < since.plus(DEACTIVATION_HEAD_START));
        if is_waiting || link.remote_id.is_none() {
            return Vec::new();
        }

        let may_add = self.target.is_active()
            && !matches!(step, Step::CheckRestore { .. })
            && (link.was_active || matches!(step, Step::Update { .. }));
        let choose = |member: &Member| {
            if self.keeps_member(intent, link, member.group) {
                may_add.then_some((member.group, MemberChange::Add))
            } else {
                Some((member.group, MemberChange::Remove))
            }
        };
        link.groups.iter().filter(|member| !member.is_confirmed).filter_map(choose).collect()
    }
}

/// An open gate only leads to another search, which decides anew.
fn choose_creation_gate(intent: &Intent, link: Option<&UserLink>, evidence: &Evidence) -> Gate {
    let Intent::Wanted { user: Some(user), .. } = intent else { return Gate::Open };
    let is_current = evidence.hold.as_ref().is_some_and(|hold| hold.remote_id == creation_id(user));
    let is_leaving = link.is_some_and(|link| link.waiting_since().is_some());
    if is_current && !is_leaving { Gate::HeldCreation } else { Gate::Open }
}

/// An error that repeats keeps its time, so that nothing has to be stored.
pub(super) fn set_error(error: &mut Option<Fault>, detail: &str, at: Timestamp) -> Result<(), Rejection> {
    let detail = one_line(detail)?;
    if error.as_ref().is_none_or(|known| known.detail != detail) {
        *error = Some(Fault { detail, at });
    }
    Ok(())
}

/// Whether a search for the link is one for this user.
pub(super) fn has_name(link: &UserLink, user: &User) -> bool {
    link.user_name == user.user_name() && link.match_email.as_deref() == user.match_email()
}

/// Whether the user is active there, or about to be.
pub(super) const fn is_open(link: &UserLink) -> bool {
    matches!(link.progress, Progress::Sending { .. } | Progress::Active { .. })
}
