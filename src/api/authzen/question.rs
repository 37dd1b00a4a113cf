//! The parts of an AuthZEN request, and what they mean in an account. `POST …/explain` reads them too.
//!
//! The standard requires that unknown members are ignored.

use conclave_cluster::state::View;
use serde::Deserialize;
use serde::de::IgnoredAny;
use utoipa::ToSchema;

use super::subject::FoundSubject;
use crate::Api;
use crate::domain::binding::Target;
use crate::domain::decision::search::SubjectKind;
use crate::domain::decision::{Inputs, Properties};
use crate::domain::{Permission, Rejection};
use crate::native::conditions::ConditionSettings;
use crate::properties::JsonProperties;

/// Whether a subject may perform an action on a resource.
#[derive(Deserialize, ToSchema)]
pub(crate) struct Evaluation {
    /// The user, service account or access token that the question is about.
    pub subject: Subject,
    /// What the subject wants to do.
    pub action: Action,
    /// What the subject wants to access.
    pub resource: Resource,
    /// The circumstances of the request, which conditions read as `context.KEY`. They are not logged.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    pub context: JsonProperties,
    /// A draft, which only `explain` reads. It counts as enforced, and replaces the stored condition with its `name`. It
    /// requires the permissions to read the users, resources, groups and networks that it tests.
    #[serde(default, rename = "condition")]
    #[schema(value_type = Option<ConditionSettings>)]
    _draft: IgnoredAny,
}

/// A user, a service account, or the owner of an access token.
#[derive(Deserialize, ToSchema)]
#[schema(as = AuthzenSubject)]
pub(crate) struct Subject {
    /// `user`, `service_account`, `identity` for the `sub` of any token, or `access_token`. The last also requires
    /// `iam:tokens:introspect`.
    #[serde(rename = "type")]
    kind: String,
    /// Its ID, legacy ID, client ID, name or email address, or the token. `me` is not the caller.
    id: String,
    /// What conditions read as `subject.KEY`, unless the user has that attribute. They are not logged. An access token requires
    /// `audience`. Its `jkt` is the thumbprint of the DPoP key that you have verified, and its `scope` has scopes to require.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    properties: JsonProperties,
}

/// An action on a resource.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = AuthzenAction)]
pub(crate) struct Action {
    /// A permission. A single word is an action on the resource's type: `read` on a `record` means `record:read`.
    pub(super) name: String,
    /// Its parameters, which conditions read as `action.KEY`. They are not logged.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    pub(super) properties: JsonProperties,
}

/// A resource of an application. It needs no registration.
#[derive(Deserialize, ToSchema)]
#[schema(as = AuthzenResource)]
pub(crate) struct Resource {
    /// Its type, such as `record`. For the type `user`, only roles on `*` count.
    #[serde(rename = "type")]
    pub(super) kind: String,
    /// Its ID: 1 to 256 bytes.
    id: String,
    /// What conditions read as `resource.KEY`, unless the resource is registered with that attribute. They are not logged.
    #[serde(default)]
    #[schema(value_type = Option<Object>)]
    properties: JsonProperties,
}

/// An evaluation, whichever part of a request each member comes from.
#[derive(Clone, Copy)]
pub(crate) struct Parts<'r> {
    pub(crate) subject: Entity<'r>,
    pub(super) action: &'r str,
    pub(super) action_properties: &'r Properties,
    pub(super) resource: Entity<'r>,
    pub(super) context: &'r Properties,
}

/// A subject or a resource. The ID may be a token, so this is not `Debug`.
#[derive(Clone, Copy)]
pub(crate) struct Entity<'r> {
    pub(super) kind: &'r str,
    pub(super) id: &'r str,
    pub(super) properties: &'r Properties,
}

/// The one reserved resource type that requests may name.
const USER: &str = "user";

impl Evaluation {
    pub(crate) fn parts(&self) -> Parts<'_> {
        Parts::new(self.subject.entity(), &self.action, self.resource.entity(), &self.context)
    }
}

impl<'r> Parts<'r> {
    pub(super) fn new(
        subject: Entity<'r>,
        action: &'r Action,
        resource: Entity<'r>,
        context: &'r JsonProperties,
    ) -> Self {
        Self {
            subject,
            action: &action.name,
            action_properties: &action.properties.0,
            resource,
            context: &context.0,
        }
    }

    pub(crate) fn to_inputs(self, api: &Api, now: &View, subject: &FoundSubject) -> Inputs {
        let Entity { kind, id, properties } = self.resource;
        Inputs {
            subject: self.subject.properties.clone(),
            resource: properties.clone(),
            action: self.action_properties.clone(),
            context: self.context.clone(),
            user_resource: (kind == USER && !id.contains(char::is_control)).then(|| id.to_owned()),
            token: subject.token().map(|token| token.facts.clone()),
            ..api.app.base_inputs(now)
        }
    }
}

impl Subject {
    pub(crate) fn has_known_type(&self) -> bool {
        parse_subject_type(&self.kind).is_some()
    }

    pub(super) fn entity(&self) -> Entity<'_> {
        Entity { kind: &self.kind, id: &self.id, properties: &self.properties.0 }
    }
}

impl Resource {
    pub(super) fn entity(&self) -> Entity<'_> {
        Entity { kind: &self.kind, id: &self.id, properties: &self.properties.0 }
    }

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
