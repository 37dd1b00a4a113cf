//! Access reviews: their items, decisions and evidence.

mod bodies;
mod views;

use conclave_cluster::state::View;
use serde_json::json;

use super::export::begin_long_read;
use super::{Answer, Api, Call, Operation, csv_file, route};
use crate::app::access_reviews::{EvidenceOptions, ItemFilter, ReviewReader, ShownReview};
use crate::body::BodyLimit;
use crate::call::bad_id;
use crate::domain::Action;
use crate::domain::access_review::{
    self, AccessReviewCommand, ItemState, ReviewId, ReviewItemId, ReviewSettings,
};
use crate::handler::{Issued, Json, JsonOrCsv, Listed, OptionalJson, Query, Shown};
use crate::http::problem::Problem;
use crate::reply::{Page, PageQuery};
use crate::signed::{Signed, Varied, WriteGroups, Writer};
use bodies::{
    AccessReviewDecisions, ItemsFormat, ItemsQuery, NewAccessReview, RepeatedAccessReview, ReviewsQuery,
};
use views::{DecisionsView, ReviewItemView, ReviewView};

pub(super) fn operations() -> Vec<Operation> {
    let review = json!({"name": "Q1", "administrators": true, "due_at": "2099-03-31", "undecided": "keep"});
    let decisions =
        json!({"items": [{"id": "1-u-2c9a8f8e-6d0b-4f5e-9a51-0d7c6f1f8b11", "decision": "keep"}]});
    vec![
        route!(POST "/v1/accounts/{account}/access-reviews" => create)
            .write("createAccessReview", "Starts an access review")
            .about(
                "It also requires `iam:users:read`, and `*` or a role that manages all roles and groups. Each direct grant that \
                 leads to the applications, the groups or administrative rights becomes an item. A review without items or with \
                 more than 50,000 is rejected, as is an application that admits everyone. A large review is still `listing` in \
                 the response. An account has at most 20 open reviews.",
            )
            .example(review)
            .refuses(&[422]),
        route!(GET "/v1/accounts/{account}/access-reviews" => list)
            .read("listAccessReviews", "Lists access reviews")
            .about(
                "The newest come first. Whoever holds `iam:audit:read` or may start reviews sees all. Others see the open \
                 reviews in which they have items.",
            ),
        route!(GET "/v1/accounts/{account}/access-reviews/{review}" => show, review)
            .read("getAccessReview", "Shows an access review and its progress")
            .about("Without `iam:audit:read` or the right to start reviews, it counts only the caller's items, and is 404 if there are none."),
        route!(GET "/v1/accounts/{account}/access-reviews/{review}/items" => list_items, review)
            .read("listAccessReviewItems", "Lists the items of an access review")
            .about(
                "With `iam:audit:read` these are all items, otherwise those that the caller reviews. For a closed review, the \
                 CSV file of all items, without `logins`, has the review's `sha256`.",
            ),
        route!(POST "/v1/accounts/{account}/access-reviews/{review}/decisions" => decide, review)
            .body_limit(BodyLimit::WITH_METADATA)
            .write("decideAccessReviewItems", "Keeps or removes the grants of some items")
            .about(
                "Whoever may remove a grant decides about it, except its holder. All decisions apply together or not at all. \
                 A second decision, or one after the review has ended, is `already_decided`. A grant that a directory, an \
                 identity provider or a configuration would bring back is `removal_pending` until that source removes it.",
            )
            .example(decisions)
            .refuses(&[403, 409]),
        route!(POST "/v1/accounts/{account}/access-reviews/{review}/close" => close, review)
            .write("closeAccessReview", "Ends an access review early")
            .about(
                "It requires the same rights as starting one, and removes nothing. Open items become `not_reviewed`, and so do \
                 grants that are newer than the review. A large review, or one that waits for a provisioned application, is still \
                 `closing` in the response.",
            )
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/access-reviews/{review}/repeat" => repeat, review)
            .write("repeatAccessReview", "Starts an access review with the settings of an earlier one")
            .about("It requires the same rights as starting one. Deleted applications and groups are left out.")
            .example(json!({"name": "Q2", "due_at": "2099-06-30"}))
            .refuses(&[422]),
    ]
}

/// Audits the export of a review, and responds with its CSV file.
pub async fn download(
    api: &Api,
    call: &Call,
    reader: ReviewReader,
    review: ReviewId,
    options: EvidenceOptions,
) -> Answer {
    let reading = begin_long_read(&api.app, reader.caller())?;
    let (name, file) = api.app.export_review(reader, (review, options), reading, call.origin()).await?;
    csv_file::reply(&name, file)
}

/// The review in a path.
pub fn parse_id(text: &str) -> Result<ReviewId, Problem> {
    text.parse().map(ReviewId).map_err(|_| bad_id())
}

async fn create(
    by: Writer<WriteGroups>,
    body: Json<'_, NewAccessReview>,
) -> Result<Issued<ReviewView>, Problem> {
    let rows = authorize_start(&by).await?;
    let settings = body.parse()?.into_settings(&by.app, &rows, by.account())?;
    start(&by, settings).await
}

async fn repeat(
    by: Writer<WriteGroups>,
    review: &str,
    body: OptionalJson<'_, RepeatedAccessReview>,
) -> Result<Issued<ReviewView>, Problem> {
    let rows = authorize_start(&by).await?;
    let body = body.parse()?;

    let earlier = access_review::find(&rows, by.account(), parse_id(review)?)?.ok_or_else(bad_id)?;
    let settings = earlier.repeat_settings(&rows, by.account(), by.app.now(&rows));
    start(&by, body.replace_in(&by.app, settings)?).await
}

/// Comes before any lookup, whose error would say what exists.
async fn authorize_start(by: &Writer<WriteGroups>) -> Result<View, Problem> {
    let rows = by.read_rows().await?;
    let caller = by.caller.look_up(&rows, by.app.now(&rows))?;

    access_review::may_run(&rows, by.account(), &caller)?;
    Ok(rows)
}

async fn start(by: &Writer<WriteGroups>, settings: ReviewSettings) -> Result<Issued<ReviewView>, Problem> {
    by.expect_revision(None)?;
    let (rows, review) = by.app.start_review(&by.caller, settings, &by.request).await?;
    Ok(Issued::new(rows.revision(), &ReviewView::new(&by.app, &rows, &ShownReview::whole(review))))
}

async fn close(by: Writer<WriteGroups>, review: &str) -> Result<Shown<ReviewView>, Problem> {
    by.expect_revision(None)?;
    let (rows, review) = by.app.close_review(&by.caller, parse_id(review)?, &by.request).await?;
    Ok(Shown::new(rows.revision(), &ReviewView::new(&by.app, &rows, &ShownReview::whole(review))))
}

async fn list(by: Signed, api: &Api, query: Query<'_, ReviewsQuery>) -> Result<Listed<ReviewView>, Problem> {
    let reader = ReviewReader::new(&api.app, &by.caller, &by.now)?;
    let ReviewsQuery { mine, limit, cursor } = query.parse()?;
    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;

    let found =
        reader.list_reviews(mine == Some(true), page.after::<u64>()?.map(ReviewId), limit + 1).await?;
    let view = |shown: ShownReview| ReviewView::new(&api.app, &by.now, &shown);
    Ok(Listed::new(by.now.revision(), &Page::new(found, limit, |shown| shown.review.id.0.to_string(), view)))
}

async fn show(by: Signed, api: &Api, review: &str) -> Result<Shown<ReviewView>, Problem> {
    let reader = ReviewReader::new(&api.app, &by.caller, &by.now)?;
    let shown = reader.read_review(parse_id(review)?, false).await?;
    Ok(Shown::new(by.now.revision(), &ReviewView::new(&api.app, &by.now, &shown)))
}

async fn list_items(
    by: Signed,
    api: &Api,
    call: &Call,
    review: &str,
    query: Query<'_, ItemsQuery>,
) -> Result<JsonOrCsv<Listed<ReviewItemView>>, Problem> {
    let reader = ReviewReader::new(&api.app, &by.caller, &by.now)?;
    let ItemsQuery { state, mine, format, logins, limit, cursor } = query.parse()?;
    let filter = ItemFilter {
        state: state.as_deref().map(ItemState::parse).transpose()?,
        is_mine: mine == Some(true),
    };
    let review = parse_id(review)?;

    if format == Some(ItemsFormat::Csv) {
        csv_file::reject_paging(limit.as_deref(), cursor.as_deref())?;
        let options = EvidenceOptions { filter, has_logins: logins == Some(true) };
        return download(api, call, reader, review, options).await.map(JsonOrCsv::Csv);
    }

    let page = PageQuery { limit, cursor };
    let limit = page.limit()?;
    let found = reader.list_items(review, filter, page.after()?, limit + 1).await?;
    let page = Page::new(found, limit, |shown| shown.id.to_string(), ReviewItemView::new);
    Ok(JsonOrCsv::Json(Listed::new(by.now.revision(), &page)))
}

async fn decide(
    by: Writer<Varied>,
    review: &str,
    body: Json<'_, AccessReviewDecisions>,
) -> Result<Shown<DecisionsView>, Problem> {
    let body = body.parse()?;
    let is_dry_run = body.dry_run == Some(true);
    let items = body.into_decisions()?;
    let ids: Vec<ReviewItemId> = items.iter().map(|one| one.item).collect();
    let review = parse_id(review)?;

    if is_dry_run {
        let rows = by.read_rows().await?;
        let preview = by.app.preview_decisions(&by.caller, &rows, (review, items), &by.request).await?;
        return Ok(Shown::new(rows.revision(), &DecisionsView::of_preview(&ids, preview)));
    }

    let done = by.execute(Action::AccessReview(AccessReviewCommand::decide(review, items)?)).await?;
    let mut states = Vec::new();
    for id in &ids {
        states
            .push(access_review::find_item(&done.view, by.account(), review, *id)?.ok_or_else(bad_id)?.state);
    }
    Ok(Shown::new(done.revision, &DecisionsView::new(&ids, &states)))
}
