//! Explains a decision: which bindings grant a permission, or what comes closest.

use std::sync::Arc;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use utoipa::ToSchema;

use super::bindings::{id_of, path_of};
use super::conditions::{ConditionSettings, ConditionTest};
use super::{Api, Call, Operation, resolve_group, route};
use crate::app::checks::{ConditionNarrator, Explained};
use crate::app::permit::{Check, ReadRoles};
use crate::authzen::question::{Evaluation, Subject};
use crate::authzen::subject::FoundSubject;
use crate::checked::Checked;
use crate::domain::Rejection;
use crate::domain::authority::permission;
use crate::domain::binding::Grantee;
use crate::domain::condition::{Condition, ConditionResult, FailedTest};
use crate::domain::decision::{Inputs, NearMiss, Question};
use crate::domain::effective::Grant;
use crate::fields::Rfc3339;
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;
use crate::signed::{Reader, Signed};

pub(super) fn operations() -> Vec<Operation> {
    let example = json!({
        "subject": {"type": "user", "id": "dev@example.com"},
        "action": {"name": "read"},
        "resource": {"type": "record", "id": "42"},
    });
    vec![
        route!(POST "/v1/accounts/{account}/explain" => explain)
            .read("explain", "Explains why a subject may or may not perform an action on a resource")
            .about(
                "The body is that of an AuthZEN evaluation, and the decision is the same. It also requires \
                 `iam:roles:read`.",
            )
            .example(example),
    ]
}

/// The member of an [`Evaluation`] that only an explanation reads.
#[derive(Deserialize)]
struct Draft {
    condition: Option<ConditionSettings>,
}

/// A decision with its reasons.
#[derive(Serialize, ToSchema)]
#[schema(as = Explanation)]
struct ExplanationView {
    /// Whether the subject has the permission on the resource.
    decision: bool,
    /// `root_user` or `granted`; for a denial `no_role`, `condition_failed`, `inactive_subject`, `unknown_subject`, or
    /// `limit_reached` if the resource has too many ancestors to inherit roles. For an access token also `invalid_token`,
    /// `insufficient_scope` or `wrong_organization`.
    code: &'static str,
    /// The explanation for people. Its wording may change between releases.
    reason: String,
    /// The bindings that grant the permission: at most 100. The root user needs none.
    allowed_by: Vec<GrantView>,
    /// For a denial, up to 10 bindings and roles that have the permission but do not grant it here, the closest first.
    closest: Vec<NearMissView>,
    /// Whether more bindings grant the permission than `allowed_by` lists.
    truncated: bool,
    /// The conditions of the permission, whatever the roles say. Missing if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    conditions: Option<Vec<ConditionResultView>>,
}

/// A condition, and why it does not hold.
#[derive(Serialize, ToSchema)]
#[schema(as = ExplainedCondition)]
struct ConditionResultView {
    /// Its name.
    name: String,
    /// `enforced` or `report_only`.
    state: &'static str,
    /// Whether one of its alternatives holds.
    holds: bool,
    /// The first failed test of each alternative that does not hold.
    failed: Vec<FailedTestView>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = FailedTest)]
struct FailedTestView {
    /// The position of its alternative in `any`, from 0.
    alternative: usize,
    /// Its position in that alternative, from 0.
    position: usize,
    /// The test that has failed, as the condition has it.
    test: ConditionTest,
    /// Whether a value that it compares is missing or `null`.
    missing: bool,
    /// The values that it has read, by path. Those of users require `iam:users:read`, and those of resources `iam:resources:read`.
    #[schema(value_type = Object)]
    values: Map<String, Value>,
    /// The same for people. Its wording may change between releases.
    reason: String,
}

/// A binding that grants a permission.
#[derive(Serialize, ToSchema)]
#[schema(as = GrantingBinding)]
struct GrantView {
    /// The binding's ID.
    binding: String,
    /// The role that has the permission.
    role: String,
    /// Where the role is bound: `*`, the resource, one of its ancestors, or the type of one of these.
    on: String,
    /// The groups through which the subject has the role, each as `groups/{id}`: from its own group up to the one that has
    /// the binding. Empty if the subject has the binding itself.
    through: Vec<String>,
}

/// A binding or a role that has a permission, but does not grant it.
#[derive(Serialize, ToSchema)]
#[schema(as = NearMiss)]
struct NearMissView {
    /// `expired`: the binding has expired. `elsewhere`: it is on another resource. `not_inherited`: the permission is
    /// administrative, or the binding is on an ancestor and the permission does not begin with the resource's type. `role`: the subject does not have the role.
    kind: &'static str,
    /// The role that has the permission.
    role: String,
    /// The binding's ID. Missing for the kind `role`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    binding: Option<String>,
    /// Where the role is bound. Missing for the kind `role`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    on: Option<String>,
    /// The groups through which the subject has the binding, as in `allowed_by`. Missing for the kind `role`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    through: Option<Vec<String>>,
    /// When the binding expires, or has expired (RFC 3339). Missing if it does not.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
}

impl ExplanationView {
    fn new(
        api: &Api,
        rows: &View,
        narrator: &ConditionNarrator<'_>,
        explained: &Explained,
    ) -> Result<Self, Rejection> {
        let explanation = &explained.explanation;
        let conditions =
            explanation.conditions.iter().map(|result| ConditionResultView::new(narrator, result));
        let conditions: Vec<_> = conditions.collect::<Result<_, _>>()?;

        Ok(Self {
            decision: explanation.decision.is_allowed(),
            code: explanation.decision.code(),
            reason: explained.reason(),
            allowed_by: explanation.allowed_by.iter().map(GrantView::new).collect(),
            closest: explanation.closest.iter().map(|miss| NearMissView::new(api, rows, miss)).collect(),
            truncated: explanation.is_truncated,
            conditions: Some(conditions).filter(|all| !all.is_empty()),
        })
    }

    /// The reason does not repeat the ID, which may be anything.
    fn of_unknown_subject(subject: &Subject, found: &FoundSubject) -> Self {
        let (code, reason) = match found.invalid_token() {
            Some(invalid) => ("invalid_token", invalid.to_string()),
            None if subject.has_known_type() => (
                "unknown_subject",
                "The subject does not identify exactly one user or service account.".to_owned(),
            ),
            None => {
                let types = "`user`, `identity`, `service_account` or `access_token`";
                (
                    "unknown_subject",
                    format!("The subject's type is unknown. It must be {types}, in lowercase."),
                )
            }
        };
        Self {
            decision: false,
            code,
            reason,
            allowed_by: Vec::new(),
            closest: Vec::new(),
            truncated: false,
            conditions: None,
        }
    }
}

impl ConditionResultView {
    fn new(narrator: &ConditionNarrator<'_>, result: &ConditionResult) -> Result<Self, Rejection> {
        let failed = result.alternatives.iter().enumerate().filter_map(|(alternative, failed)| {
            failed.as_ref().map(|test| FailedTestView::new(narrator, alternative, test))
        });
        Ok(Self {
            name: result.condition.name.to_string(),
            state: result.condition.state.name(),
            holds: result.holds(),
            failed: failed.collect::<Result<_, _>>()?,
        })
    }
}

impl FailedTestView {
    fn new(
        narrator: &ConditionNarrator<'_>,
        alternative: usize,
        failed: &FailedTest,
    ) -> Result<Self, Rejection> {
        Ok(Self {
            alternative,
            position: failed.position,
            test: ConditionTest::new(&failed.test),
            missing: failed.missing_path().is_some(),
            values: narrator
                .show_values(failed)?
                .into_iter()
                .map(|(path, value)| (path.to_string(), value))
                .collect(),
            reason: narrator.describe_failure(failed)?,
        })
    }
}

impl GrantView {
    fn new(grant: &Grant) -> Self {
        let key = &grant.binding.key;
        Self {
            binding: id_of(key),
            role: key.role.to_string(),
            on: key.on.to_string(),
            through: list_groups(grant),
        }
    }
}

impl NearMissView {
    fn new(api: &Api, rows: &View, miss: &NearMiss) -> Self {
        let grant = miss.grant();
        let end = grant.and_then(|grant| grant.binding.validity.expires_at);
        Self {
            kind: match miss {
                NearMiss::Expired(_) => "expired",
                NearMiss::NotInherited(_) => "not_inherited",
                NearMiss::Elsewhere(_) => "elsewhere",
                NearMiss::Role(_) => "role",
            },
            role: miss.role().to_string(),
            binding: grant.map(|grant| id_of(&grant.binding.key)),
            on: grant.map(|grant| grant.binding.key.on.to_string()),
            through: grant.map(list_groups),
            expires_at: end.map(|end| Rfc3339::from(api.app.date_of(rows, end))),
        }
    }
}

async fn explain(
    by: Reader<Check>,
    api: &Api,
    call: &Call,
    body: Json<'_, Evaluation>,
) -> Result<Shown<ExplanationView>, Problem> {
    let Reader { signed, permit } = &by;
    signed.caller.authorize::<ReadRoles>(&signed.now, &signed.rows)?;

    let rows = permit.rows();
    let account = permit.account();
    let evaluation = body.parse()?;
    let Draft { condition } = call.json()?;
    let (permission, resource) = evaluation.resource.parse_access(&evaluation.action)?;
    let draft = condition.map(|settings| parse_draft(signed, &settings)).transpose()?;
    let parts = evaluation.parts();
    let subject = FoundSubject::find(api, call, signed, parts.subject)?;

    let checked = Checked::decision(subject.principal(), &permission, resource.as_ref());
    let checked = if draft.is_some() { checked.with_draft() } else { checked };
    let view = match &subject.principal() {
        Some(principal) if principal.exists(rows, account)? => {
            let inputs =
                &Inputs { draft: draft.map(Arc::new), ..parts.to_inputs(api, &signed.now, &subject) };
            let question =
                Question { principal, permission: &permission, resource: resource.as_ref(), inputs };
            let explained = api.app.explain(&signed.caller, (permit, &signed.now), question).await?;
            ExplanationView::new(api, rows, &ConditionNarrator::new(&signed.caller, &signed.now), &explained)?
        }
        Some(_) | None => ExplanationView::of_unknown_subject(&evaluation.subject, &subject),
    };

    checked.record(api, call, &signed.caller, view.decision);
    Ok(Shown::new(rows.revision(), &view))
}

/// Without the permission to read groups, no name of one is looked up.
fn parse_draft(signed: &Signed, settings: &ConditionSettings) -> Result<Condition, Rejection> {
    let Signed { caller, now, .. } = signed;
    settings.to_fields(settings.name.as_deref().unwrap_or("draft")).parse(&|group| {
        caller.require(now, permission::READ_GROUPS)?;
        resolve_group(now, caller.account(), group)
    })
}

fn list_groups(grant: &Grant) -> Vec<String> {
    grant.through().iter().map(|group| path_of(Grantee::Group(*group))).collect()
}
