//! The Access Evaluation API: one decision.

use serde::Serialize;
use utoipa::ToSchema;
use warp::http::StatusCode;

use super::caller::Evaluator;
use super::question::{Evaluation, Parts, parse_access};
use super::subject::{Denial, DenialError, FoundSubject};
use crate::app::permit::Check;
use crate::call::Call;
use crate::checked::Checked;
use crate::domain::decision::{Decision, Question, Verdict};
use crate::http::problem::Problem;
use crate::signed::Signed;
use crate::{Answer, Api, reply};

#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationDecision)]
pub(super) struct DecisionView {
    /// Whether the subject may perform the action.
    decision: bool,
    /// Only if the subject is an access token.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    context: Option<TokenContext>,
}

/// Whose token it is, and why it is denied.
#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationContext)]
pub(super) struct TokenContext {
    /// For a denial: `invalid_token`, `insufficient_scope`, `wrong_organization`, `no_role`, `condition_failed` or
    /// `limit_reached`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    reason: Option<&'static str>,
    /// The denial as an HTTP error.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    error: Option<DenialError>,
    /// The `sub` of a valid token.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    sub: Option<String>,
    /// The application that it was issued to.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    client_id: Option<String>,
    /// The ID of its organization.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    org_id: Option<String>,
}

/// A decision, with its record for the audit log.
pub(super) struct Outcome {
    subject: FoundSubject,
    decision: Decision,
    /// `None` for an invalid name, which may be any text.
    checked: Option<Checked>,
}

pub(super) async fn evaluate(api: &Api, call: &Call, by: &Evaluator) -> Answer {
    let evaluation: Evaluation = super::read_body(call)?;
    let (revision, outcome) = decide_one(api, call, by, evaluation.parts()).await?;

    let view = DecisionView { decision: outcome.is_allowed(), context: outcome.describe_token() };
    outcome.audit(api, call, &by.signed);
    Ok(reply::at(revision, StatusCode::OK, &view))
}

/// Also returns the revision that has decided.
pub(super) async fn decide_one(
    api: &Api,
    call: &Call,
    by: &Evaluator,
    parts: Parts<'_>,
) -> Result<(u64, Outcome), Problem> {
    let read = |signed: &Signed| {
        let subject = FoundSubject::find(api, call, signed, parts.subject)?;
        Ok((signed.rows.revision(), decide(api, signed, subject, parts)?))
    };
    by.read_with_tokens(api, call, read, |(_, outcome)| outcome.has_invalid_token()).await
}

/// Denies an unknown subject, and a name that `check` rejects.
pub(super) fn decide(
    api: &Api,
    signed: &Signed,
    subject: FoundSubject,
    parts: Parts<'_>,
) -> Result<Outcome, Problem> {
    let Signed { caller, now, rows } = signed;
    let principal = subject.principal();
    // Without the permission, an unknown subject must look like any other.
    let permit = match &principal {
        Some(principal) => caller.authorize_about::<Check>(principal, now, rows)?,
        None => caller.authorize::<Check>(now, rows)?,
    };
    let Ok((permission, resource)) = parse_access(parts.action, (parts.resource.kind, parts.resource.id))
    else {
        return Ok(Outcome { subject, decision: Decision::NoRole, checked: None });
    };

    let verdict = match &principal {
        Some(principal) => {
            let inputs = &parts.to_inputs(api, now, &subject);
            api.app.decide(
                &permit,
                now,
                Question { principal, permission: &permission, resource: resource.as_ref(), inputs },
            )?
        }
        None => Verdict::from(Decision::Inactive),
    };
    let checked = Checked::decision(principal, &permission, resource.as_ref());
    let checked = if subject.invalid_token().is_some() {
        checked.with_invalid_token()
    } else {
        checked.with_verdict(&verdict)
    };
    Ok(Outcome { subject, decision: verdict.decision, checked: Some(checked) })
}

impl Outcome {
    pub(super) const fn is_allowed(&self) -> bool {
        self.decision.is_allowed()
    }

    pub(super) const fn has_invalid_token(&self) -> bool {
        self.subject.invalid_token().is_some()
    }

    /// Only a token's denial has a reason.
    pub(super) fn describe_denial(&self) -> Option<Denial> {
        match &self.subject {
            FoundSubject::Named(_) => None,
            FoundSubject::Token(Ok(_)) => Denial::of_decision(self.decision),
            FoundSubject::Token(Err(invalid)) => Some(Denial::of_invalid_token(*invalid)),
        }
    }

    pub(super) fn describe_token(&self) -> Option<TokenContext> {
        let FoundSubject::Token(token) = &self.subject else { return None };
        let valid = token.as_ref().ok();
        let (reason, error) = self.describe_denial().map(|denial| (denial.reason, denial.error)).unzip();

        Some(TokenContext {
            reason: reason.flatten(),
            error,
            sub: valid.map(|one| one.sub.clone()),
            client_id: valid.and_then(|one| one.facts.client.clone()),
            org_id: valid.and_then(|one| one.facts.organization).map(|id| id.to_string()),
        })
    }

    pub(super) fn audit(self, api: &Api, call: &Call, signed: &Signed) {
        let is_allowed = self.is_allowed();
        if let Some(checked) = self.checked {
            checked.record(api, call, &signed.caller, is_allowed);
        }
    }
}
