//! Access decisions by the AuthZEN Authorization API 1.0, and their explanation.

use std::fmt::Display;
use std::marker::PhantomData;
use std::time::SystemTime;

use reqwest::Method;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{Account, Answer, Call, Page, Read, ResourceId};
use crate::call::answer;
use crate::path::Target;
use crate::transport::Raw;
use crate::{Error, wire};

/// The evaluations, searches and explanations of an account.
#[derive(Clone, Debug)]
pub struct Decisions(Account);

/// A user or service account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Subject {
    /// `user` or `service_account`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its ID, name or email address. `me` is not the caller.
    pub id: String,
}

/// What a subject does with a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Action {
    /// A permission. `read` on a `record` means `record:read`.
    pub name: String,
}

/// Asks whether a subject may perform an action on a resource.
#[derive(Clone, PartialEq, Eq, Serialize)]
pub struct Evaluation(Value);

/// The result of an [`Evaluation`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Decision {
    /// Whether the action is allowed.
    pub decision: bool,
    /// Further data, such as the `error` of one of several evaluations.
    pub context: Option<Value>,
}

/// Which of several evaluations are decided.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum EvaluationsSemantic {
    /// All.
    #[default]
    ExecuteAll,
    /// Those up to the first that is denied.
    DenyOnFirstDeny,
    /// Those up to the first that is allowed.
    PermitOnFirstPermit,
}

/// A decision with its reason.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Explanation {
    /// Whether the action is allowed.
    pub decision: bool,
    /// `root_user`, `granted`, `no_role`, `inactive_subject`, `unknown_subject` or `limit_reached`.
    pub code: String,
    /// The reason for people.
    pub reason: String,
    /// The roles that allow it.
    #[serde(default)]
    pub allowed_by: Vec<ExplainedRole>,
    /// For a denial, the roles that come closest.
    #[serde(default)]
    pub closest: Vec<ExplainedRole>,
    /// Whether there may be more roles than are listed.
    #[serde(default)]
    pub truncated: bool,
    /// The conditions of the permission, each with its failed tests.
    #[serde(default)]
    pub conditions: Vec<Value>,
}

/// A role in an [`Explanation`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ExplainedRole {
    /// Why it does not allow the action: `expired`, `elsewhere`, `not_inherited`, or `role` if it is not assigned.
    pub kind: Option<String>,
    /// The role's name.
    pub role: String,
    /// The ID of the role binding.
    pub binding: Option<String>,
    /// What the role is bound on, such as `folder/7`.
    pub on: Option<String>,
    /// The groups through which the subject has it, as `groups/{id}`.
    #[serde(default)]
    pub through: Vec<String>,
    /// When the binding has expired.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
}

/// A search that is read in pages. Each page shows the current state.
#[derive(Clone, Debug)]
#[must_use = "a search is sent when a page of it is read"]
pub struct Search<T> {
    account: Account,
    entity: &'static str,
    question: Value,
    limit: u16,
    item: PhantomData<fn() -> T>,
}

#[derive(Serialize)]
struct SearchBody<'b> {
    #[serde(flatten)]
    question: &'b Value,
    page: PageRequest<'b>,
}

#[derive(Serialize)]
struct PageRequest<'b> {
    limit: u16,
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<&'b str>,
}

#[derive(Deserialize)]
struct SearchResponse<T> {
    results: Vec<T>,
    page: Option<PageResponse>,
}

#[derive(Deserialize)]
struct PageResponse {
    next_token: String,
}

#[derive(Deserialize)]
struct EvaluationsResponse {
    evaluations: Vec<Decision>,
}

impl Subject {
    /// A user, by ID, name or email address.
    pub fn user(id: impl Display) -> Self {
        Self { kind: "user".to_owned(), id: id.to_string() }
    }

    /// A service account, by ID or name.
    pub fn service_account(id: impl Display) -> Self {
        Self { kind: "service_account".to_owned(), id: id.to_string() }
    }
}

impl Evaluation {
    /// `action` is a word such as `read`, or a whole permission.
    #[expect(clippy::needless_pass_by_value, reason = "the signature is released")]
    pub fn new(subject: Subject, action: impl Into<String>, resource: ResourceId) -> Self {
        Self(json!({"subject": subject, "action": {"name": action.into()}, "resource": resource}))
    }

    /// Also checks the access token, which must be for your API's `audience`. The `context` of a denial has its `reason`.
    pub fn of_token(token: &str, audience: &str, action: impl Into<String>, resource: ResourceId) -> Self {
        let subject = Subject { kind: "access_token".to_owned(), id: token.to_owned() };
        Self::new(subject, action, resource).with("subject", "audience", audience)
    }

    /// Adds a value that conditions read as `ROOT.KEY`. The root is `subject`, `resource`, `action` or `context`.
    #[must_use]
    pub fn with(mut self, root: &str, key: &str, value: impl Into<Value>) -> Self {
        let keys: &[&str] = if root == "context" { &[root, key] } else { &[root, "properties", key] };
        let place = keys.iter().try_fold(&mut self.0, |object, key| {
            Some(object.as_object_mut()?.entry(*key).or_insert_with(|| json!({})))
        });
        if let Some(place) = place {
            *place = value.into();
        }
        self
    }
}

/// It may have a token, and personal data.
impl std::fmt::Debug for Evaluation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Evaluation").field("action", &self.0.pointer("/action/name")).finish_non_exhaustive()
    }
}

impl Account {
    /// The access decisions. All but [`Decisions::explain`] are about the account of the access token.
    #[must_use]
    pub fn decisions(&self) -> Decisions {
        Decisions(self.clone())
    }
}

impl Decisions {
    /// Decides one evaluation.
    pub fn evaluate(&self, evaluation: &Evaluation) -> Call<Answer<Decision>, Read> {
        self.0.query(Target::new("/access/v1/evaluation")).json(evaluation)
    }

    /// Decides 1 to 200 evaluations at the same revision, in their order.
    pub fn evaluate_many(
        &self,
        evaluations: &[Evaluation],
        semantic: EvaluationsSemantic,
    ) -> Call<Answer<Vec<Decision>>, Read> {
        let read = |raw| {
            let answer = answer::<EvaluationsResponse>(raw)?;
            Ok(Answer { value: answer.value.evaluations, revision: answer.revision, tag: answer.tag })
        };
        let target = Target::new("/access/v1/evaluations");
        let body = json!({"evaluations": evaluations, "options": {"evaluations_semantic": semantic}});
        Call::reading(&self.0.client, &self.0.proof, Method::POST, target, read).json(&body)
    }

    /// Decides one evaluation, and says why.
    pub fn explain(&self, evaluation: &Evaluation) -> Call<Answer<Explanation>, Read> {
        self.0.query(self.0.below("explain")).json(evaluation)
    }

    /// Finds the subjects of a type, `user` or `service_account`, that may perform an action on a resource.
    pub fn search_subjects(&self, kind: &str, action: &str, resource: &ResourceId) -> Search<Subject> {
        self.search(
            "subject",
            json!({"subject": {"type": kind}, "action": {"name": action}, "resource": resource}),
        )
    }

    /// Finds the resources of a type on which a subject may perform an action.
    pub fn search_resources(&self, subject: &Subject, action: &str, kind: &str) -> Search<ResourceId> {
        self.search(
            "resource",
            json!({"subject": subject, "action": {"name": action}, "resource": {"type": kind}}),
        )
    }

    /// Finds the actions that a subject may perform on a resource.
    pub fn search_actions(&self, subject: &Subject, resource: &ResourceId) -> Search<Action> {
        self.search("action", json!({"subject": subject, "resource": resource}))
    }

    fn search<T>(&self, entity: &'static str, question: Value) -> Search<T> {
        Search { account: self.0.clone(), entity, question, limit: 100, item: PhantomData }
    }
}

impl<T: DeserializeOwned + Send + 'static> Search<T> {
    /// Adds a value for conditions, as [`Evaluation::with`] does.
    pub fn with(mut self, root: &str, key: &str, value: impl Into<Value>) -> Self {
        self.question = Evaluation(self.question).with(root, key, value).0;
        self
    }

    /// Sets the most results per page: 1 to 1,000, 100 by default.
    pub fn limit(mut self, limit: u16) -> Self {
        // Pages without results would never end.
        self.limit = limit.max(1);
        self
    }

    /// Reads the first page. Even an empty page can have a [`Page::next`].
    pub fn first(&self) -> Call<Answer<Page<T>>, Read> {
        self.request_page(None)
    }

    /// Reads the page after the one with this token.
    pub fn after(&self, token: &str) -> Call<Answer<Page<T>>, Read> {
        self.request_page(Some(token))
    }

    /// Reads all pages.
    ///
    /// # Errors
    /// The error of the first page that fails.
    pub async fn all(&self) -> Result<Vec<T>, Error> {
        let mut page = self.first().await?.value;
        let mut items = page.items;
        while let Some(token) = page.next {
            page = self.after(&token).await?.value;
            items.append(&mut page.items);
        }
        Ok(items)
    }

    fn request_page(&self, token: Option<&str>) -> Call<Answer<Page<T>>, Read> {
        let target = Target::new("/access/v1/search").word(self.entity);
        let body = SearchBody { question: &self.question, page: PageRequest { limit: self.limit, token } };
        Call::reading(&self.account.client, &self.account.proof, Method::POST, target, read_page::<T>)
            .json(&body)
    }
}

fn read_page<T: DeserializeOwned>(raw: Raw) -> Result<Answer<Page<T>>, Error> {
    let Answer { value, revision, tag } = answer::<SearchResponse<T>>(raw)?;
    let next = value.page.map(|page| page.next_token).filter(|token| !token.is_empty());
    Ok(Answer { value: Page { items: value.results, next }, revision, tag })
}
