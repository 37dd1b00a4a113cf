//! Puts a decision into words, the same for the API and the console.

use conclave_cluster::state::View;

use crate::app::App;
use crate::app::permit::{Check, Permit};
use crate::domain::decision::{self, Decision, Explanation, NearMiss, Question};
use crate::domain::effective::Grant;
use crate::domain::resource::MAX_ANCESTORS;
use crate::domain::{Principal, Rejection, group, service, user};

/// A decision with its reasons.
#[derive(Clone, Debug)]
pub struct Explained {
    pub explanation: Explanation,
    /// One sentence about the decision. It names only what the question names.
    pub summary: String,
    /// One sentence about the first binding that grants the permission, or about what comes closest. It names roles and groups.
    pub detail: Option<String>,
}

impl Explained {
    /// Both sentences.
    pub fn reason(&self) -> String {
        match &self.detail {
            Some(detail) => format!("{} {detail}", self.summary),
            None => self.summary.clone(),
        }
    }
}

impl App {
    /// Like [`App::decide`], with the reasons.
    pub fn explain(
        &self,
        permit: &Permit<Check>,
        current: &View,
        question: Question<'_>,
    ) -> Result<Explained, Rejection> {
        self.check_end_date(current, permit.account(), question.principal)?;

        let explanation = decision::explain(super::facts(permit, self.now(current)), question)?;
        let summary = summarize(permit, question, explanation.decision)?;
        let detail = describe_cause(permit, &explanation)?;
        Ok(Explained { explanation, summary, detail })
    }
}

fn summarize(
    permit: &Permit<Check>,
    question: Question<'_>,
    decision: Decision,
) -> Result<String, Rejection> {
    let name = name_of(permit, question.principal)?;
    let permission = question.permission;
    let place = question.resource.map(|resource| format!(" on “{resource}”")).unwrap_or_default();
    Ok(match decision {
        Decision::Root => format!("“{name}” is the root user, who has all permissions."),
        Decision::Granted => format!("“{name}” has {permission}{place}."),
        Decision::NoRole => format!("“{name}” has no role that grants {permission}{place}."),
        Decision::Inactive => format!("“{name}” is disabled."),
        Decision::TooManyAncestors => format!(
            "“{name}” has no role that grants {permission}{place}, which has more than {MAX_ANCESTORS} ancestors and so inherits no roles."
        ),
    })
}

fn describe_cause(permit: &Permit<Check>, explanation: &Explanation) -> Result<Option<String>, Rejection> {
    if let Some(grant) = explanation.allowed_by.first() {
        return Ok(Some(format!("{} grants it.", describe_grant(permit, grant)?)));
    }

    Ok(Some(match explanation.closest.first() {
        Some(NearMiss::Expired(grant)) => format!("{} has expired.", describe_grant(permit, grant)?),
        Some(NearMiss::Administrative(_)) => {
            "A role on a resource never grants an administrative permission.".to_owned()
        }
        Some(NearMiss::Elsewhere(grant)) => {
            format!("{} does not apply here.", describe_grant(permit, grant)?)
        }
        Some(NearMiss::Role(role)) => format!("The role {role} has this permission."),
        None if explanation.decision == Decision::NoRole => "No role has this permission.".to_owned(),
        None => return Ok(None),
    }))
}

/// The start of a sentence, such as: The role editor of the group “Legal” on “folder/7”.
fn describe_grant(permit: &Permit<Check>, grant: &Grant) -> Result<String, Rejection> {
    let key = &grant.binding.key;
    let group =
        grant.through.last().map(|id| group::find(permit.rows(), permit.account(), *id)).transpose()?;
    let holder = group.flatten().map(|row| format!(" of the group “{}”", row.value.name)).unwrap_or_default();
    let place = if key.on.is_all() { String::new() } else { format!(" on “{}”", key.on) };
    Ok(format!("The role {}{holder}{place}", key.role))
}

fn name_of(permit: &Permit<Check>, principal: &Principal) -> Result<String, Rejection> {
    let (rows, account) = (permit.rows(), permit.account());
    let name = match principal {
        Principal::User(id) => user::find(rows, account, *id)?.map(|row| row.value.login()),
        Principal::Service(id) => service::find(rows, account, *id)?.map(|row| row.value.name.to_string()),
        Principal::Subject(_) => None,
    };
    Ok(name.unwrap_or_else(|| principal.id()))
}
