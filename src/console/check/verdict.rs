//! Whether a principal has a permission, with the bindings that grant it or nearly do.

use super::{CheckResult, ConditionOutcome};
use crate::api::checked::Checked;
use crate::app::Permit;
use crate::app::permit::Check;
use crate::bindings::Assignments;
use crate::domain::authority::permission;
use crate::domain::decision::{MAX_NEAR_MISSES, NearMiss, Question};
use crate::http::problem::Problem;
use crate::page::Page;

/// Answers the question, and writes it into the audit log.
pub(super) async fn check(
    page: &Page<'_>,
    permit: &Permit<Check>,
    question: Question<'_>,
) -> Result<CheckResult, Problem> {
    let result = explain(page, permit, question).await?;
    let checked = Checked::decision(Some(*question.principal), question.permission, question.resource);
    page.audit_check(checked, result.is_allowed());
    Ok(result)
}

pub(super) async fn explain(
    page: &Page<'_>,
    permit: &Permit<Check>,
    question: Question<'_>,
) -> Result<CheckResult, Problem> {
    let explained = page.app.explain(page.caller, (permit, page.view), question).await?;
    let is_allowed = explained.explanation.decision.is_allowed();

    // The second sentence names roles and groups, so it requires what `explain` of the API requires.
    let reads_roles = page.holds(permission::READ_ROLES)?;
    let reason = if reads_roles { explained.reason() } else { explained.summary };
    let (state, word) = if is_allowed { ("", "Allowed") } else { ("bad", "Denied") };
    let mut result = CheckResult { state, sentence: format!("{word}. {reason}"), ..CheckResult::default() };

    let explanation = explained.explanation;
    if !explanation.allowed_by.is_empty() {
        let mut reasons = Assignments::new(page, explanation.allowed_by, None)?;
        reasons.is_cut |= explanation.is_truncated;
        if let Some(on) = question.resource {
            reasons.mark_inherited(on);
        }
        result.explanation = Some(("Granted by", reasons));
    }

    let misses: Vec<_> = explanation.closest.iter().filter_map(NearMiss::grant).cloned().collect();
    if !misses.is_empty() && (reads_roles || page.holds(permission::READ_USERS)?) {
        let title = "These roles have the permission, but do not apply";
        result.explanation = Some((title, Assignments::new(page, misses, None)?));
    }
    if reads_roles {
        let conditions =
            explanation.conditions.iter().map(|one| ConditionOutcome::new(page, one, question.inputs));
        result.conditions = conditions.collect::<Result<_, _>>()?;

        let unassigned = explanation.closest.iter().filter(|miss| miss.grant().is_none());
        result.other_roles = unassigned.map(NearMiss::role).cloned().collect();
        if explanation.closest.len() == MAX_NEAR_MISSES {
            result.note = format!("Only the {MAX_NEAR_MISSES} closest roles are shown.");
        }
    }
    Ok(result)
}
