//! The resources of applications, with their parents and attributes.

use std::fmt::{self, Display};
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::{Account, Answer, Call, Committed, Page, Pages, Read, Write};
use crate::call::answer;
use crate::path::Target;
use crate::transport::Raw;
use crate::{Error, Refusal, wire};

/// The registered resources of an account. Every method takes any ID, also one that no path can carry.
#[derive(Clone, Debug)]
pub struct Resources(Account);

/// Identifies a resource, which need not be registered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ResourceId {
    /// Its type, such as `record`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its ID among those of the type.
    pub id: String,
}

/// A registered resource.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Resource {
    /// Its type.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its ID.
    pub id: String,
    /// The resources whose role bindings also apply to it.
    #[serde(default)]
    pub parents: Vec<ResourceId>,
    /// Free-form data. It does not affect decisions.
    #[serde(default)]
    pub attributes: Map<String, Value>,
    /// When it was registered.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When it was last changed.
    #[serde(deserialize_with = "wire::time")]
    pub updated_at: SystemTime,
}

/// All parents and attributes of a resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ResourceSettings {
    /// At most 8 parents.
    pub parents: Vec<ResourceId>,
    /// At most 8 KiB.
    pub attributes: Map<String, Value>,
}

/// One action of [`Resources::commit`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ResourceChange {
    action: &'static str,
    #[serde(flatten)]
    resource: ResourceId,
    #[serde(flatten)]
    settings: Option<ResourceSettings>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    delete_bindings: bool,
}

#[derive(Serialize)]
struct Transaction<'t> {
    actions: &'t [ResourceChange],
}

impl ResourceId {
    /// The resource of a type with an ID.
    pub fn new(kind: impl Into<String>, id: impl Display) -> Self {
        Self { kind: kind.into(), id: id.to_string() }
    }

    /// Whether the ID can be part of a path. The cluster routes none that a proxy might normalize, such as `a//b`.
    #[must_use]
    pub fn fits_path(&self) -> bool {
        self.id.split('/').all(|part| !["", ".", ".."].contains(&part))
            && !self.id.contains(|letter: char| letter == '\\' || letter.is_control())
    }
}

/// As in the `on` of a role binding: `record/42`.
impl Display for ResourceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.kind, self.id)
    }
}

impl ResourceSettings {
    /// Adds a parent.
    #[must_use]
    pub fn parent(mut self, parent: ResourceId) -> Self {
        self.parents.push(parent);
        self
    }

    /// Adds an attribute.
    #[must_use]
    pub fn attribute(mut self, name: impl Into<String>, value: impl Into<Value>) -> Self {
        self.attributes.insert(name.into(), value.into());
        self
    }
}

impl ResourceChange {
    /// As [`Resources::set`].
    #[must_use]
    pub fn set(resource: ResourceId, settings: ResourceSettings) -> Self {
        Self { action: "set_resource", resource, settings: Some(settings), delete_bindings: false }
    }

    /// As [`Resources::delete`].
    #[must_use]
    pub fn delete(resource: ResourceId) -> Self {
        Self { action: "delete_resource", resource, settings: None, delete_bindings: false }
    }

    /// As [`Resources::delete_with_bindings`].
    #[must_use]
    pub fn delete_with_bindings(resource: ResourceId) -> Self {
        Self { delete_bindings: true, ..Self::delete(resource) }
    }
}

impl Account {
    /// The registered resources.
    #[must_use]
    pub fn resources(&self) -> Resources {
        Resources(self.clone())
    }
}

impl Resources {
    /// Registers a resource, or replaces its parents and attributes. [`Call::if_match`] requires
    /// [`ResourceId::fits_path`].
    pub fn set(&self, resource: &ResourceId, settings: &ResourceSettings) -> Call<Answer<()>, Write> {
        if resource.fits_path() {
            self.0.command(Method::PUT, self.path_of(resource)).json(settings)
        } else {
            self.commit_one(ResourceChange::set(resource.clone(), settings.clone()))
        }
    }

    /// Shows a resource. One that is not registered is `not_found`.
    pub fn get(&self, resource: &ResourceId) -> Call<Answer<Resource>, Read> {
        if resource.fits_path() {
            return self.0.get(self.path_of(resource));
        }
        let target = self.path_of_type(&resource.kind).query("id", Some(&resource.id));
        Call::reading(&self.0.client, &self.0.proof, Method::GET, target, read_only_item)
    }

    /// Lists the resources of a type.
    pub fn list(&self, kind: &str) -> Pages<Resource> {
        Pages::new(&self.0, self.path_of_type(kind))
    }

    /// Lists the resources of a type that have this direct parent.
    pub fn list_children(&self, kind: &str, parent: &ResourceId) -> Pages<Resource> {
        Pages::new(&self.0, self.path_of_type(kind).query("parent", Some(parent)))
    }

    /// Deletes a resource that has no children. Its role bindings stay.
    pub fn delete(&self, resource: &ResourceId) -> Call<Answer<()>, Write> {
        if resource.fits_path() {
            self.0.command(Method::DELETE, self.path_of(resource))
        } else {
            self.commit_one(ResourceChange::delete(resource.clone()))
        }
    }

    /// Deletes a resource that has no children, and all role bindings on it. It does not support [`Call::if_match`].
    pub fn delete_with_bindings(&self, resource: &ResourceId) -> Call<Answer<()>, Write> {
        // An older node rejects the option in a transaction, but would ignore it in a query.
        self.commit_one(ResourceChange::delete_with_bindings(resource.clone()))
    }

    /// Applies 1 to 100 changes in their order: all, or none.
    pub fn commit(&self, changes: &[ResourceChange]) -> Call<Answer<Committed>, Write> {
        self.0.write(Method::POST, self.0.below("transactions")).json(&Transaction { actions: changes })
    }

    fn commit_one(&self, change: ResourceChange) -> Call<Answer<()>, Write> {
        let call = self.0.command(Method::POST, self.0.below("transactions"));
        call.json(&Transaction { actions: &[change] }).without_if_match()
    }

    fn path_of_type(&self, kind: &str) -> Target {
        self.0.below("resources").name(kind)
    }

    fn path_of(&self, resource: &ResourceId) -> Target {
        self.path_of_type(&resource.kind).name(&resource.id)
    }
}

/// Reads a list that is filtered by ID as if it were the resource itself.
fn read_only_item(raw: Raw) -> Result<Answer<Resource>, Error> {
    let request_id = raw.header("x-request-id").map(str::to_owned);
    let page = answer::<Page<Resource>>(raw)?;

    let Some(value) = page.value.items.into_iter().next() else {
        return Err(Error::Refused(Box::new(Refusal {
            status: 404,
            code: "not_found".to_owned(),
            detail: "There is no such resource.".to_owned(),
            request_id,
            retry_after: None,
            members: Map::new(),
        })));
    };
    Ok(Answer { value, revision: page.revision, tag: None })
}
