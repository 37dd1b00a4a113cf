//! The parts of an AuthZEN request, and what they mean in an account. `POST …/explain` reads them too.
//!
//! The standard requires that unknown members are ignored.

use conclave_cluster::state::View;
use serde::Deserialize;
use utoipa::ToSchema;

use super::subject::find_subject;
use crate::domain::binding::Target;
use crate::domain::decision::search::SubjectKind;
use crate::domain::{AccountId, Permission, Principal, Rejection};

/// Whether a subject may perform an action on a resource.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct Evaluation {
    /// The user or service account that the question is about.
    pub subject: Subject,
    /// What the subject wants to do.
    pub action: Action,
    /// What the subject wants to access.
    pub resource: Resource,
    /// The circumstances of the request. They do not affect the decision, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    context: Option<Ignored>,
}

/// A user or a service account.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = AuthzenSubject)]
pub(crate) struct Subject {
    /// `user`, `service_account`, or `identity` for the `sub` of any token.
    #[serde(rename = "type")]
    kind: String,
    /// Its ID, legacy ID, client ID, name or email address. `me` is not the caller.
    id: String,
    /// Its attributes. They do not affect the decision, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    properties: Option<Ignored>,
}

/// An action on a resource.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = AuthzenAction)]
pub(crate) struct Action {
    /// A permission. A single word is an action on the resource's type: `read` on a `record` means `record:read`.
    pub(super) name: String,
    /// Its parameters. They do not affect the decision, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    properties: Option<Ignored>,
}

/// A resource of an application. It needs no registration.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = AuthzenResource)]
pub(crate) struct Resource {
    /// Its type, such as `record`. For the type `user`, only roles on `*` count.
    #[serde(rename = "type")]
    pub(super) kind: String,
    /// Its ID: 1 to 256 bytes.
    id: String,
    /// Its attributes. They do not affect the decision, and are not logged.
    #[expect(dead_code, reason = "bindings have no conditions")]
    #[schema(value_type = Option<Object>)]
    properties: Option<Ignored>,
}

/// Any JSON object. Its members are dropped.
#[derive(Debug, Deserialize)]
pub(super) struct Ignored {}

/// An evaluation in plain texts, whichever part of a request each comes from.
#[derive(Clone, Copy, Debug)]
pub(super) struct Names<'r> {
    /// The type and the ID.
    pub(super) subject: (&'r str, &'r str),
    pub(super) action: &'r str,
    /// The type and the ID.
    pub(super) resource: (&'r str, &'r str),
}

/// The one reserved resource type that requests may name.
const USER: &str = "user";

impl Evaluation {
    pub(super) fn names(&self) -> Names<'_> {
        Names {
            subject: (&self.subject.kind, &self.subject.id),
            action: &self.action.name,
            resource: (&self.resource.kind, &self.resource.id),
        }
    }
}

impl Subject {
    pub(crate) fn has_known_type(&self) -> bool {
        parse_subject_type(&self.kind).is_some()
    }

    /// The principal; `None` if the type is unknown, or the ID identifies none or several. A principal that is named by
    /// its ID need not exist. Only a caller with `iam:checks:read` may learn the result, unless it is the caller itself.
    pub(crate) fn find(&self, rows: &View, account: AccountId) -> Result<Option<Principal>, Rejection> {
        find_subject(rows, account, (&self.kind, &self.id))
    }
}

impl Resource {
    /// What roles are bound on; `None` for a user, on whom no role can be bound.
    pub(crate) fn parse_target(&self) -> Result<Option<Target>, Rejection> {
        parse_target((&self.kind, &self.id))
    }

    /// The permission that `action` requires, and the resource as [`Resource::parse_target`] returns it.
    ///
    /// # Errors
    /// For a name that `check` rejects.
    pub(crate) fn parse_access(&self, action: &Action) -> Result<(Permission, Option<Target>), Rejection> {
        parse_access(&action.name, (&self.kind, &self.id))
    }
}

fn parse_target((kind, id): (&str, &str)) -> Result<Option<Target>, Rejection> {
    if kind == USER { Ok(None) } else { Target::resource(kind, id).map(Some) }
}

pub(super) fn parse_access(
    action: &str,
    resource: (&str, &str),
) -> Result<(Permission, Option<Target>), Rejection> {
    let target = parse_target(resource)?;
    let asked = Permission::parse(action)?;
    let permission = match &target {
        Some(target) => target.permission(asked)?,
        None if is_single_word(action) => Permission::parse(&format!("{USER}:{asked}"))?,
        None => asked,
    };
    Ok((permission, target))
}

/// Whether an action gets the type of its resource as a prefix.
pub(super) fn is_single_word(action: &str) -> bool {
    !action.contains([':', '.', '/'])
}

pub(super) fn parse_subject_type(text: &str) -> Option<SubjectKind> {
    match text {
        "user" | "identity" => Some(SubjectKind::User),
        "service_account" => Some(SubjectKind::ServiceAccount),
        _ => None,
    }
}
