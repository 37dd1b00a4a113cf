//! A request to the page of one review, in the console or in `/me`.

use conclave_cluster::state::View;
use warp::http::StatusCode;

use super::decisions::RemovalPreview;
use super::items::{ItemInput, ItemList};
use super::{ReviewSummary, require_overseer, review_url};
use crate::api::native::access_reviews::parse_id;
use crate::api::openid::texts::{Texts, choose};
use crate::app::Failure;
use crate::app::access_reviews::{ReviewReader, ShownReview};
use crate::domain::access_review::{AccessReview, ReviewId};
use crate::http::problem::Problem;
use crate::page::Page;

pub(crate) struct ReviewVisit<'p> {
    pub(super) page: &'p Page<'p>,
    pub(super) t: &'static Texts,
    pub(super) id: ReviewId,
    pub(super) url: String,
    /// `/me` shows only the user's own items, even to an auditor.
    pub(super) is_console: bool,
}

/// What the page shows inside its frame: the items, or the question before a removal.
pub(crate) struct ReviewContent {
    pub(crate) status: StatusCode,
    pub(crate) review: AccessReview,
    pub(crate) summary: ReviewSummary,
    pub(crate) items: Option<ItemList>,
    pub(crate) removal: Option<RemovalPreview>,
}

impl<'p> ReviewVisit<'p> {
    pub(super) fn in_console(page: &'p Page<'p>) -> Result<Self, Problem> {
        require_overseer(page)?;
        let id = parse_id(page.call.parameter("review"))?;
        Ok(Self { page, t: choose(&[]), id, url: review_url(page, id), is_console: true })
    }

    pub(crate) fn in_my_account(page: &'p Page<'p>, t: &'static Texts) -> Result<Self, Problem> {
        let id = parse_id(page.call.parameter("review"))?;
        Ok(Self { page, t, id, url: format!("/me/{}/reviews/{}", page.account, id.0), is_console: false })
    }

    pub(crate) async fn show(&self) -> Result<ReviewContent, Problem> {
        let input: ItemInput = self.page.call.query()?;
        self.list_items(self.page.view, &input, None).await.map_err(|failure| self.page.problem(failure))
    }

    pub(super) async fn list_items(
        &self,
        rows: &View,
        input: &ItemInput,
        error: Option<String>,
    ) -> Result<ReviewContent, Failure> {
        let (reader, shown) = self.read_review(rows).await?;
        let items = ItemList::read(self, &reader, &shown, input, error).await?;
        Ok(ReviewContent { items: Some(items), ..ReviewContent::new(self.page, shown) })
    }

    pub(super) async fn read_review(&self, rows: &View) -> Result<(ReviewReader, ShownReview), Failure> {
        let reader = ReviewReader::new(self.page.app, self.page.caller, rows)?;
        let shown = reader.read_review(self.id, !self.is_console).await?;
        Ok((reader, shown))
    }

    /// The idempotency key of a form.
    pub(super) fn draw_key(&self) -> Result<String, Failure> {
        Ok(self.page.app.draw_id(&self.page.call.request_once())?.to_string())
    }
}

impl ReviewContent {
    pub(super) fn new(page: &Page<'_>, shown: ShownReview) -> Self {
        let summary = ReviewSummary::new(page, &shown);
        Self { status: StatusCode::OK, review: shown.review, summary, items: None, removal: None }
    }
}
