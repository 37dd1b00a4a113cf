//! Selects the attributes of a response (RFC 7644, section 3.9), and gives a resource the form in which it is sent.

use serde_json::Value;

use crate::Object;
use crate::path::{self, Path};
use crate::posix;
use crate::schema::{self, Attribute, Mutability, ResourceType};

/// The parameters `attributes` and `excludedAttributes`, resolved for one type of resource.
#[derive(Clone, Debug)]
pub struct Selection {
    of: ResourceType,
    only: Option<Vec<Path>>,
    excluded: Vec<Path>,
}

impl Selection {
    pub(crate) fn new(of: ResourceType, attributes: &[String], excluded: &[String]) -> Self {
        Self {
            of,
            only: (!attributes.is_empty()).then(|| paths(of, attributes)),
            excluded: paths(of, excluded),
        }
    }

    /// Whether the client has listed the attributes that it wants.
    pub const fn is_explicit(&self) -> bool {
        self.only.is_some()
    }

    /// Whether a response has any part of this attribute. The server need not read the others.
    pub fn includes(&self, name: &str) -> bool {
        let is_wanted = |only: &Vec<Path>| only.iter().any(|path| path.attribute.name == name);
        name == "id"
            || (self.only.as_ref().is_none_or(is_wanted)
                && !self.excluded.iter().any(|path| path.attribute.name == name && path.sub.is_none()))
    }

    /// The response for a resource in canonical form.
    pub fn render(&self, mut resource: Object) -> Value {
        let (mut response, mut extension) = (Object::new(), Object::new());
        for attribute in self.of.attributes() {
            let Some(mut value) = resource.remove(attribute.name) else { continue };
            let is_returned = attribute.mutability != Mutability::WriteOnly && self.includes(attribute.name);
            if is_returned && self.narrow(attribute, &mut value) {
                let is_extension = self.of.extension().iter().any(|other| other.name == attribute.name);
                let object = if is_extension { &mut extension } else { &mut response };
                object.insert(attribute.name.to_owned(), value);
            }
        }
        let mut schemas = vec![self.of.schema()];
        if !extension.is_empty() {
            schemas.push(schema::ENTERPRISE_USER);
            response.insert(schema::ENTERPRISE_USER.to_owned(), extension.into());
        }
        if let Some(attributes) = resource.remove(posix::URN).filter(|_| !self.is_explicit()) {
            schemas.push(posix::URN);
            response.insert(posix::URN.to_owned(), attributes);
        }
        response.insert("schemas".to_owned(), schemas.into());
        response.into()
    }

    /// Removes the sub-attributes that are not selected. Returns whether the value is to be sent.
    fn narrow(&self, attribute: &Attribute, value: &mut Value) -> bool {
        match value {
            // Okta expects `members` also in an empty group.
            Value::Array(items) if items.is_empty() => true,
            Value::Array(items) => {
                items.retain_mut(|item| self.narrow(attribute, item));
                !items.is_empty()
            }
            Value::Object(object) => {
                object.retain(|name, _| {
                    let covers = |path: &Path| {
                        path.attribute.name == attribute.name && path.sub.is_none_or(|sub| sub.name == name)
                    };
                    self.only.as_ref().is_none_or(|only| only.iter().any(covers))
                        && !self.excluded.iter().any(covers)
                });
                !object.is_empty()
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => true,
        }
    }
}

/// The paths without duplicates. A URN stands for all attributes of its schema, and unknown names are ignored.
fn paths(of: ResourceType, names: &[String]) -> Vec<Path> {
    let mut paths = Vec::new();
    for name in names {
        let whole = if path::is_extension(name) {
            of.extension()
        } else if name.eq_ignore_ascii_case(of.schema()) {
            of.core()
        } else {
            &[]
        };
        for path in whole.iter().map(|attribute| Path { attribute, sub: None }).chain(Path::resolve(of, name))
        {
            if !paths.contains(&path) {
                paths.push(path);
            }
        }
    }
    paths
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::schema::{ENTERPRISE_USER, USER};

    #[test]
    fn only_selected_attributes_are_sent() {
        let user = json!({
            "id": "U", "userName": "mara", "password": "secret", "department": "Sales",
            "emails": [{"value": "a@x", "type": "work"}],
        });
        let render = |attributes: &[&str], excluded: &[&str]| {
            let owned = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
            let selection = Selection::new(ResourceType::User, &owned(attributes), &owned(excluded));
            selection.render(user.as_object().unwrap().clone())
        };
        assert_eq!(
            render(&[], &["id", "emails"]),
            json!({"schemas": [USER, ENTERPRISE_USER], "id": "U", "userName": "mara", ENTERPRISE_USER: {"department": "Sales"}})
        );
        let only_addresses = json!({"schemas": [USER], "id": "U", "emails": [{"value": "a@x"}]});
        assert_eq!(render(&["EMAILS.value", "password", "unknown"], &[]), only_addresses);
        assert_eq!(render(&[], &["emails.type", "userName", ENTERPRISE_USER]), only_addresses);
    }
}
