//! Starts and closes [access reviews](crate::domain::access_review), and previews decisions. The API and the pages share it.

mod evidence;
mod job;
mod reader;

use std::time::Duration;

use conclave_cluster::state::View;
use tokio::time::{Instant, sleep};

use super::access_preview::start_timer;
use super::{App, Caller, Failure, Request};
use crate::domain::access_review::{
    self, AccessReview, AccessReviewCommand, ItemDecision, ItemState, MAX_ACTIVE, ReviewId, ReviewPhase,
    ReviewSettings,
};
use crate::domain::authority::{self, permission};
use crate::domain::effective::preview::{Privilege, Tally};
use crate::domain::{AccountId, Action, Noun, Rejection};
use crate::replica::Consistency;
pub use evidence::{EvidenceOptions, name_source};
pub use reader::{AccessAtClose, ItemFilter, ReviewReader, ShownItem, ShownReview};

/// What some decisions would do.
#[derive(Clone, Debug)]
pub struct DecisionPreview {
    /// In the order of the decisions.
    pub states: Vec<ItemState>,
    pub losses: Vec<PreviewedLoss>,
    /// If not, each number is a lower bound, and losses may be missing.
    pub is_complete: bool,
}

/// It deliberately does not say by which other groups somebody keeps access: a team lead may not read these.
#[derive(Clone, Debug)]
pub struct PreviewedLoss {
    /// `administration`, `application`, `provisioned_account` or `role`.
    pub kind: &'static str,
    pub name: Option<String>,
    /// How many users and service accounts lose it.
    pub lost: usize,
    /// How many keep it in another way.
    pub kept: usize,
}

/// How long a request waits for the leader to open or close its review. Most take a moment.
const PATIENCE: Duration = Duration::from_secs(2);
const POLL: Duration = Duration::from_millis(20);

impl App {
    /// Returns the new review, with the rows that show it. A large one is still listing its items.
    pub async fn start_review(
        &self,
        caller: &Caller,
        settings: ReviewSettings,
        request: &Request,
    ) -> Result<(View, AccessReview), Failure> {
        let account = caller.account();
        let rows = self.rows_for(request).await?;
        let now = self.now(&rows);
        let action = Action::AccessReview(AccessReviewCommand::Start(settings.clone()));

        authority::may(&rows, account, &caller.look_up(&rows, now)?, &action)?;
        self.scans.run(account, move || access_review::check_size(&rows, account, &settings, now)).await??;

        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;
        let newest = access_review::list(&done.view, account, None, MAX_ACTIVE)?;
        let started = newest.into_iter().find(|review| review.first_revision == done.revision);
        let id = started.ok_or(Rejection::NotFound(Noun::AccessReview))?.id;
        self.await_review(account, id, done.view, request).await
    }

    /// Ends a review early. A large one is still closing afterwards.
    pub async fn close_review(
        &self,
        caller: &Caller,
        review: ReviewId,
        request: &Request,
    ) -> Result<(View, AccessReview), Failure> {
        let action = Action::AccessReview(AccessReviewCommand::Close { review });
        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;
        self.await_review(caller.account(), review, done.view, request).await
    }

    /// Requires the same rights as the decisions, and no more.
    pub async fn preview_decisions(
        &self,
        caller: &Caller,
        rows: &View,
        (review, items): (ReviewId, Vec<ItemDecision>),
        request: &Request,
    ) -> Result<DecisionPreview, Failure> {
        let action = Action::AccessReview(AccessReviewCommand::decide(review, items)?);
        let command = caller.command(request, Vec::new(), action);
        let reads_roles = caller.holds(rows, permission::READ_ROLES)?;
        let address = caller.address();
        let now = self.now(rows);

        let rows = rows.clone();
        let rehearse = move || access_review::rehearse(&rows, now, &command, address, &start_timer());
        let (states, preview) = self.scans.run(caller.account(), rehearse).await??;

        let mut losses = Vec::new();
        for (privilege, difference) in preview.differences {
            let (kind, name) = match privilege {
                Privilege::Administration => ("administration", None),
                Privilege::Application { name, .. } => ("application", Some(name.to_string())),
                Privilege::ProvisionedAccount { name, .. } => ("provisioned_account", Some(name.to_string())),
                Privilege::Role { on, name } if reads_roles && on.is_all() => {
                    ("role", Some(name.to_string()))
                }
                Privilege::Role { .. }
                | Privilege::Credentials
                | Privilege::Exemption(_)
                | Privilege::Permission(_)
                | Privilege::ResourcePermission(_) => continue,
            };
            let kept = difference.kept.values().map(Tally::count).sum();
            losses.push(PreviewedLoss { kind, name, lost: difference.count_losses(), kept });
        }
        Ok(DecisionPreview { states, losses, is_complete: preview.is_complete })
    }

    /// The command has succeeded, so this falls back to its rows rather than fail.
    async fn await_review(
        &self,
        account: AccountId,
        id: ReviewId,
        written: View,
        request: &Request,
    ) -> Result<(View, AccessReview), Failure> {
        let is_busy = || {
            let found = access_review::find(&self.cluster.view(), account, id).ok().flatten();
            found.is_some_and(|review| {
                matches!(review.phase, ReviewPhase::Listing(_) | ReviewPhase::Closing(_))
            })
        };
        let begun = Instant::now();
        let patience = PATIENCE.min(request.deadline.saturating_duration_since(begun) / 3);
        while begun.elapsed() < patience && is_busy() {
            sleep(POLL).await;
        }

        let rows = self.view(Consistency::Linearizable, Instant::now() + patience).await.unwrap_or(written);
        let review =
            access_review::find(&rows, account, id)?.ok_or(Rejection::NotFound(Noun::AccessReview))?;
        Ok((rows, review))
    }
}
