//! The Access Evaluation API: one decision.

use serde::Serialize;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::Evaluator;
use super::question::{Evaluation, Names, parse_access};
use super::subject::find_subject;
use crate::app::permit::Check;
use crate::call::Call;
use crate::checked::Checked;
use crate::domain::decision::Question;
use crate::http::problem::Problem;
use crate::signed::Signed;
use crate::{Answer, Api, reply};

#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationDecision)]
pub(super) struct Decision {
    /// Whether the subject may perform the action.
    decision: bool,
}

/// A decision, with its record for the audit log.
pub(super) struct Outcome {
    pub(super) is_allowed: bool,
    /// `None` for an invalid name, which may be any text.
    checked: Option<Checked>,
}

pub(super) async fn evaluate(api: &Api, call: &Call, Evaluator(signed): &Evaluator) -> Answer {
    let evaluation: Evaluation = super::read_body(call)?;
    let outcome = decide(api, signed, evaluation.names())?;

    let decision = Decision { decision: outcome.is_allowed };
    outcome.audit(api, call, signed);
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &decision))
}

/// Denies an unknown subject, and a name that `check` rejects.
pub(super) fn decide(api: &Api, signed: &Signed, names: Names<'_>) -> Result<Outcome, Problem> {
    let Signed { caller, now, rows } = signed;
    let subject = find_subject(rows, caller.account(), names.subject)?;
    // Without the permission, an unknown subject must look like any other.
    let permit = match &subject {
        Some(subject) => caller.authorize_about::<Check>(subject, now, rows)?,
        None => caller.authorize::<Check>(now, rows)?,
    };
    let Ok((permission, resource)) = parse_access(names.action, names.resource) else {
        return Ok(Outcome { is_allowed: false, checked: None });
    };

    let is_allowed = match &subject {
        Some(principal) => {
            let question = Question { principal, permission: &permission, resource: resource.as_ref() };
            api.app.decide(&permit, now, question)?.is_allowed()
        }
        None => false,
    };
    Ok(Outcome { is_allowed, checked: Some(Checked::decision(subject, &permission, resource.as_ref())) })
}

impl Outcome {
    pub(super) fn audit(self, api: &Api, call: &Call, signed: &Signed) {
        if let Some(checked) = self.checked {
            checked.record(api, call, &signed.caller, self.is_allowed);
        }
    }
}
