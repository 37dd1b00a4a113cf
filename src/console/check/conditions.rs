//! Conditions in Check access: the values that a request would send, the result of each condition, and the trial of a draft.

use std::sync::Arc;

use serde::Deserialize;

use super::input::{read, read_resource};
use super::verdict;
use crate::api::checked::Checked;
use crate::api::properties::JsonProperties;
use crate::app::checks::ConditionNarrator;
use crate::app::permit::Check;
use crate::domain::Permission;
use crate::domain::authority::permission;
use crate::domain::condition::{self, Condition, ConditionName, ConditionResult};
use crate::domain::decision::{Inputs, Question};
use crate::forms::Errors;
use crate::http::json;
use crate::http::problem::Problem;
use crate::members::{FieldInput, find};
use crate::page::Page;

/// The result of one condition, for `condition_results.html`.
pub(crate) struct ConditionOutcome {
    pub(crate) name: ConditionName,
    pub(crate) is_draft: bool,
    /// The CSS class and a word.
    pub(crate) status: (&'static str, &'static str),
    /// Why each alternative has failed, or else the condition as a sentence.
    pub(crate) reasons: Vec<String>,
}

/// A check as it was typed.
pub(crate) struct Trial<'t> {
    pub(crate) who: &'t str,
    pub(crate) permission: &'t str,
    pub(crate) resource: &'t str,
    pub(crate) values: &'t str,
}

pub(crate) struct TrialResult {
    pub(crate) is_allowed: bool,
    pub(crate) sentence: String,
    pub(crate) conditions: Vec<ConditionOutcome>,
}

/// By the roots of paths.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct RequestValues {
    subject: JsonProperties,
    resource: JsonProperties,
    action: JsonProperties,
    context: JsonProperties,
}

impl ConditionOutcome {
    pub(super) fn new(page: &Page<'_>, result: &ConditionResult, inputs: &Inputs) -> Result<Self, Problem> {
        let narrator = ConditionNarrator::new(page.caller, page.view);
        let condition = &result.condition;
        let reasons = if result.holds() {
            vec![narrator.describe(condition)?]
        } else {
            result
                .alternatives
                .iter()
                .flatten()
                .map(|failed| narrator.describe_failure(failed))
                .collect::<Result<_, _>>()?
        };

        Ok(Self {
            name: condition.name.clone(),
            is_draft: inputs.draft.as_ref().is_some_and(|draft| draft.name == condition.name),
            status: match (result.holds(), condition.is_enforced()) {
                (true, _) => ("", "Met"),
                (false, true) => ("bad", "Not met"),
                (false, false) => ("warn", "Not met, but report-only"),
            },
            reasons,
        })
    }
}

impl Trial<'_> {
    /// Decides as if the draft were enforced. Without a user, the check is about the signed-in one.
    pub(crate) async fn run(
        &self,
        page: &Page<'_>,
        draft: Arc<Condition>,
    ) -> Result<Result<TrialResult, Errors>, Problem> {
        let permit = page.permit::<Check>()?;
        let given = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        let mut errors = Errors::default();

        let who =
            given(self.who).map(|text| find(page, &text)).transpose()?.unwrap_or(Ok(page.caller.principal()));
        let who = errors.check("who", who.map_err(describe_error));
        let on = given(self.resource).map(|text| read_resource(page, &text)).transpose();
        let on = errors.check("resource", on.map_err(describe_error));
        let requested =
            read(self.permission, on.as_ref().and_then(Option::as_ref), &[]).map_err(describe_error);
        let is_covered = requested.as_ref().is_ok_and(|one| draft.covers(one));
        let uncovered = || Err("The condition does not cover this permission.".to_owned());
        let requested = errors
            .check("permission", if is_covered { requested } else { requested.and_then(|_| uncovered()) });
        let inputs = errors.check("values", read_values(page, self.values).map_err(describe_error));
        let (Some(who), Some(on), Some(requested), Some(inputs)) = (who, on, requested, inputs) else {
            return Ok(Err(errors));
        };

        let inputs = &Inputs { draft: Some(draft), ..inputs };
        let question = Question { principal: &who, permission: &requested, resource: on.as_ref(), inputs };
        let result = verdict::explain(page, &permit, question).await?;
        page.audit_check(
            Checked::decision(Some(who), &requested, on.as_ref()).with_draft(),
            result.is_allowed(),
        );
        Ok(Ok(TrialResult {
            is_allowed: result.is_allowed(),
            sentence: result.sentence,
            conditions: result.conditions,
        }))
    }
}

/// Reads JSON such as `{"action": {"amount": 500}}`.
pub(super) fn read_values(page: &Page<'_>, text: &str) -> Result<Inputs, FieldInput> {
    let parsed =
        if text.trim().is_empty() { Ok(RequestValues::default()) } else { json::parse(text.as_bytes()) };
    let RequestValues { subject, resource, action, context } = parsed.map_err(|_| FieldInput {
        text: text.to_owned(),
        error: Some(
            r#"Enter JSON with an object for subject, resource, action or context, such as {"action": {"amount": 500}}."#
                .to_owned(),
        ),
        nearest: None,
    })?;

    let base = page.app.base_inputs(page.view);
    Ok(Inputs { subject: subject.0, resource: resource.0, action: action.0, context: context.0, ..base })
}

/// A sentence for a list of bindings, which conditions do not filter.
pub(super) fn note_conditions(page: &Page<'_>, requested: &Permission) -> Result<String, Problem> {
    let mut covering = condition::list_covering(page.view, page.account, requested)?;
    covering.retain(Condition::is_enforced);
    if covering.is_empty() {
        return Ok(String::new());
    }

    let names: Vec<_> = covering.iter().map(|one| one.name.as_str()).collect();
    let which =
        if page.holds(permission::READ_ROLES)? { format!(" ({})", names.join(", ")) } else { String::new() };
    Ok(format!(
        " Users are listed only if they meet the conditions{which}, and so must the members of a listed group."
    ))
}

fn describe_error(input: FieldInput) -> String {
    input.error.unwrap_or_default()
}
