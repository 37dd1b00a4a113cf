//! Puts a decision into words, the same for the API and the console.

use conclave_cluster::state::View;

use super::ConditionNarrator;
use crate::app::permit::{Check, Permit};
use crate::app::{App, Caller, Failure};
use crate::domain::authority::permission::{READ_GROUPS, READ_SERVICES, READ_USERS, is_administrative};
use crate::domain::binding::Target;
use crate::domain::decision::{self, Decision, Explanation, NearMiss, Question};
use crate::domain::effective::Grant;
use crate::domain::resource::MAX_ANCESTORS;
use crate::domain::{GroupId, Principal, Rejection, group, service, user};

/// A decision with its reasons.
#[derive(Clone, Debug)]
pub struct Explained {
    pub explanation: Explanation,
    /// One sentence about the decision. It names no role, group or condition.
    pub summary: String,
    /// One sentence about the first binding that grants the permission, about what comes closest, or about the failed condition.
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

/// Writes the sentences. Where the caller may not read a name, they have the ID.
struct Narrator<'a> {
    caller: &'a Caller,
    /// The rows that decide what the caller may read.
    current: &'a View,
    permit: &'a Permit<Check>,
}

impl App {
    /// Like [`App::decide`], with the reasons.
    pub async fn explain(
        &self,
        caller: &Caller,
        (permit, current): (&Permit<Check>, &View),
        question: Question<'_>,
    ) -> Result<Explained, Failure> {
        self.check_end_date(current, permit.account(), question.principal)?;

        let conditions = ConditionNarrator::new(caller, current);
        if let Some(draft) = &question.inputs.draft {
            conditions.authorize_draft(draft)?;
            draft.check(current, permit.account())?;
        }

        let principal = *question.principal;
        let inputs = question.inputs.clone();
        let permission = question.permission.clone();
        let resource = question.resource.cloned();
        let scan = self.scan_facts((permit, current), move |facts| {
            let asked = Question {
                principal: &principal,
                permission: &permission,
                resource: resource.as_ref(),
                inputs: &inputs,
            };
            decision::explain(facts, asked)
        });
        let explanation = scan.await?;

        let narrator = Narrator { caller, current, permit };
        let summary = narrator.summarize(question, explanation.decision)?;
        let detail = if explanation.decision == Decision::ConditionFailed {
            conditions.describe_denial(&explanation.conditions)?
        } else {
            narrator.describe_cause(question, &explanation)?
        };
        Ok(Explained { explanation, summary, detail })
    }
}

impl Narrator<'_> {
    fn summarize(&self, question: Question<'_>, decision: Decision) -> Result<String, Rejection> {
        let name = self.name_principal(question.principal)?;
        let permission = question.permission;
        let place = question.resource.map_or_default(|resource| format!(" on “{resource}”"));
        Ok(match decision {
            Decision::Root => format!("“{name}” is the root user, who has all permissions."),
            Decision::Granted => format!("“{name}” has {permission}{place}."),
            Decision::NoRole => format!("“{name}” has no role that grants {permission}{place}."),
            Decision::Inactive => format!("“{name}” is disabled."),
            Decision::ConditionFailed => format!("“{name}” has {permission}{place} only under a condition."),
            Decision::WrongOrganization => {
                "The token is not for the organization of this resource. A token of an organization reaches only the \
                 resources below it, and any other token reaches none of those."
                    .to_owned()
            }
            Decision::InsufficientScope => {
                format!("The token lacks a scope: {permission}, or one that the request demands.")
            }
            Decision::TooManyAncestors => format!(
                "“{name}” has no role that grants {permission}{place}, which has more than {MAX_ANCESTORS} ancestors and so inherits no roles."
            ),
        })
    }

    fn describe_cause(
        &self,
        question: Question<'_>,
        explanation: &Explanation,
    ) -> Result<Option<String>, Rejection> {
        if let Some(grant) = explanation.allowed_by.first() {
            return Ok(Some(format!("{} grants it.", self.describe_grant(grant)?)));
        }

        Ok(Some(match explanation.closest.first() {
            Some(NearMiss::Expired(grant)) => format!("{} has expired.", self.describe_grant(grant)?),
            Some(NearMiss::NotInherited(_)) if is_administrative(question.permission.as_str()) => {
                "A role on a resource never grants an administrative permission.".to_owned()
            }
            Some(NearMiss::NotInherited(grant)) => {
                let kind = question.resource.and_then(Target::kind).unwrap_or_default();
                let role = self.describe_grant(grant)?;
                format!("{role} has it, but this resource inherits only {kind}:* permissions.")
            }
            // The binding may be on an ancestor, and the summary says why that does not count.
            Some(NearMiss::Elsewhere(_)) if explanation.decision == Decision::TooManyAncestors => {
                return Ok(None);
            }
            Some(NearMiss::Elsewhere(grant)) => {
                format!("{} does not apply here.", self.describe_grant(grant)?)
            }
            Some(NearMiss::Role(role)) => format!("The role {role} has this permission."),
            None if explanation.decision == Decision::NoRole => "No role has this permission.".to_owned(),
            None => return Ok(None),
        }))
    }

    /// The start of a sentence, such as: The role editor of the group “Legal” on “folder/7”.
    fn describe_grant(&self, grant: &Grant) -> Result<String, Rejection> {
        let key = &grant.binding.key;
        let group = grant.group().map(|id| self.name_group(id)).transpose()?;
        let holder = group.map_or_default(|name| format!(" of the group “{name}”"));
        let place = if key.on.is_all() { String::new() } else { format!(" on “{}”", key.on) };
        Ok(format!("The role {}{holder}{place}", key.role))
    }

    fn name_group(&self, id: GroupId) -> Result<String, Rejection> {
        let may_read = self.caller.holds(self.current, READ_GROUPS)?;
        let found = group::find_any(self.permit.rows(), self.permit.account(), id)?.filter(|_| may_read);
        Ok(found.map_or_else(|| id.to_string(), |row| row.value.name.to_string()))
    }

    fn name_principal(&self, principal: &Principal) -> Result<String, Rejection> {
        let (rows, account) = (self.permit.rows(), self.permit.account());
        let name = match principal {
            Principal::User(id) if self.caller.holds(self.current, READ_USERS)? => {
                user::find(rows, account, *id)?.map(|row| row.value.login())
            }
            Principal::Service(id) if self.caller.holds(self.current, READ_SERVICES)? => {
                service::find(rows, account, *id)?.map(|row| row.value.name.to_string())
            }
            Principal::User(_) | Principal::Service(_) | Principal::Subject(_) => None,
        };
        Ok(name.unwrap_or_else(|| principal.id()))
    }
}
