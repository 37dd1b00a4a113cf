//! Who may request what, and the requests and reviews of the history.

use std::time::Duration;

use serde_json::json;
use tokio::time::{Instant, sleep};

use super::administrator::Administrator;
use super::company::{AWS_DEVELOPERS, EMERGENCY_ADMINS, Employee, MARTA, MAYA};
use super::employees::{ACCOUNT, Browser, Staff, TIMEOUT, random_id};
use crate::cli::Failure;
use crate::domain::access_request::{AccessRequestCommand, RequestRef};
use crate::domain::access_review::{
    self, AccessReviewCommand, ItemDecision, ItemState, MAX_DECISIONS, ReviewDecision, ReviewId,
    ReviewSettings, Reviewer,
};
use crate::domain::openid::client::ClientId;
use crate::domain::{AccessRequestId, Action, Label, Lifetime, Principal};

/// What the team lead does about a request.
#[derive(Clone, Copy)]
pub(super) enum LeadResponse {
    Approve,
    Deny(&'static str),
    Ignore,
}

const LEAD_ROLE: &str = "platform-lead";
const HOUR_S: u64 = 3_600;
const REVIEW_PERIOD: Lifetime = Lifetime::from_secs(14 * 24 * HOUR_S);

impl Administrator {
    /// Appoints the team lead, and opens two groups for requests.
    pub(super) async fn allow_requests(&self, staff: &Staff<'_>) -> Result<(), Failure> {
        let mut managed = Vec::new();
        for name in ["Data", "Platform", "On-call", AWS_DEVELOPERS.0] {
            managed.push(staff.group(name)?.to_string());
        }
        let role = json!({
            "name": LEAD_ROLE,
            "description": "Approves and reviews access for Data and Platform",
            "manages": {"groups": managed},
        });
        self.send("POST", "roles", role).await?;
        self.send_text("PUT", &format!("users/{}/roles/{LEAD_ROLE}", MARTA.username()), None).await?;

        for (group, eligible, approval, hours) in
            [(AWS_DEVELOPERS.0, "Technology", true, 30 * 24), (EMERGENCY_ADMINS.0, "Security", false, 4)]
        {
            let path = format!("groups/{}", staff.group(group)?);
            let requests =
                json!({"eligible": [eligible], "approval": approval, "max_duration_s": hours * HOUR_S});
            self.send("PATCH", &path, json!({"requests": requests})).await?;
        }
        Ok(())
    }
}

impl Staff<'_> {
    pub(super) async fn request_aws(
        &self,
        employee: Employee,
        hours: u64,
        reason: &str,
        response: LeadResponse,
    ) -> Result<(), Failure> {
        let browser = self.must_sign_in(employee).await?;
        let id = AccessRequestId::new(random_id()?);
        let request = RequestRef { id, user: browser.user, group: self.group(AWS_DEVELOPERS.0)? };
        let duration = Lifetime::from_secs(hours * HOUR_S);

        let creation = AccessRequestCommand::Create { request, reason: reason.to_owned(), duration };
        self.act(browser, Action::AccessRequest(creation)).await?;

        let decision = match response {
            LeadResponse::Approve => {
                AccessRequestCommand::Approve { request, duration: None, comment: String::new() }
            }
            LeadResponse::Deny(comment) => {
                AccessRequestCommand::Deny { request, comment: comment.to_owned() }
            }
            LeadResponse::Ignore => return Ok(()),
        };
        self.act(self.must_sign_in(MARTA).await?, Action::AccessRequest(decision)).await
    }

    pub(super) async fn start_review(&self, name: &str, groups: &[&str]) -> Result<(), Failure> {
        let settings = ReviewSettings {
            name: Label::parse(name)?,
            applications: [ClientId::parse("aws")?].into(),
            groups: groups.iter().map(|group| self.group(group)).collect::<Result<_, _>>()?,
            administrators: false,
            due_at: self.app.now(&self.rows()).plus(REVIEW_PERIOD),
            undecided: ReviewDecision::Keep,
        };

        let maya = self.must_sign_in(MAYA).await?;
        self.act(maya, Action::AccessReview(AccessReviewCommand::Start(settings))).await?;
        self.await_review("open").await.map(drop)
    }

    /// The team lead decides her items, and the first administrator the rest.
    pub(super) async fn complete_review(&self, removed: Employee) -> Result<(), Failure> {
        let review = self.await_review("open").await?;
        let removed = Principal::User(self.id(removed)?);
        let maya = self.must_sign_in(MAYA).await?;

        self.decide_items(self.must_sign_in(MARTA).await?, review, removed).await?;
        self.decide_items(maya, review, removed).await?;
        self.act(maya, Action::AccessReview(AccessReviewCommand::Close { review })).await?;
        self.await_review("closed").await.map(drop)
    }

    async fn decide_items(&self, by: Browser, review: ReviewId, removed: Principal) -> Result<(), Failure> {
        let now = self.app.now(&self.rows());
        let open = Reviewer::of_principal(&self.rows(), ACCOUNT, Principal::User(by.user), now)?.list_items(
            review,
            Some(ItemState::Open),
            None,
            MAX_DECISIONS,
        )?;

        let mut decisions = Vec::new();
        for item in open {
            let comment = (item.holder == removed).then(|| "The migration is done".to_owned());
            let decision = if comment.is_some() { ReviewDecision::Remove } else { ReviewDecision::Keep };
            decisions.push(ItemDecision { item, decision, comment });
        }
        self.act(by, Action::AccessReview(AccessReviewCommand::decide(review, decisions)?)).await
    }

    /// Waits until the leader has brought the newest review into this state, because the clock moves on next.
    async fn await_review(&self, state: &str) -> Result<ReviewId, Failure> {
        let deadline = Instant::now() + TIMEOUT;
        while Instant::now() < deadline {
            let newest = access_review::list(&self.rows(), ACCOUNT, None, 1)?.pop();
            if let Some(review) = newest.filter(|review| review.state_name() == state) {
                return Ok(review.id);
            }
            sleep(Duration::from_millis(20)).await;
        }
        Err(format!("the access review is still not {state}").into())
    }
}
