//! The Access Evaluations API: several decisions at once.
//!
//! Every member of an item may be missing, because an incomplete item must not fail the others. Clients also send incomplete
//! defaults that no item uses.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::Evaluator;
use super::evaluation::{Outcome, TokenContext, decide, decide_one};
use super::question::{Action, Entity, Parts, Resource, Subject};
use super::subject::{Denial, FoundSubject, INCOMPLETE};
use crate::call::Call;
use crate::http::problem::Problem;
use crate::properties::JsonProperties;
use crate::signed::Signed;
use crate::{Answer, Api, reply};

const MAX_EVALUATIONS: usize = 200;

/// Several evaluations, and their defaults.
#[derive(Deserialize, ToSchema)]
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
    /// The context of each item that has none.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    context: JsonProperties,
    /// At most 200 items. Without any, the defaults are one evaluation.
    #[schema(min_items = 0, max_items = 200)]
    evaluations: Option<Vec<Item>>,
    /// How the items are evaluated.
    options: Option<Options>,
}

/// One evaluation. Each of its fields replaces the default as a whole.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = EvaluationItem)]
struct Item {
    /// The user, service account or access token that the question is about.
    #[schema(value_type = Option<Subject>)]
    subject: Option<PartialEntity>,
    /// What the subject wants to do.
    #[schema(value_type = Option<Action>)]
    action: Option<PartialAction>,
    /// What the subject wants to access.
    #[schema(value_type = Option<Resource>)]
    resource: Option<PartialEntity>,
    /// The circumstances of the request. Conditions read them as `context.KEY`. They are not logged.
    #[schema(value_type = Option<Object>)]
    context: Option<JsonProperties>,
}

/// A subject or a resource.
#[derive(Deserialize)]
struct PartialEntity {
    #[serde(rename = "type")]
    kind: Option<String>,
    id: Option<String>,
    #[serde(default, deserialize_with = "JsonProperties::deserialize_any")]
    properties: JsonProperties,
}

#[derive(Deserialize)]
struct PartialAction {
    name: Option<String>,
    #[serde(default, deserialize_with = "JsonProperties::deserialize_any")]
    properties: JsonProperties,
}

#[derive(Deserialize, ToSchema)]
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
    /// Only for a request without items, whose subject is an access token.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    context: Option<TokenContext>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationItemDecision)]
struct ItemDecision {
    /// Whether the subject may perform the action.
    decision: bool,
    /// Only for an incomplete item, and for a denied access token.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    context: Option<Denial>,
}

/// The outcome of an item, or why it is incomplete.
type ItemOutcome = Result<Outcome, Problem>;

pub(super) async fn evaluate(api: &Api, call: &Call, by: &Evaluator) -> Answer {
    let batch: Batch = super::read_body(call)?;
    let items = batch.evaluations.as_deref().unwrap_or_default();
    if items.len() > MAX_EVALUATIONS {
        let rule = format!("`evaluations` must have at most {MAX_EVALUATIONS} items.");
        return Err(Problem::bad_request("invalid_value", rule));
    }

    if items.is_empty() {
        let (revision, outcome) = decide_one(api, call, by, batch.complete(&Item::default())?).await?;
        let view = Decisions {
            evaluations: None,
            decision: Some(outcome.is_allowed()),
            context: outcome.describe_token(),
        };
        outcome.audit(api, call, &by.signed);
        return Ok(reply::at(revision, StatusCode::OK, &view));
    }

    let read =
        |signed: &Signed| Ok((signed.rows.revision(), decide_items(api, call, signed, &batch, items)?));
    let has_invalid_token =
        |(_, outcomes): &(u64, Vec<ItemOutcome>)| outcomes.iter().flatten().any(Outcome::has_invalid_token);
    let (revision, outcomes) = by.read_with_tokens(api, call, read, has_invalid_token).await?;

    // Only now is it certain that the caller gets these decisions.
    let evaluations = Some(outcomes.iter().map(ItemDecision::new).collect());
    for outcome in outcomes.into_iter().flatten() {
        outcome.audit(api, call, &by.signed);
    }
    Ok(reply::at(revision, StatusCode::OK, &Decisions { evaluations, decision: None, context: None }))
}

fn decide_items(
    api: &Api,
    call: &Call,
    signed: &Signed,
    batch: &Batch,
    items: &[Item],
) -> Result<Vec<ItemOutcome>, Problem> {
    let stop_at = match batch.options.as_ref().and_then(|options| options.evaluations_semantic) {
        Some(Semantic::ExecuteAll) | None => None,
        Some(Semantic::DenyOnFirstDeny) => Some(false),
        Some(Semantic::PermitOnFirstPermit) => Some(true),
    };

    let mut default_subject: Option<FoundSubject> = None;
    let mut outcomes = Vec::with_capacity(items.len());
    for item in items {
        let outcome = batch.complete(item).and_then(|parts| {
            let find = || FoundSubject::find(api, call, signed, parts.subject);
            let subject = match (&item.subject, &default_subject) {
                (Some(_), _) => find()?,
                (None, Some(known)) => known.clone(),
                (None, None) => default_subject.insert(find()?).clone(),
            };
            decide(api, signed, subject, parts)
        });
        // An incomplete item fails alone. Any other error is one of the request.
        let outcome = match outcome {
            Err(problem) if problem.code() != INCOMPLETE => return Err(problem),
            outcome => outcome,
        };

        let is_last = stop_at == Some(outcome.as_ref().is_ok_and(Outcome::is_allowed));
        outcomes.push(outcome);
        if is_last {
            break;
        }
    }
    Ok(outcomes)
}

impl ItemDecision {
    fn new(outcome: &ItemOutcome) -> Self {
        match outcome {
            Ok(outcome) => Self { decision: outcome.is_allowed(), context: outcome.describe_denial() },
            Err(problem) => Self { decision: false, context: Some(Denial::of_problem(problem)) },
        }
    }
}

impl Batch {
    /// The item with the defaults in the place of what it lacks.
    fn complete<'r>(&'r self, item: &'r Item) -> Result<Parts<'r>, Problem> {
        let subject = require_entity(item.subject.as_ref().or(self.subject.as_ref()), "subject")?;
        let action = item.action.as_ref().or(self.action.as_ref()).ok_or_else(|| missing("action"))?;
        let name = action.name.as_deref().ok_or_else(|| missing("action.name"))?;
        let resource = require_entity(item.resource.as_ref().or(self.resource.as_ref()), "resource")?;
        let context = item.context.as_ref().unwrap_or(&self.context);

        Ok(Parts {
            subject,
            action: name,
            action_properties: &action.properties.0,
            resource,
            context: &context.0,
        })
    }
}

fn require_entity<'r>(entity: Option<&'r PartialEntity>, field: &str) -> Result<Entity<'r>, Problem> {
    let entity = entity.ok_or_else(|| missing(field))?;
    let kind = entity.kind.as_deref().ok_or_else(|| missing(&format!("{field}.type")))?;
    let id = entity.id.as_deref().ok_or_else(|| missing(&format!("{field}.id")))?;
    Ok(Entity { kind, id, properties: &entity.properties.0 })
}

fn missing(field: &str) -> Problem {
    Problem::bad_request(INCOMPLETE, format!("`{field}` is missing."))
}
