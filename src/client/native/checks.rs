//! Permission checks: whether a principal has a permission, and which principals have it.

use std::fmt::Display;

use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, PrincipalView, Read};
use crate::Error;

/// The permission checks of an account.
#[derive(Clone, Debug)]
pub struct Checks(pub(super) Account);

/// Asks whether a principal has a permission. Without a principal, it is about the caller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Question {
    /// A user, by id, name or e-mail address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// A service account, by id or name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_account: Option<String>,
    /// The permission, such as `orders:read`.
    pub permission: String,
}

impl Question {
    /// A question about the caller.
    pub fn of_me(permission: impl Into<String>) -> Self {
        Self { user: None, service_account: None, permission: permission.into() }
    }

    /// A question about a user.
    pub fn of_user(user: impl Display, permission: impl Into<String>) -> Self {
        Self { user: Some(user.to_string()), ..Self::of_me(permission) }
    }

    /// A question about a service account.
    pub fn of_service(service: impl Display, permission: impl Into<String>) -> Self {
        Self { service_account: Some(service.to_string()), ..Self::of_me(permission) }
    }

    /// The same question about one resource, such as the `record` with the ID `42`.
    pub fn on(self, kind: impl Into<String>, id: impl Display) -> ResourceQuestion {
        ResourceQuestion { question: self, resource: Resource { kind: kind.into(), id: id.to_string() } }
    }
}

/// Asks whether a principal has a permission on a resource. Create it with [`Question::on`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ResourceQuestion {
    #[serde(flatten)]
    question: Question,
    resource: Resource,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Resource {
    #[serde(rename = "type")]
    kind: String,
    id: String,
}

/// The answer to a permission check.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
pub struct Verdict {
    /// Whether the principal has the permission. `false` for a principal that does not exist or is disabled.
    pub allowed: bool,
}

/// Asks whether a principal may run every step of a workflow. Without a principal, it is about the caller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct WorkflowQuestion {
    /// A user, by id, name or e-mail address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// A service account, by id or name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub service_account: Option<String>,
    /// 1 to 50 permissions, in order.
    pub steps: Vec<String>,
}

/// The answer to a [`WorkflowQuestion`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Run {
    /// Whether the principal may run all steps.
    pub can_run: bool,
    /// The first step that the principal may not run.
    pub stopped_by: Option<String>,
}

/// The principals that may run every step.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Runners {
    /// The principals, unordered. The root user is not listed, because it has all permissions.
    pub items: Vec<PrincipalView>,
    /// Whether there may be more principals than are listed.
    pub truncated: bool,
}

#[derive(Serialize)]
struct Workflow<'s> {
    steps: &'s [String],
}

/// A principal with the permission, and the role that grants it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Holder {
    /// The principal.
    #[serde(flatten)]
    pub principal: PrincipalView,
    /// The role that grants the permission.
    pub role: String,
}

/// The principals with a permission.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Holders {
    /// Each principal with each role that grants the permission. The root user is not listed, because it has all permissions.
    pub items: Vec<Holder>,
    /// Whether there are more principals than are listed.
    pub truncated: bool,
}

#[derive(Serialize)]
struct Batch<'q, Q> {
    checks: &'q [Q],
}

#[derive(Deserialize)]
struct Verdicts {
    results: Vec<Verdict>,
}

impl Checks {
    /// Checks one permission with a query string, which proxies and their caches can see.
    pub fn in_query(&self, question: &Question) -> Call<Answer<Verdict>, Read> {
        let target = self.0.below("check").query("user", question.user.as_ref());
        let target = target.query("service_account", question.service_account.as_ref());
        self.0.get(target.query("permission", Some(&question.permission)))
    }

    /// Checks one permission with a request body, which logs of proxies do not contain.
    pub fn one(&self, question: &Question) -> Call<Answer<Verdict>, Read> {
        self.0.query(self.0.below("check")).json(question)
    }

    /// Checks up to 200 permissions at the same revision. The answers have the order of the questions.
    pub fn many(&self, questions: &[Question]) -> Call<Answer<Vec<Verdict>>, Read> {
        self.batch(questions)
    }

    /// Checks one permission on a resource.
    pub fn on_resource(&self, question: &ResourceQuestion) -> Call<Answer<Verdict>, Read> {
        self.0.query(self.0.below("check")).json(question)
    }

    /// Like [`Checks::many`], on resources.
    pub fn on_resources(&self, questions: &[ResourceQuestion]) -> Call<Answer<Vec<Verdict>>, Read> {
        self.batch(questions)
    }

    fn batch(&self, questions: &[impl Serialize]) -> Call<Answer<Vec<Verdict>>, Read> {
        let target = self.0.below("check").word("batch");
        let read = |raw| {
            let answer = super::answer::<Verdicts>(raw)?;
            Ok(Answer { value: answer.value.results, revision: answer.revision, tag: answer.tag })
        };
        let call = Call::reading(&self.0.client, &self.0.proof, reqwest::Method::POST, target, read);
        call.json(&Batch { checks: questions })
    }

    /// Lists the principals with a permission, at most 1000 rows.
    pub fn who_can(&self, permission: impl Display) -> Call<Answer<Holders>, Read> {
        self.0.get(self.0.below("who-can").query("permission", Some(permission)))
    }

    /// Checks whether a principal may run every step of a workflow, and which step it may not run.
    pub fn run(&self, question: &WorkflowQuestion) -> Call<Answer<Run>, Read> {
        self.0.query(self.0.below("workflows").word("check")).json(question)
    }

    /// Lists the principals that may run every one of 1 to 50 steps, at most 1000.
    pub fn who_can_run(&self, steps: &[String]) -> Call<Answer<Runners>, Read> {
        self.0.query(self.0.below("workflows").word("who")).json(&Workflow { steps })
    }

    /// Whether the caller has this permission. A short form of [`Checks::one`].
    ///
    /// # Errors
    /// As [`Checks::one`].
    pub async fn may_i(&self, permission: impl Into<String>) -> Result<bool, Error> {
        Ok(self.one(&Question::of_me(permission)).await?.allowed)
    }
}
