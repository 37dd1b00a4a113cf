//! Loads a full backup and applies the later changes, to restore a point or to verify a history.

use std::path::Path;
use std::sync::Arc;
use std::{io, iter};

use conclave_cluster::archive::Archive;
use conclave_cluster::state::Change;
use conclave_cluster::{ClusterId, LogTime, Machine};

use super::error::catch_damage;
use super::format::{self, Head, Segment, Span, segment_name};
use super::full::PartReader;
use super::{
    AuditFiles, Damage, DamageCause, FullBackup, Goal, History, Loss, Plan, Point, Prefetch, Replay, Target,
    TargetError, run_blocking,
};
use crate::app::KeyRing;
use crate::app::backups::foreign_secret::ForeignSecret;
use crate::domain::Action;
use crate::domain::audit::{Chain, TrailCommand};
use crate::domain::level::LEVEL;
use crate::replica::{Rules, decode_command};

/// Called for each part and each segment.
pub type OnProgress = Arc<dyn Fn(Progress) + Send + Sync>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    FullBackup { bytes: u64, total_bytes: u64 },
    Log { revision: u64, at: LogTime, last_revision: u64 },
}

/// The result of a replay. Its rows have the digest that the cluster recorded.
#[derive(Debug)]
pub struct Replayed {
    pub state: Replay,
    pub cluster: ClusterId,
    /// The rows have every change that was acknowledged before this time.
    pub complete_at: LogTime,
    pub changes: u64,
    pub audit_files: AuditFiles,
    /// Damage in newer full backups, for which an older one was used.
    pub bypassed: Vec<Damage>,
    /// If set, a restore needs the operator's confirmation.
    pub loss: Option<Loss>,
}

/// The result of replaying all that a history keeps.
#[derive(Clone, Debug, Default)]
pub struct Verified {
    pub full_backups: u64,
    pub changes: u64,
    /// The point that a restore of the newest one would reach.
    pub reached: Option<Point>,
    pub damage: Vec<Damage>,
}

impl Target {
    /// Keeps archived audit records in a new directory in `scratch`, or skips them.
    pub async fn replay(
        &self,
        plan: &Plan,
        scratch: Option<&Path>,
        progress: OnProgress,
    ) -> Result<Replayed, TargetError> {
        let Plan { goal, head, doubt, .. } = plan.clone();
        let replayer = Replayer { target: self.clone(), head, progress, foreign_secret: None };
        let scratch = scratch.map(Path::to_owned);

        let mut replayed = run_blocking(move || replayer.reach(goal, scratch.as_deref())).await?;
        if replayed.loss.is_none() && doubt.is_some() {
            let last_good = replayed.state.point();
            replayed.loss = Some(Loss { damage: doubt, last_good, newest: last_good });
        }
        Ok(replayed)
    }

    /// Loads each full backup, and replays the log from it to the next one.
    pub async fn verify(&self, history: &History, progress: OnProgress) -> Result<Verified, TargetError> {
        let mut history = history.clone();
        loop {
            let head = history.plan(Goal::Newest)?.head;
            let replayer = Replayer {
                target: self.clone(),
                head,
                progress: Arc::clone(&progress),
                foreign_secret: None,
            };
            let mut verified = run_blocking(move || replayer.verify()).await?;

            if !verified.damage.is_empty()
                && let Some(pruned) = self.find_pruned(&history).await?
            {
                history = pruned;
                continue;
            }
            verified.damage.extend(history.damaged_heads.iter().map(|(_, damage)| damage.clone()));
            return Ok(verified);
        }
    }

    /// The same history as it is now, if retention has meanwhile deleted its oldest full backup.
    async fn find_pruned(&self, history: &History) -> Result<Option<History>, TargetError> {
        let heads = self.read_heads(history.cluster).await?;
        let histories = self.group_heads(heads).await?;

        let has_lost_oldest = |now: &History| now.full_backups.first() != history.full_backups.first();
        let is_unchanged = histories.iter().any(|now| now.id == history.id && !has_lost_oldest(now));
        Ok(histories
            .into_iter()
            .find(|now| !is_unchanged && now.head.uses(history.id) && has_lost_oldest(now)))
    }
}

/// All methods block.
#[derive(Clone)]
struct Replayer {
    target: Target,
    head: Head,
    progress: OnProgress,
    /// The replay stops before the first change that has a secret with the same key.
    foreign_secret: Option<ForeignSecret>,
}

impl Replayer {
    fn reach(&self, goal: Goal, scratch: Option<&Path>) -> Result<Replayed, TargetError> {
        let usable: Vec<&FullBackup> =
            self.head.full_backups().filter(|full| goal.includes(full.point)).collect();
        let mut bypassed = Vec::new();
        for full in usable.into_iter().rev() {
            match catch_damage(self.replay_decryptable(full, goal, scratch))? {
                Ok(replayed) => return Ok(Replayed { bypassed, ..replayed }),
                Err(damage) => bypassed.push(damage),
            }
        }
        Err(bypassed.into_iter().next().map_or(TargetError::Empty, TargetError::Damaged))
    }

    fn verify(&self) -> Result<Verified, TargetError> {
        let all: Vec<&FullBackup> = self.head.full_backups().collect();
        let mut verified = Verified::default();
        let mut goal = Goal::Newest;
        for full in all.into_iter().rev() {
            match catch_damage(self.replay_decryptable(full, goal, None))? {
                Ok(replayed) => {
                    verified.full_backups += 1;
                    verified.changes += replayed.changes;
                    verified.reached.get_or_insert(replayed.state.point());
                    verified.damage.extend(replayed.loss.and_then(|loss| loss.damage));
                    goal = Goal::Revision(full.point.revision);
                }
                Err(damage) => verified.damage.push(damage),
            }
        }

        verified.damage.dedup();
        Ok(verified)
    }

    /// During a key rotation, a follower may encrypt secrets with the new key while the leader still seals objects with the old
    /// one. With only the old key, no node could start on such rows.
    fn replay_decryptable(
        &self,
        full: &FullBackup,
        goal: Goal,
        scratch: Option<&Path>,
    ) -> Result<Replayed, TargetError> {
        let find = |replayed: &Replayed| {
            ForeignSecret::find(&replayed.state.view(), &self.target.keys.sealer()).map_err(io::Error::other)
        };
        let replayed = self.replay_from(full, goal, scratch)?;
        let Some(secret) = find(&replayed)? else { return Ok(replayed) };
        drop(replayed);

        let replayed =
            Self { foreign_secret: Some(secret), ..self.clone() }.replay_from(full, goal, scratch)?;
        match find(&replayed)? {
            Some(secret) => Err(TargetError::damaged(
                &full.directory,
                DamageCause::SecretWithWrongKey(secret.key.to_string()),
            )),
            None => Ok(replayed),
        }
    }

    /// Damage in the full backup is an error; damage in the log is a loss.
    fn replay_from(
        &self,
        full: &FullBackup,
        goal: Goal,
        scratch: Option<&Path>,
    ) -> Result<Replayed, TargetError> {
        let mut replayed = self.load(full, scratch)?;
        let followed = catch_damage(self.follow_log(&mut replayed, full, goal))?;

        let last_good = replayed.state.point();
        if followed != Ok(true) {
            replayed.loss = Some(Loss { damage: followed.err(), last_good, newest: self.head.current.end });
        } else if let Goal::Time(time) = goal {
            replayed.complete_at = time;
        }
        Ok(replayed)
    }

    fn load(&self, full: &FullBackup, scratch: Option<&Path>) -> Result<Replayed, TargetError> {
        let unusable = |error| TargetError::from_archive(&full.directory, error);
        let parts = PartReader::new(&self.target, full, &*self.progress);
        let mut archive = Archive::open(parts, &*self.target.keys).map_err(unusable)?;

        let mut audit_files = AuditFiles::create(scratch, Arc::<KeyRing>::clone(&self.target.keys))?;
        while let Some(file) = archive.next_file().map_err(unusable)? {
            audit_files.put(file.name, &file.bytes)?;
        }
        let rows = iter::from_fn(|| archive.next_row().transpose());
        let state = Replay::load(&Rules, full.point.revision, full.point.at, rows).map_err(unusable)?;

        if state.point() != full.point {
            return Err(TargetError::damaged(&full.directory, DamageCause::Diverged(full.point.revision)));
        }
        if Rules.level(&state.view()) > LEVEL {
            return Err(TargetError::NewerRelease(full.directory.clone()));
        }
        Ok(Replayed {
            state,
            cluster: self.head.cluster,
            complete_at: full.point.at,
            changes: 0,
            audit_files,
            bypassed: Vec::new(),
            loss: None,
        })
    }

    /// Returns `false` if a gap comes before the goal.
    fn follow_log(
        &self,
        replayed: &mut Replayed,
        full: &FullBackup,
        goal: Goal,
    ) -> Result<bool, TargetError> {
        let spans = self.head.spans().skip_while(|span| !span.full_backups.contains(full));
        for (index, span) in spans.enumerate() {
            if index > 0 && span.follows_gap {
                return Ok(goal.is_within(replayed.state.point(), replayed.complete_at));
            }
            let first = if index == 0 { full.segment } else { span.first_segment };
            if self.follow_span(replayed, span, first, goal)? || !goal.includes(span.end) {
                break;
            }
            replayed.state.skip_to(span.end.revision, span.end.at);
            replayed.complete_at = span.complete_at;
        }
        Ok(true)
    }

    /// Applies the segments from `first` on. Returns whether the goal has stopped that.
    fn follow_span(
        &self,
        replayed: &mut Replayed,
        span: &Span,
        first: u64,
        goal: Goal,
    ) -> Result<bool, TargetError> {
        let cluster = self.head.cluster;
        let timeline = span.timeline;
        let names = (first..span.next_segment).map(move |number| segment_name(cluster, timeline, number));
        for object in Prefetch::new(&self.target, names, SEGMENTS_AHEAD) {
            if goal == Goal::Revision(replayed.state.point().revision) {
                return Ok(true);
            }
            let (name, bytes) = object?;
            let segment: Segment = format::open(&name, &bytes, &*self.target.keys)?;

            let before = replayed.state.clone();
            let known = before.point().revision;
            let new = segment.changes.iter().filter(|change| change.point.revision > known);
            for change in new.take_while(|change| goal.includes(change.point)) {
                if let Some(secret) =
                    self.foreign_secret.as_ref().filter(|it| it.shares_key_with(&change.command))
                {
                    replayed.complete_at = replayed.complete_at.max(replayed.state.point().at);
                    return Err(TargetError::damaged(
                        &name,
                        DamageCause::SecretWithWrongKey(secret.key.to_string()),
                    ));
                }
                if let Err(error) = replayed.apply(&name, change) {
                    replayed.state = before;
                    return Err(error);
                }
            }

            let Point { revision, at, .. } = replayed.state.point();
            replayed.complete_at = at;
            (self.progress)(Progress::Log { revision, at, last_revision: self.head.current.end.revision });
            if !goal.includes(segment.head.current.end) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl Replayed {
    fn apply(&mut self, segment: &str, change: &Change) -> Result<(), TargetError> {
        let revision = change.point.revision;
        let newer = || TargetError::NewerRelease(format!("revision {revision} in {segment}"));
        let command = decode_command(&change.command).map_err(|_| newer())?;
        if matches!(command.action, Action::RaiseLevel { to } if to > LEVEL) {
            return Err(newer());
        }

        if let Action::Trail(TrailCommand::Release { trail, upto, .. }) = command.action {
            self.audit_files.archive(&self.state.view(), Chain { account: command.account, trail }, upto)?;
        }
        if !self.state.apply(&Rules, change) {
            return Err(TargetError::damaged(segment, DamageCause::Diverged(revision)));
        }
        self.changes += 1;
        Ok(())
    }
}

/// Most segments are small, so their number decides the time.
const SEGMENTS_AHEAD: usize = 16;
