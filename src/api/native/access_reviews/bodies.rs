//! The bodies and queries of requests about access reviews.

use std::collections::BTreeSet;

use conclave_cluster::state::View;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use crate::app::App;
use crate::domain::access_review::{ItemDecision, ReviewDecision, ReviewItemId, ReviewSettings};
use crate::domain::{AccountId, Label, Rejection};
use crate::fields::{PageSizeText, ReviewDecisionText, ReviewItemStateText, Title};
use crate::http::problem::Problem;
use crate::native::{end_dates, references};

/// What to review, and until when. It must name an application, a group or the administrators.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewAccessReview {
    /// The name that reviewers see.
    name: Title,
    /// The client IDs of up to 50 applications.
    #[schema(max_items = 50)]
    applications: Option<Vec<String>>,
    /// The IDs or names of up to 50 groups. The ID of an organization stands for its members.
    #[schema(max_items = 50)]
    groups: Option<Vec<String>>,
    /// Whether to review administrative roles, and the cluster's operators.
    administrators: Option<bool>,
    /// When it closes: RFC 3339, or a day such as `2036-03-31`, which means its last second in UTC.
    due_at: String,
    /// `remove` ends the group memberships that are open at `due_at`, if the caller may still remove them then. Default: `keep`.
    undecided: Option<ReviewDecisionText>,
}

/// What differs from the earlier review.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RepeatedAccessReview {
    /// The name that reviewers see. By default, that of the earlier review.
    name: Option<Title>,
    /// When it closes: RFC 3339, or a day. By default, reviewers get as much time as in the earlier review.
    due_at: Option<String>,
}

/// Decisions about items of one review.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AccessReviewDecisions {
    /// 1 to 100 decisions.
    #[schema(min_items = 1, max_items = 100)]
    items: Vec<AccessReviewDecision>,
    /// `true` changes nothing, and shows who would lose what.
    pub(super) dry_run: Option<bool>,
}

/// The decision about one item.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AccessReviewDecision {
    /// The item's ID.
    id: String,
    /// `keep`, or `remove`, which ends the grant at once.
    decision: ReviewDecisionText,
    /// Why. It stays in the evidence, also after the deletion of a user, so leave out personal data.
    #[schema(max_length = 500)]
    comment: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(super) struct ReviewsQuery {
    /// `true`: only open reviews in which the caller has items, with the progress of these.
    pub(super) mine: Option<bool>,
    /// The page size: 1 to 200, by default 50.
    #[param(value_type = Option<PageSizeText>)]
    pub(super) limit: Option<String>,
    /// `next` from the previous page.
    pub(super) cursor: Option<String>,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(super) struct ItemsQuery {
    /// Only items in this state.
    #[param(value_type = Option<ReviewItemStateText>)]
    pub(super) state: Option<String>,
    /// `true`: only the items that the caller reviews.
    pub(super) mine: Option<bool>,
    /// `csv` streams the whole list as a file that names users by ID, and is audited as `access-review.export`.
    #[param(inline)]
    pub(super) format: Option<ItemsFormat>,
    /// With `format=csv`: `true` adds columns with the current logins. That file has another SHA-256.
    pub(super) logins: Option<bool>,
    /// The page size: 1 to 200, by default 50. Items are ordered by what they grant.
    #[param(value_type = Option<PageSizeText>)]
    pub(super) limit: Option<String>,
    /// `next` from the previous page.
    pub(super) cursor: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum ItemsFormat {
    Json,
    Csv,
}

impl NewAccessReview {
    pub(super) fn into_settings(
        self,
        app: &App,
        rows: &View,
        account: AccountId,
    ) -> Result<ReviewSettings, Problem> {
        let mut settings = ReviewSettings {
            name: parse_name(&self.name)?,
            applications: BTreeSet::new(),
            groups: BTreeSet::new(),
            administrators: self.administrators == Some(true),
            due_at: end_dates::parse_field(app, "due_at", &self.due_at)?,
            undecided: ReviewDecision::parse("undecided", self.undecided.as_deref().unwrap_or("keep"))?,
        };

        for text in self.applications.unwrap_or_default() {
            let found = app.resolve_client_id(rows, account, &text)?;
            settings
                .applications
                .insert(found.ok_or_else(|| references::unknown("application", &text, "applications"))?);
        }
        for text in self.groups.unwrap_or_default() {
            settings.groups.insert(references::any_group(rows, account, &text, "groups")?);
        }
        Ok(settings)
    }
}

impl RepeatedAccessReview {
    pub(super) fn replace_in(
        self,
        app: &App,
        mut settings: ReviewSettings,
    ) -> Result<ReviewSettings, Problem> {
        if let Some(name) = self.name {
            settings.name = parse_name(&name)?;
        }
        if let Some(date) = self.due_at {
            settings.due_at = end_dates::parse_field(app, "due_at", &date)?;
        }
        Ok(settings)
    }
}

impl AccessReviewDecisions {
    pub(super) fn into_decisions(self) -> Result<Vec<ItemDecision>, Rejection> {
        let mut decisions = Vec::new();
        for one in self.items {
            let decision = ReviewDecision::parse("decision", &one.decision)?;
            let comment = one.comment.filter(|text| !text.trim().is_empty());
            let item = one
                .id
                .parse::<ReviewItemId>()
                .map_err(|_| Rejection::invalid("id", "must be the ID of an item"))?;
            decisions.push(ItemDecision { item, decision, comment });
        }
        Ok(decisions)
    }
}

fn parse_name(text: &str) -> Result<Label, Rejection> {
    Label::parse(text.trim())
        .map_err(|_| Rejection::invalid("name", "must have 1 to 200 characters, and no control characters"))
}
