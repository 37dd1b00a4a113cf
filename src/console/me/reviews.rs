//! The tab Reviews: the items of access reviews that the user decides.

use askama::Template;
use warp::http::StatusCode;

use super::frame::Frame;
use super::{Me, Tab};
use crate::access_reviews::{DecisionOutcome, ReviewContent, ReviewSummary, ReviewVisit};
use crate::api::Answer;
use crate::app::access_reviews::ReviewReader;
use crate::domain::Rejection;
use crate::domain::access_review::{MAX_ACTIVE, ReviewPhase, Reviewer};

#[derive(Template)]
#[template(path = "my_reviews.html", config = "me/pages/askama.toml")]
struct ReviewsPage {
    frame: Frame,
    reviews: Vec<ReviewSummary>,
}

#[derive(Template)]
#[template(path = "my_review.html", config = "me/pages/askama.toml")]
struct ReviewPage {
    frame: Frame,
    content: ReviewContent,
}

/// Every page has the tab, so counting stops here.
const MOST_COUNTED: u32 = 100;

/// The number on the tab. It ignores access policies, so that the tab can lead to a step-up.
pub(super) fn count_open(me: &Me<'_>) -> Result<usize, Rejection> {
    let reviewer = Reviewer::of_principal(me.page.view, me.page.account, me.page.caller.principal(), me.now)?;
    Ok(reviewer.count_open(me.now, MOST_COUNTED)? as usize)
}

pub(super) async fn list(me: &Me<'_>) -> Answer {
    render_list(me, StatusCode::OK).await
}

pub(super) async fn show(me: &Me<'_>) -> Answer {
    let visit = ReviewVisit::in_my_account(me.page, me.t)?;
    match visit.show().await {
        Ok(content) if !matches!(content.review.phase, ReviewPhase::Listing(_)) => {
            return render(me, content);
        }
        Err(problem) if problem.status() != StatusCode::NOT_FOUND => return Err(problem),
        Ok(_) | Err(_) => {}
    }
    // The link in an email outlasts the rights of its reader.
    render_list(me, StatusCode::NOT_FOUND).await
}

pub(super) async fn decide(me: &Me<'_>) -> Answer {
    let visit = ReviewVisit::in_my_account(me.page, me.t)?;
    match visit.decide().await? {
        DecisionOutcome::Saved { url, notice } => me.page.done(&url, &notice, None),
        DecisionOutcome::Shown(content) => render(me, *content),
    }
}

async fn render_list(me: &Me<'_>, status: StatusCode) -> Answer {
    let page = me.page;
    let reader = ReviewReader::new(page.app, page.caller, page.view)?;
    reader.check_policies().map_err(|rejection| page.problem(rejection.into()))?;

    let mut found = reader.list_reviews(true, None, MAX_ACTIVE).await?;
    found.sort_by_key(|shown| (shown.counts.open == 0, shown.review.settings.due_at));
    let reviews = found.iter().map(|shown| ReviewSummary::new(page, shown)).collect();
    page.render(status, &ReviewsPage { frame: Frame::new(me, Tab::Reviews)?, reviews })
}

fn render(me: &Me<'_>, content: ReviewContent) -> Answer {
    me.page.render(content.status, &ReviewPage { frame: Frame::new(me, Tab::Reviews)?, content })
}
