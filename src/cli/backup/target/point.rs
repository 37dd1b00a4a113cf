//! Computes the rows that a restore starts from.

use std::collections::BTreeMap;
use std::path::Path;

use conclave_cluster::state::Replay;

use super::summary::Summary;
use super::{OpenTarget, progress};
use crate::Failure;
use crate::app::backups::target::{AuditFiles, Goal, History, Replayed, TargetError};
use crate::backup::off_runtime;
use crate::clock::{Clock, SystemClock, rfc3339};
use crate::domain::restore::{self, RestoreOptions, Rewind};
use crate::domain::{AccountId, Timestamp};
use crate::replica::Rules;
use crate::terminal::note;

pub(super) struct RestorePoint {
    pub(super) state: Replay,
    pub(super) audit_files: AuditFiles,
    pub(super) summary: Summary,
}

impl OpenTarget {
    /// The rows as they were at the goal. Without `scratch`, there are no audit files.
    pub(super) async fn replay(
        &self,
        history: &History,
        goal: Goal,
        scratch: Option<&Path>,
    ) -> Result<RestorePoint, Failure> {
        let wanted = match goal {
            Goal::Newest => "the newest point".to_owned(),
            Goal::Time(time) => rfc3339(time),
            Goal::Revision(revision) => format!("revision {revision}"),
        };
        note(&format!("Reading cluster {} up to {wanted}", history.cluster));
        let plan = history.plan(goal).map_err(|error| self.add_remedies(&error, history, goal))?;
        let Replayed { state, cluster, complete_at, audit_files, bypassed, loss, .. } =
            self.reader.replay(&plan, scratch, progress::show()).await?;

        for damage in bypassed {
            note(&format!("warning: an older full backup is used, because {damage}"));
        }
        let missing = if scratch.is_some() { audit_files.count_missing(&state.view())? } else { 0 };
        if missing > 0 {
            note(&format!("warning: the target lacks {missing} files with archived audit records"));
        }

        let summary = Summary {
            target: self.name.clone(),
            cluster,
            point: state.point(),
            newest_revision: state.point().revision,
            complete_at,
            revocations_until: complete_at,
            losses: loss.iter().map(ToString::to_string).collect(),
            rewound: BTreeMap::new(),
        };
        Ok(RestorePoint { state, audit_files, summary })
    }

    fn add_remedies(&self, error: &TargetError, history: &History, goal: Goal) -> String {
        let mut text = error.to_string();
        if !matches!(error, TargetError::NotRestorable(_)) {
            return text;
        }

        let is_after_newest = history.ranges.last().is_some_and(|range| match goal {
            Goal::Newest => false,
            Goal::Time(time) => time > range.complete_at,
            Goal::Revision(revision) => revision > range.to.revision,
        });
        if is_after_newest {
            text.push_str("\nTo restore the newest point, omit --to.");
        }
        if self.catalog.histories.len() > 1 {
            text.push_str("\nAnother history may have that point: select it with --history ID. `conclave backup list` shows them.");
        }
        text
    }

    /// The newest rows, taken back to `to` if there is one. Secrets that were revoked in between stay revoked.
    pub(super) async fn replay_and_rewind(
        &self,
        history: &History,
        to: Option<Goal>,
        account: Option<AccountId>,
        options: RestoreOptions,
        scratch: Option<&Path>,
    ) -> Result<RestorePoint, Failure> {
        let Some(goal) = to else { return self.replay(history, Goal::Newest, scratch).await };

        let earlier = self.replay(history, goal, None).await?;
        let mut newest = self.replay(history, Goal::Newest, scratch).await?;
        if !newest.summary.losses.is_empty() {
            newest.summary.losses.push("A secret that a lost change has revoked can work again".to_owned());
        }
        off_runtime(move || newest.rewind(earlier, account, options)).await
    }

    /// Names the histories that may continue this one, as that of a restored cluster does. Going back promises to revive no
    /// secret, so it then needs a confirmation. The `running` cluster applies its own revocations.
    pub(super) fn report_later_histories(
        &self,
        history: &History,
        running: Option<&str>,
        goes_back: bool,
        summary: &mut Summary,
    ) {
        for cluster in self.catalog.unavailable.iter().filter(|_| goes_back) {
            summary.losses.push(format!(
                "cluster {cluster} cannot be read now. If it continues this one, secrets that it has revoked can work again: \
                 try again later"
            ));
        }

        for other in &self.catalog.histories {
            let is_later =
                other.complete_at > history.complete_at && other.end.revision > summary.point.revision;
            if !is_later || running == Some(other.cluster.to_string().as_str()) {
                continue;
            }

            let warning = format!(
                "history {} of cluster {} is newer, up to {}. If it continues this one, secrets that it has revoked can work \
                 again: restore it instead, and then each account from this history with --account",
                other.id,
                other.cluster,
                rfc3339(other.complete_at)
            );
            if goes_back {
                summary.losses.push(warning);
            } else {
                note(&format!("warning: {warning}"));
            }
        }
    }
}

impl RestorePoint {
    /// Consumes `earlier`, so that its memory is free before the new cluster needs its own.
    fn rewind(
        mut self,
        earlier: Self,
        account: Option<AccountId>,
        options: RestoreOptions,
    ) -> Result<Self, Failure> {
        let mut summary = earlier.summary;
        summary.revocations_until = self.summary.complete_at;
        summary.losses.append(&mut self.summary.losses);
        summary.losses.dedup();

        let earlier_revision = summary.point.revision;
        let newest_revision = self.summary.point.revision;
        if newest_revision < earlier_revision {
            return Err("the target has changed while it was read: run the command again".into());
        }
        if newest_revision > earlier_revision {
            let view = earlier.state.view();
            let to = Rewind { earlier: &view, earlier_revision, account, options };
            summary.rewound = self.state.amend(&Rules, SystemClock.now(), |at, revision, rows| {
                restore::rewind(rows, Timestamp(at.0), revision, &to)
            })?;
        }
        Ok(Self { summary: Summary { newest_revision, ..summary }, ..self })
    }
}
