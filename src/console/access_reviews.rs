//! Access reviews for administrators and auditors. `/me` shows reviewers the same items, through [`ReviewVisit`].

mod decisions;
mod detail;
mod form;
mod items;
mod row;
mod summary;
mod visit;

use askama::Template;
use serde::Deserialize;

use super::frame::{Frame, Section};
use super::page::{Page, page};
use crate::api::{Answer, Route};
use crate::app::access_reviews::ReviewReader;
use crate::domain::access_review::{self, ReviewId};
use crate::domain::authority::permission;
use crate::domain::openid::access;
use crate::domain::openid::client::ClientId;
use crate::http::problem::Problem;
use crate::http::query::encode;
pub(super) use decisions::DecisionOutcome;
pub(super) use summary::ReviewSummary;
pub(super) use visit::{ReviewContent, ReviewVisit};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/access-reviews", by_handler => list),
        page!(GET "/console/{account}/new-access-review", by_handler => form::show),
        page!(POST "/console/{account}/new-access-review", by_handler => form::start),
        page!(GET "/console/{account}/access-reviews/{review}", by_handler => detail::show),
        page!(POST "/console/{account}/access-reviews/{review}", by_handler => detail::decide),
        page!(GET "/console/{account}/access-reviews/{review}/close", by_handler => detail::ask_to_close),
        page!(POST "/console/{account}/access-reviews/{review}/close", by_handler => detail::close),
        page!(GET "/console/{account}/access-reviews/{review}/evidence.csv", permission::READ_AUDIT => detail::export),
    ]
}

#[derive(Template)]
#[template(path = "reviews.html", config = "pages/askama.toml")]
struct ReviewsPage {
    frame: Frame,
    reviews: Vec<ReviewSummary>,
    /// The last review of this page, if older ones follow.
    next: Option<u64>,
    may_run: bool,
}

#[derive(Deserialize)]
struct ReviewsQuery {
    before: Option<u64>,
}

const PAGE_SIZE: usize = 50;

/// Whether the signed-in user sees all reviews.
pub(super) fn may_oversee(page: &Page<'_>) -> Result<bool, Problem> {
    Ok(page.holds(permission::READ_AUDIT)? || may_run(page))
}

/// The URL of the form with one field filled in, if the signed-in user may start reviews.
pub(super) fn link_to_start(page: &Page<'_>, field: &str, value: &str) -> Option<String> {
    may_run(page)
        .then(|| format!("/console/{}/new-access-review?{}", page.account, encode(&[(field, value)])))
}

/// An application that admits everyone has no grants to review.
pub(super) fn link_from_application(page: &Page<'_>, client: &ClientId) -> Result<Option<String>, Problem> {
    let rule = access::of(page.view, page.account, client)?.filter(|rule| !rule.everyone);
    Ok(rule.and_then(|_| link_to_start(page, "applications", client.as_str())))
}

async fn list(page: &Page<'_>) -> Answer {
    require_overseer(page)?;
    let ReviewsQuery { before } = page.call.query()?;

    let reader = ReviewReader::new(page.app, page.caller, page.view)?;
    let found = reader.list_reviews(false, before.map(ReviewId), PAGE_SIZE + 1).await?;
    let reviews: Vec<_> = found.iter().take(PAGE_SIZE).map(|shown| ReviewSummary::new(page, shown)).collect();
    let next = reviews.last().filter(|_| found.len() > PAGE_SIZE).map(|last| last.id);

    let frame = Frame::new(page, Section::Governance, "Access reviews")?;
    page.show(&ReviewsPage { frame, reviews, next, may_run: may_run(page) })
}

fn require_overseer(page: &Page<'_>) -> Result<(), Problem> {
    if may_run(page) { Ok(()) } else { page.require(permission::READ_AUDIT) }
}

fn require_runner(page: &Page<'_>) -> Result<(), Problem> {
    let caller = page.caller.look_up(page.view, page.now())?;
    Ok(access_review::may_run(page.view, page.account, &caller)?)
}

fn may_run(page: &Page<'_>) -> bool {
    require_runner(page).is_ok()
}

fn review_url(page: &Page<'_>, review: ReviewId) -> String {
    format!("/console/{}/access-reviews/{}", page.account, review.0)
}
