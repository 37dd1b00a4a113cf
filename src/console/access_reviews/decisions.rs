//! Keeps or removes the selected items. A removal shows its preview first.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use warp::http::StatusCode;

use super::items::{ItemInput, link_to_page};
use super::row::{describe_holder, label_state, sort_items};
use super::{ReviewContent, ReviewVisit};
use crate::api::openid::texts::{Texts, fill};
use crate::app::access_reviews::{DecisionPreview, PreviewedLoss, ShownItem};
use crate::app::{Failure, Request};
use crate::controls::field_error;
use crate::domain::access_review::{
    self, AccessReviewCommand, ItemDecision, ItemState, MAX_DECISIONS, ReviewDecision, ReviewItemId,
};
use crate::domain::{Action, Rejection};
use crate::http::problem::Problem;
use crate::http::{form, query};
use crate::page::Page;
use crate::replica::Consistency;

pub(crate) enum DecisionOutcome {
    Saved { url: String, notice: String },
    Shown(Box<ReviewContent>),
}

#[derive(Template)]
#[template(path = "review_removal.html", config = "me/pages/askama.toml")]
pub(crate) struct RemovalPreview {
    t: &'static Texts,
    url: String,
    once: String,
    input: ItemInput,
    conflict: Option<String>,
    grants: Vec<RemovedGrant>,
    losses: Vec<LossLine>,
    has_pending: bool,
    is_complete: bool,
}

impl HtmlSafe for RemovalPreview {}

struct RemovedGrant {
    id: String,
    holder: String,
    about: String,
    name: String,
    is_pending: bool,
}

struct LossLine {
    icon: &'static str,
    name: String,
    lost: usize,
    kept: usize,
}

/// The notice about a conflict must fit into a cookie.
const CONFLICT_NAMES: usize = 3;
const NAME_LENGTH: usize = 40;

impl ReviewVisit<'_> {
    pub(crate) async fn decide(&self) -> Result<DecisionOutcome, Problem> {
        let page = self.page;
        let input = read_form(page)?;
        let request = page.request()?;

        let outcome = match self.try_decisions(&input, &request).await {
            Ok(outcome) => Ok(outcome),
            Err(failure) => self.explain_failure(&input, failure).await,
        };
        // The page that asks for a step-up keeps the form.
        outcome.map_err(|failure| page.problem(failure))
    }

    async fn try_decisions(&self, input: &ItemInput, request: &Request) -> Result<DecisionOutcome, Failure> {
        let page = self.page;
        if input.decision.is_empty() {
            return self.show_again(input, StatusCode::OK, None).await;
        }
        if input.items.is_empty() {
            return self
                .show_again(input, StatusCode::UNPROCESSABLE_ENTITY, Some(self.t.review_choose.to_owned()))
                .await;
        }

        // A form that is sent twice must not conflict with itself.
        let rows = page.rows_for(request);
        let (reader, shown) = self.read_review(&rows).await?;
        if !shown.review.is_open(page.now()) {
            let error = format!("{} · {}", self.t.other_site, self.t.review_ended);
            return self.show_again(input, StatusCode::CONFLICT, Some(error)).await;
        }

        let ids: Vec<_> = input.items.iter().copied().collect();
        let mut selected = reader.select_items(self.id, ids).await?;
        sort_items(&mut selected);
        if selected.len() < input.items.len() {
            return Err(Rejection::Forbidden("the right to remove each selected grant".to_owned()).into());
        }
        let (open, decided): (Vec<_>, Vec<_>) =
            selected.into_iter().partition(|one| one.item.state == ItemState::Open);
        let conflict = describe_conflict(self.t, &decided);
        if open.is_empty() {
            return self.show_again(input, StatusCode::CONFLICT, conflict).await;
        }

        let decision = ReviewDecision::parse("decision", &input.decision)?;
        let comment = (!input.comment.is_empty()).then(|| input.comment.clone());
        let decisions: Vec<_> = open
            .iter()
            .map(|one| ItemDecision { item: one.id, decision, comment: comment.clone() })
            .collect();
        if decision == ReviewDecision::Remove && !input.confirmed {
            let preview =
                page.app.preview_decisions(page.caller, &rows, (self.id, decisions), request).await?;
            let removal = Some(RemovalPreview::new(self, input, &open, &preview, conflict)?);
            return Ok(DecisionOutcome::Shown(Box::new(ReviewContent {
                removal,
                ..ReviewContent::new(page, shown)
            })));
        }

        let action = Action::AccessReview(AccessReviewCommand::decide(self.id, decisions)?);
        let done = page.submit(request, action).await?;
        let mut parts = self.count_results(&done.view, &open)?;
        parts.extend(conflict);
        Ok(DecisionOutcome::Saved {
            url: link_to_page(self, &input.state, &input.after),
            notice: parts.join(" · "),
        })
    }

    async fn explain_failure(&self, input: &ItemInput, failure: Failure) -> Result<DecisionOutcome, Failure> {
        // Another decision came between the read and the command.
        if matches!(failure, Failure::Rejected(Rejection::AlreadyDecided)) {
            return self.show_again(input, StatusCode::CONFLICT, Some(self.t.try_again.to_owned())).await;
        }
        if !matches!(
            failure,
            Failure::Rejected(Rejection::Invalid { .. } | Rejection::Misplaced(_) | Rejection::Forbidden(_))
        ) {
            return Err(failure);
        }

        let problem = Problem::from(failure);
        let error = if self.is_console {
            format!("Nothing was saved. {}", field_error(&problem))
        } else {
            self.t.review_rejected.to_owned()
        };
        self.show_again(input, problem.status(), Some(error)).await
    }

    /// The newest items, with the selection and the comment of the form.
    async fn show_again(
        &self,
        input: &ItemInput,
        status: StatusCode,
        error: Option<String>,
    ) -> Result<DecisionOutcome, Failure> {
        let rows = self.page.app.view(Consistency::Linearizable, self.page.deadline).await?;
        let content = self.list_items(&rows, input, error).await?;
        Ok(DecisionOutcome::Shown(Box::new(ReviewContent { status, ..content })))
    }

    /// Such as `Kept: 48`. The state of an item need not be what was decided.
    fn count_results(&self, rows: &View, decided: &[ShownItem]) -> Result<Vec<String>, Rejection> {
        let mut states: Vec<ItemState> = Vec::new();
        for one in decided {
            states.extend(
                access_review::find_item(rows, self.page.account, self.id, one.id)?.map(|item| item.state),
            );
        }

        let describe = |state: ItemState| {
            let count = states.iter().filter(|one| **one == state).count();
            (count > 0).then(|| format!("{}: {count}", label_state(self.t, state).0))
        };
        Ok(ItemState::ALL.into_iter().filter_map(describe).collect())
    }
}

impl RemovalPreview {
    fn new(
        visit: &ReviewVisit<'_>,
        input: &ItemInput,
        items: &[ShownItem],
        preview: &DecisionPreview,
        conflict: Option<String>,
    ) -> Result<Self, Failure> {
        let grants = items.iter().zip(&preview.states).map(|(one, state)| RemovedGrant {
            id: one.id.to_string(),
            holder: one.holder.display_name(),
            about: describe_holder(visit.t, &one.holder),
            name: one.section.name.clone(),
            is_pending: *state == ItemState::RemovalPending,
        });

        Ok(Self {
            t: visit.t,
            url: visit.url.clone(),
            once: visit.draw_key()?,
            input: input.clone(),
            conflict,
            grants: grants.collect(),
            losses: preview.losses.iter().map(|loss| LossLine::new(visit.t, loss)).collect(),
            has_pending: preview.states.contains(&ItemState::RemovalPending),
            is_complete: preview.is_complete,
        })
    }
}

impl LossLine {
    fn new(t: &Texts, loss: &PreviewedLoss) -> Self {
        let name = loss.name.as_deref().unwrap_or_default();
        let (icon, name) = match loss.kind {
            "administration" => ("shield", t.review_administration.to_owned()),
            "provisioned_account" => ("user", fill(t.review_account_in, &[("app", name)])),
            "role" => ("role", format!("{} {name}", t.review_role)),
            _ => ("apps", name.to_owned()),
        };
        Self { icon, name, lost: loss.lost, kept: loss.kept }
    }
}

fn read_form(page: &Page<'_>) -> Result<ItemInput, Problem> {
    let (ids, rest) = query::split_off(page.call.form_text()?, "item");
    if ids.len() > MAX_DECISIONS {
        return Err(Rejection::invalid("item", &format!("select at most {MAX_DECISIONS} items")).into());
    }

    let mut input: ItemInput = form::parse(rest.as_bytes())?;
    for id in ids {
        input.items.insert(id.parse::<ReviewItemId>()?);
    }
    Ok(input)
}

fn describe_conflict(t: &Texts, decided: &[ShownItem]) -> Option<String> {
    let mut names = Vec::new();
    for one in decided.iter().take(CONFLICT_NAMES) {
        let name: String = one.holder.display_name().chars().take(NAME_LENGTH).collect();
        names.push(format!("{name} ({})", label_state(t, one.item.state).0));
    }
    if decided.len() > CONFLICT_NAMES {
        names.push(format!("+{}", decided.len() - CONFLICT_NAMES));
    }
    (!names.is_empty()).then(|| format!("{} {}", t.review_conflict, names.join(", ")))
}
