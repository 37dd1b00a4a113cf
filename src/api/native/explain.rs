//! Explains a decision: which bindings grant a permission, or what comes closest.

use conclave_cluster::state::View;
use serde::Serialize;
use serde_json::json;
use utoipa::ToSchema;

use super::bindings::{id_of, path_of};
use super::{Api, Call, Operation, route};
use crate::app::checks::Explained;
use crate::app::permit::{Check, ReadRoles};
use crate::authzen::question::{Evaluation, Subject};
use crate::checked::Checked;
use crate::domain::binding::Grantee;
use crate::domain::decision::{NearMiss, Question};
use crate::domain::effective::Grant;
use crate::fields::Rfc3339;
use crate::handler::{Json, Shown};
use crate::http::problem::Problem;
use crate::signed::Reader;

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

/// A decision with its reasons.
#[derive(Serialize, ToSchema)]
#[schema(as = Explanation)]
struct ExplanationView {
    /// Whether the subject has the permission on the resource.
    decision: bool,
    /// `root_user` or `granted`; for a denial `no_role`, `inactive_subject`, `unknown_subject`, or `limit_reached` if the
    /// resource has too many ancestors to inherit roles.
    code: &'static str,
    /// The explanation for people. Its wording may change between releases.
    reason: String,
    /// The bindings that grant the permission: at most 100. The root user needs none.
    allowed_by: Vec<GrantView>,
    /// For a denial, up to 10 bindings and roles that have the permission but do not grant it here, the closest first.
    closest: Vec<NearMissView>,
    /// Whether more bindings grant the permission than `allowed_by` lists.
    truncated: bool,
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
    fn new(api: &Api, rows: &View, explained: &Explained) -> Self {
        let explanation = &explained.explanation;
        Self {
            decision: explanation.decision.is_allowed(),
            code: explanation.decision.code(),
            reason: explained.reason(),
            allowed_by: explanation.allowed_by.iter().map(GrantView::new).collect(),
            closest: explanation.closest.iter().map(|miss| NearMissView::new(api, rows, miss)).collect(),
            truncated: explanation.is_truncated,
        }
    }

    /// The reason does not repeat the ID, which may be anything.
    fn of_unknown_subject(subject: &Subject) -> Self {
        let reason = if subject.has_known_type() {
            "The subject does not identify exactly one user or service account."
        } else {
            "The subject's type is unknown. It must be `user`, `identity` or `service_account`, in lowercase."
        };
        Self {
            decision: false,
            code: "unknown_subject",
            reason: reason.to_owned(),
            allowed_by: Vec::new(),
            closest: Vec::new(),
            truncated: false,
        }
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
    let (permission, resource) = evaluation.resource.parse_access(&evaluation.action)?;
    let subject = evaluation.subject.find(rows, account)?;

    let view = match &subject {
        Some(principal) if principal.exists(rows, account)? => {
            let question = Question { principal, permission: &permission, resource: resource.as_ref() };
            let explained = api.app.explain(&signed.caller, (permit, &signed.now), question).await?;
            ExplanationView::new(api, rows, &explained)
        }
        Some(_) | None => ExplanationView::of_unknown_subject(&evaluation.subject),
    };

    Checked::decision(subject, &permission, resource.as_ref()).record(
        api,
        call,
        &signed.caller,
        view.decision,
    );
    Ok(Shown::new(rows.revision(), &view))
}

fn list_groups(grant: &Grant) -> Vec<String> {
    grant.through().iter().map(|group| path_of(Grantee::Group(*group))).collect()
}
