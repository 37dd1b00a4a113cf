//! Access reviews: who has confirmed or removed each grant.

use std::fmt::Display;
use std::time::{Duration, SystemTime};

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::{AccessParty, Account, Answer, Call, Export, Pages, Read, Write};
use crate::path::Target;
use crate::{Error, wire};

/// The access reviews of an account. Reviewers need no permission for their own items.
#[derive(Clone, Debug)]
pub struct AccessReviews(Account);

/// What to review, and until when. It must name an application, a group or the administrators.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct NewAccessReview {
    /// The name that reviewers see.
    pub name: String,
    /// The client IDs of up to 50 applications.
    pub applications: Vec<String>,
    /// The IDs or names of up to 50 groups.
    pub groups: Vec<String>,
    /// Whether to review administrative rights.
    pub administrators: bool,
    /// When it closes.
    #[serde(serialize_with = "wire::write_time")]
    pub due_at: SystemTime,
    /// What happens to the group memberships that are open then.
    pub undecided: ReviewDecision,
}

/// What happens to a grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ReviewDecision {
    /// It stays.
    Keep,
    /// It ends.
    Remove,
}

/// The decision about one item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ReviewItemDecision {
    /// The item's ID.
    pub id: String,
    /// What happens to its grant.
    pub decision: ReviewDecision,
    /// Why. It stays in the evidence, so leave out personal data.
    pub comment: Option<String>,
}

/// An access review. A mere reviewer gets no optional field but `closed_at`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessReview {
    /// Its ID.
    pub id: String,
    /// The name that reviewers see.
    pub name: String,
    /// `listing`, `open`, `closing`, `closed` or `canceled`.
    pub state: String,
    /// The client IDs of the reviewed applications.
    pub applications: Option<Vec<String>>,
    /// The reviewed groups.
    pub groups: Option<Vec<Uuid>>,
    /// Whether it reviews administrative rights.
    pub administrators: Option<bool>,
    /// When it closes by itself.
    #[serde(deserialize_with = "wire::time")]
    pub due_at: SystemTime,
    /// What happens to open group memberships then: `keep` or `remove`.
    pub undecided: String,
    /// For a mere reviewer, it counts only their items.
    pub progress: ReviewProgress,
    /// The number of open items that no user can review.
    pub unreviewable: Option<u32>,
    /// When it was started.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// Who started it: `user/ID` or `service-account/ID`.
    pub created_by: Option<String>,
    /// When it was closed.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub closed_at: Option<SystemTime>,
    /// Who ended it early.
    pub closed_by: Option<String>,
    /// Once it is closed: the SHA-256 of [`AccessReviews::evidence`], in hexadecimal.
    pub sha256: Option<String>,
}

/// The number of items in each state.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReviewProgress {
    /// All items.
    pub total: u32,
    /// Those that await a decision.
    pub open: u32,
    /// Those that a reviewer has confirmed.
    pub kept: u32,
    /// Those whose grant is gone.
    pub removed: u32,
    /// Those that another system must still remove.
    pub removal_pending: u32,
    /// Those that were open when the review ended.
    pub not_reviewed: u32,
}

/// One direct grant, as it was when the review started.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReviewItem {
    /// Its ID within the review.
    pub id: String,
    /// `open`, `kept`, `removed`, `removal_pending` or `not_reviewed`.
    pub state: String,
    /// Whether the caller can decide it now.
    pub can_decide: bool,
    /// Who has the grant.
    pub holder: AccessParty,
    /// The holder's status: `active` or `disabled`.
    pub status: String,
    /// For a user: `on`, `optional` or `none`.
    pub mfa: Option<String>,
    /// When the user had last signed in.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_sign_in_at: Option<SystemTime>,
    /// What is granted.
    pub grant: ReviewGrant,
    /// A shortest path to each subject of the review that it gives.
    pub paths: Vec<ReviewPath>,
    /// Who granted it, if that is known.
    pub granted_by: Option<AccessParty>,
    /// Such as `direct`, `request` or `import`.
    pub granted_via: Option<String>,
    /// When it was granted.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub granted_at: Option<SystemTime>,
    /// The end date of a membership.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
    /// `keep` or `remove`. `None` also if the grant has ended in another way.
    pub decision: Option<String>,
    /// The reviewer. `None` also for a removal at the due date.
    pub decided_by: Option<AccessParty>,
    /// When it was decided.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub decided_at: Option<SystemTime>,
    /// The reviewer's comment.
    pub comment: Option<String>,
    /// When the review removed the grant, or found it gone.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub removed_at: Option<SystemTime>,
    /// `self`, only if the reviewer and the holder may be one person.
    pub independence: Option<String>,
    /// Whether the review found the grant only when it closed.
    #[serde(default)]
    pub added_at_close: bool,
    /// For an auditor: what the holder had when the review closed, by any grant.
    pub at_close: Option<AccessAtClose>,
}

/// Subjects of a review, each as `client/ID`, `group/ID` or `administrators`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessAtClose {
    /// When the access was computed.
    #[serde(deserialize_with = "wire::time")]
    pub checked_at: SystemTime,
    /// Those that the holder had.
    pub access: Vec<String>,
    /// Those that the holder could activate.
    pub eligible: Vec<String>,
    /// The applications that no longer admitted the holder, and had not confirmed the deactivation of the account.
    pub accounts: Vec<String>,
}

/// What an item grants.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReviewGrant {
    /// `group`, `role`, `application`, `operator` or `everyone`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The group's ID, the role's name, the client ID, or `cluster`.
    pub id: String,
    /// Its name.
    pub name: String,
}

/// Where a grant leads.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReviewPath {
    /// The path for people, such as `Platform > Engineering > Vault`.
    pub text: String,
    /// Whether the holder must first activate a group on the way.
    pub eligible: bool,
    /// The name of the application at its end.
    pub application: Option<String>,
    /// The last known sign-in to that application. Only the day (UTC) is exact.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub last_used_at: Option<SystemTime>,
}

/// What decisions have done, or would do.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReviewOutcome {
    /// The items, in the order of the decisions.
    pub items: Vec<ReviewItemOutcome>,
    /// In a preview: what the holders would lose.
    #[serde(default)]
    pub losses: Vec<ReviewLoss>,
    /// In a preview: `false` if losses may be missing.
    pub complete: Option<bool>,
}

/// An item after a decision.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReviewItemOutcome {
    /// The item's ID.
    pub id: String,
    /// `kept`, `removed` or `removal_pending`.
    pub state: String,
}

/// Something that the removed grants give.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReviewLoss {
    /// `administration`, `application`, `provisioned_account` or `role`.
    pub kind: String,
    /// The name of the application or the role.
    pub name: Option<String>,
    /// How many users and service accounts would lose it.
    pub lost: u64,
    /// How many would keep it in another way.
    pub kept: u64,
}

/// The filters of a list. An item must match both.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReviewItemFilter {
    /// As in [`ReviewItem`].
    pub state: Option<String>,
    /// Only the items that the caller reviews.
    pub mine: bool,
}

impl NewAccessReview {
    /// A review of nothing yet, which keeps undecided grants.
    pub fn new(name: impl Into<String>, due_at: SystemTime) -> Self {
        Self {
            name: name.into(),
            applications: Vec::new(),
            groups: Vec::new(),
            administrators: false,
            due_at,
            undecided: ReviewDecision::Keep,
        }
    }
}

impl ReviewItemDecision {
    /// A decision without a comment.
    pub fn new(id: impl Into<String>, decision: ReviewDecision) -> Self {
        Self { id: id.into(), decision, comment: None }
    }
}

impl Account {
    /// The access reviews.
    #[must_use]
    pub fn access_reviews(&self) -> AccessReviews {
        AccessReviews(self.clone())
    }
}

impl AccessReviews {
    /// Starts a review. A large one is still `listing` in the response.
    pub fn create(&self, new: &NewAccessReview) -> Call<Answer<AccessReview>, Write> {
        self.0.write(Method::POST, self.0.below("access-reviews")).json(new).slow(TIME_LIMIT)
    }

    /// Starts a review with the settings of an earlier one. By default, it has the same name, and lasts as long.
    pub fn repeat(
        &self,
        review: impl Display,
        name: Option<&str>,
        due_at: Option<SystemTime>,
    ) -> Call<Answer<AccessReview>, Write> {
        let body = json!({"name": name, "due_at": due_at.map(wire::moment)});
        self.0.write(Method::POST, self.one(review).word("repeat")).json(&body).slow(TIME_LIMIT)
    }

    /// Lists the reviews that the caller may see, the newest first.
    pub fn list(&self) -> Pages<AccessReview> {
        Pages::new(&self.0, self.0.below("access-reviews"))
    }

    /// Lists the open reviews in which the caller has items, with the progress of these.
    pub fn list_mine(&self) -> Pages<AccessReview> {
        Pages::new(&self.0, self.0.below("access-reviews").query("mine", Some(true)))
    }

    /// Shows a review and its progress.
    pub fn get(&self, review: impl Display) -> Call<Answer<AccessReview>, Read> {
        self.0.get(self.one(review))
    }

    /// Lists the caller's items, or with `iam:audit:read` all.
    pub fn items(&self, review: impl Display, filter: &ReviewItemFilter) -> Pages<ReviewItem> {
        Pages::new(&self.0, self.filtered(review, filter))
    }

    /// Starts to download the same list as CSV, with the current logins.
    ///
    /// # Errors
    /// If no node responds, or the export is rejected.
    pub async fn export_items(&self, review: &str, filter: &ReviewItemFilter) -> Result<Export, Error> {
        let target = self.filtered(review, filter).query("logins", Some(true));
        self.0.start_export(target.query("format", Some("csv"))).await
    }

    /// Starts to download the CSV file that has the `sha256` of a closed review. It is whole only with `iam:audit:read`.
    ///
    /// # Errors
    /// If no node responds, or the export is rejected.
    pub async fn evidence(&self, review: &str) -> Result<Export, Error> {
        self.0.start_export(self.one(review).word("items").query("format", Some("csv"))).await
    }

    /// Decides 1 to 100 items, all or none.
    pub fn decide(
        &self,
        review: impl Display,
        items: &[ReviewItemDecision],
    ) -> Call<Answer<ReviewOutcome>, Write> {
        self.0.write(Method::POST, self.one(review).word("decisions")).json(&json!({"items": items}))
    }

    /// Shows what these decisions would do, and changes nothing.
    pub fn preview(
        &self,
        review: impl Display,
        items: &[ReviewItemDecision],
    ) -> Call<Answer<ReviewOutcome>, Read> {
        self.0.query(self.one(review).word("decisions")).json(&json!({"items": items, "dry_run": true}))
    }

    /// Ends a review early, and removes nothing. A large one is still `closing` in the response.
    pub fn close(&self, review: impl Display) -> Call<Answer<AccessReview>, Write> {
        self.0.write(Method::POST, self.one(review).word("close")).slow(TIME_LIMIT)
    }

    fn one(&self, review: impl Display) -> Target {
        self.0.below("access-reviews").name(review)
    }

    fn filtered(&self, review: impl Display, filter: &ReviewItemFilter) -> Target {
        self.one(review)
            .word("items")
            .query("state", filter.state.as_ref())
            .query("mine", filter.mine.then_some(true))
    }
}

/// The node waits a while for the leader to open or close the review.
const TIME_LIMIT: Duration = Duration::from_secs(30);
