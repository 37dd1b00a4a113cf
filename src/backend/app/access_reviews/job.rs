//! The job that advances reviews on the leader. They take turns, one command each. A new leader plans again from the rows.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::evidence;
use crate::app::{App, Failure};
use crate::domain::access_review::{self, AccessReviewCommand, ReviewId, ReviewStep};
use crate::domain::audit::{self, Trail};
use crate::domain::leader_work::{self, Work};
use crate::domain::{AccountId, Action, Reply};

/// What the leader remembers about one review.
#[derive(Default)]
struct ReviewAgenda {
    steps: VecDeque<ReviewStep>,
    /// The account's last audit record when the steps were planned. No grant ends without a new one.
    audited: u64,
    /// Until then, it does not look for grants that have ended.
    next_survey: Option<Instant>,
    retry_at: Option<Instant>,
}

type Agendas = BTreeMap<(AccountId, ReviewId), ReviewAgenda>;

const IDLE: Duration = Duration::from_millis(250);
const RETRY: Duration = Duration::from_secs(2);
/// An open review rests this many times as long as it took to read its items.
const REST_FACTOR: u32 = 50;
const RETENTION_CHECK: Duration = Duration::from_hours(1);

impl App {
    /// Runs until the future is dropped.
    pub async fn advance_reviews(self: Arc<Self>) {
        let mut agendas = Agendas::new();
        let mut retention_at = Instant::now();
        loop {
            let begun = Instant::now();
            let mut has_advanced = false;
            if self.cluster.is_leader() {
                has_advanced = self.advance_reviews_in_turns(&mut agendas).await;
                if retention_at <= begun && !self.delete_expired_reviews().await {
                    retention_at = begun + RETENTION_CHECK;
                }
            } else {
                agendas.clear();
            }

            // Other commands get at least half of the log's time.
            sleep(if has_advanced { begun.elapsed().min(IDLE) } else { IDLE }).await;
        }
    }

    /// Returns whether any review has changed.
    async fn advance_reviews_in_turns(&self, agendas: &mut Agendas) -> bool {
        let accounts =
            leader_work::accounts_with(&self.cluster.view(), Work::AccessReviews).unwrap_or_default();
        let mut earlier = std::mem::take(agendas);

        let mut has_advanced = false;
        for account in accounts {
            let reviews = access_review::list_active(&self.cluster.view(), account).unwrap_or_default();
            for review in reviews {
                let mut agenda = earlier.remove(&(account, review.id)).unwrap_or_default();
                match self.advance_review(account, review.id, &mut agenda).await {
                    Ok(is_changed) => has_advanced |= is_changed,
                    Err(failure) => {
                        tracing::warn!(%account, review = review.id.0, %failure, "an access review continues later");
                        agenda = ReviewAgenda {
                            retry_at: Some(Instant::now() + RETRY),
                            ..ReviewAgenda::default()
                        };
                    }
                }
                agendas.insert((account, review.id), agenda);
            }
            tokio::task::yield_now().await;
        }
        has_advanced
    }

    async fn advance_review(
        &self,
        account: AccountId,
        review: ReviewId,
        agenda: &mut ReviewAgenda,
    ) -> Result<bool, Failure> {
        if agenda.steps.is_empty() && agenda.retry_at.is_none_or(|at| at <= Instant::now()) {
            self.plan_review(account, review, agenda).await?;
        }
        let Some(step) = agenda.steps.pop_front() else { return Ok(false) };

        let action = Action::AccessReview(AccessReviewCommand::Advance { review, step });
        let is_changed = self.execute_as_system(account, action).await?.reply == Reply::Changed(true);
        // Then the other steps are outdated too.
        if !is_changed {
            *agenda = ReviewAgenda::default();
        }
        Ok(is_changed)
    }

    async fn plan_review(
        &self,
        account: AccountId,
        id: ReviewId,
        agenda: &mut ReviewAgenda,
    ) -> Result<(), Failure> {
        let rows = self.cluster.view();
        let now = self.now(&rows);
        let Some(review) = access_review::find(&rows, account, id)? else { return Ok(()) };

        let begun = Instant::now();
        let audited = audit::head(&rows, account, Trail::Acts)?.sequence;
        let needs_survey = audited != agenda.audited && agenda.next_survey.is_none_or(|at| at <= begun);
        if !needs_survey && !review.awaits_leader(now) {
            return Ok(());
        }

        let plan = move || {
            let digest = || evidence::compute_digest(&rows, account, &review);
            access_review::plan_steps(&rows, account, &review, now, &digest)
        };
        agenda.steps = self.scans.run(account, plan).await??.into();
        // Steps can change who reviews what, and most leave no record.
        agenda.audited = if agenda.steps.is_empty() { audited } else { 0 };
        agenda.next_survey = Some(begun + begun.elapsed() * REST_FACTOR);
        Ok(())
    }

    /// Sends one command for each account with an expired review. Returns whether any has deleted rows.
    async fn delete_expired_reviews(&self) -> bool {
        let accounts =
            leader_work::accounts_with(&self.cluster.view(), Work::ClosedReviews).unwrap_or_default();

        let mut has_deleted = false;
        for account in accounts {
            let expired = {
                let rows = self.cluster.view();
                access_review::find_expired(&rows, account, self.now(&rows))
            };
            if matches!(expired, Ok(Some(_))) {
                let action = Action::AccessReview(AccessReviewCommand::DeleteExpired);
                has_deleted |= self.execute_as_system(account, action).await.is_ok();
            }
            tokio::task::yield_now().await;
        }
        has_deleted
    }
}
