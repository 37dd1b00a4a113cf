//! The Access Evaluations API: several decisions at once.
//!
//! Every member of an item may be missing, because an incomplete item must not fail the others. Clients also send incomplete
//! defaults that no item uses.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::Evaluator;
use super::evaluation::decide;
use super::question::{Action, Ignored, Names, Resource, Subject};
use crate::call::Call;
use crate::http::problem::Problem;
use crate::signed::Signed;
use crate::{Answer, Api, reply};

const MAX_EVALUATIONS: usize = 200;

/// Several evaluations, and their defaults.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = EvaluationBatch)]
pub(super) struct Batch {
    /// The subject of each item that has none.
    #[schema(value_type = Option<Subject>)]
    subject: Option<PartialEntity>,
    /// The action of each item that has none.
    #[schema(value_type = Option<Action>)]
    action: Option<PartialAction>,
    /// The resource of each item that has none.
    #[schema(value_type = Option<Resource>)]
    resource: Option<PartialEntity>,
    /// The circumstances of the request. They do not affect the decisions, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    context: Option<Ignored>,
    /// At most 200 items. Without any, the defaults are one evaluation.
    #[schema(min_items = 0, max_items = 200)]
    evaluations: Option<Vec<Item>>,
    /// How the items are evaluated.
    options: Option<Options>,
}

/// One evaluation. Each of its fields replaces the default as a whole.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[schema(as = EvaluationItem)]
struct Item {
    /// The user or service account that the question is about.
    #[schema(value_type = Option<Subject>)]
    subject: Option<PartialEntity>,
    /// What the subject wants to do.
    #[schema(value_type = Option<Action>)]
    action: Option<PartialAction>,
    /// What the subject wants to access.
    #[schema(value_type = Option<Resource>)]
    resource: Option<PartialEntity>,
    /// The circumstances of the request. They do not affect the decision, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    context: Option<Ignored>,
}

/// A subject or a resource.
#[derive(Debug, Deserialize)]
struct PartialEntity {
    #[serde(rename = "type")]
    kind: Option<String>,
    id: Option<String>,
}

#[derive(Debug, Deserialize)]
struct PartialAction {
    name: Option<String>,
}

#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = EvaluationOptions)]
struct Options {
    /// When to stop. The default is `execute_all`.
    evaluations_semantic: Option<Semantic>,
}

/// With `deny_on_first_deny` and `permit_on_first_permit`, the response ends with the first such decision.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[schema(as = EvaluationsSemantic)]
#[serde(rename_all = "snake_case")]
enum Semantic {
    ExecuteAll,
    DenyOnFirstDeny,
    PermitOnFirstPermit,
}

#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationDecisions)]
pub(super) struct Decisions {
    /// One decision for each item, in the same order. Missing if the request has no items.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    evaluations: Option<Vec<ItemDecision>>,
    /// Only for a request without items: whether the subject may perform the action.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    decision: Option<bool>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationItemDecision)]
struct ItemDecision {
    /// Whether the subject may perform the action.
    decision: bool,
    /// Only for an incomplete item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    context: Option<ItemContext>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationItemContext)]
struct ItemContext {
    /// Why the item was not evaluated.
    error: ItemError,
}

#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationItemError)]
struct ItemError {
    /// The HTTP status that the item would get as a request of its own.
    status: u16,
    /// A human-readable message. It may change between releases.
    message: String,
}

pub(super) async fn evaluate(api: &Api, call: &Call, Evaluator(signed): &Evaluator) -> Answer {
    let batch: Batch = super::read_body(call)?;
    let decisions = match batch.evaluations.as_deref().unwrap_or_default() {
        [] => {
            let outcome = decide(api, signed, batch.complete(&Item::default())?)?;
            let decision = Some(outcome.is_allowed);
            outcome.audit(api, call, signed);
            Decisions { evaluations: None, decision }
        }
        items => {
            Decisions { evaluations: Some(decide_items(api, call, signed, &batch, items)?), decision: None }
        }
    };
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &decisions))
}

fn decide_items(
    api: &Api,
    call: &Call,
    signed: &Signed,
    batch: &Batch,
    items: &[Item],
) -> Result<Vec<ItemDecision>, Problem> {
    if items.len() > MAX_EVALUATIONS {
        let rule = format!("`evaluations` must have at most {MAX_EVALUATIONS} items.");
        return Err(Problem::bad_request("invalid_value", rule));
    }
    let stop_at = match batch.options.as_ref().and_then(|options| options.evaluations_semantic) {
        Some(Semantic::ExecuteAll) | None => None,
        Some(Semantic::DenyOnFirstDeny) => Some(false),
        Some(Semantic::PermitOnFirstPermit) => Some(true),
    };

    let mut decisions = Vec::with_capacity(items.len());
    let mut outcomes = Vec::with_capacity(items.len());
    for item in items {
        let (decision, context) = match batch.complete(item) {
            Ok(names) => {
                let outcome = decide(api, signed, names)?;
                let is_allowed = outcome.is_allowed;
                outcomes.push(outcome);
                (is_allowed, None)
            }
            Err(problem) => {
                let error =
                    ItemError { status: problem.status().as_u16(), message: problem.detail().to_owned() };
                (false, Some(ItemContext { error }))
            }
        };
        decisions.push(ItemDecision { decision, context });
        if stop_at == Some(decision) {
            break;
        }
    }

    // Only now is it certain that the caller gets these decisions.
    for outcome in outcomes {
        outcome.audit(api, call, signed);
    }
    Ok(decisions)
}

impl Batch {
    /// The item with the defaults in the place of what it lacks.
    fn complete<'r>(&'r self, item: &'r Item) -> Result<Names<'r>, Problem> {
        let subject = require_entity(item.subject.as_ref().or(self.subject.as_ref()), "subject")?;
        let action = item.action.as_ref().or(self.action.as_ref()).ok_or_else(|| missing("action"))?;
        let action = action.name.as_deref().ok_or_else(|| missing("action.name"))?;
        let resource = require_entity(item.resource.as_ref().or(self.resource.as_ref()), "resource")?;
        Ok(Names { subject, action, resource })
    }
}

fn require_entity<'r>(entity: Option<&'r PartialEntity>, field: &str) -> Result<(&'r str, &'r str), Problem> {
    let entity = entity.ok_or_else(|| missing(field))?;
    let kind = entity.kind.as_deref().ok_or_else(|| missing(&format!("{field}.type")))?;
    let id = entity.id.as_deref().ok_or_else(|| missing(&format!("{field}.id")))?;
    Ok((kind, id))
}

fn missing(field: &str) -> Problem {
    Problem::bad_request("invalid_request", format!("`{field}` is missing."))
}
