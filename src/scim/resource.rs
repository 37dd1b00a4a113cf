//! Whole resources: the body of a POST or PUT, and the attributes of a stored user.

use serde_json::Value;

use crate::schema::{self, Attribute, Mutability, ResourceType};
use crate::{Error, ErrorKind, MemberChange, Object, members, path, posix, value};

/// The attributes of a POST or PUT in canonical form, and the changes that give a group exactly its listed members.
/// Unknown and read-only attributes are ignored.
pub fn parse(of: ResourceType, body: &[u8]) -> Result<(Object, Vec<MemberChange>), Error> {
    let sent = parse_object(body)?;
    let extension =
        sent.iter().find(|(key, _)| path::is_extension(key)).and_then(|(_, value)| value.as_object());
    let mut resource = Object::new();
    let mut members = Vec::new();
    for (key, value) in sent.iter().chain(extension.into_iter().flatten()) {
        let Some(path::Path { attribute, sub: None }) = path::Path::resolve(of, key) else { continue };
        if *attribute == schema::MEMBERS {
            members = members::ids(value)?;
        } else if attribute.mutability != Mutability::ReadOnly {
            value::assign(&mut resource, attribute, value::read(attribute, value)?);
        }
    }
    if let Some(missing) = missing(of, &resource) {
        return Err(ErrorKind::InvalidValue.because(format!("{} is required.", missing.name)));
    }
    tidy(of, &mut resource);
    if of == ResourceType::User {
        posix::insert(&mut resource, posix::of(&sent));
    }
    let changes = match of {
        ResourceType::User => Vec::new(),
        ResourceType::Group => vec![MemberChange::Clear, MemberChange::Add(members)],
    };
    members::check_count(&changes)?;
    Ok((resource, changes))
}

/// The names of the attributes of a user that mean nothing to the server. It stores them as they are.
pub fn profile_names() -> impl Iterator<Item = &'static str> {
    profile_attributes().map(|attribute| attribute.name)
}

/// The profile among the stored attributes of a user, in canonical form. Administrators can store anything under these
/// names; what does not fit the schema is left out.
pub fn profile(stored: &Object) -> Object {
    let read = |attribute: &Attribute| {
        Some((attribute.name.to_owned(), value::read(attribute, stored.get(attribute.name)?).ok()??))
    };
    let mut profile = profile_attributes().filter_map(read).collect();
    tidy(ResourceType::User, &mut profile);
    profile
}

/// The primary email address of a user, or else the first.
pub fn primary_email(user: &Object) -> Option<&str> {
    let emails = user.get("emails")?.as_array()?;
    emails.iter().find(|email| is_primary(email)).or(emails.first())?.get("value")?.as_str()
}

pub(crate) fn parse_object(body: &[u8]) -> Result<Object, Error> {
    let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    // Errors of syntax name a position and quote nothing.
    match serde_json::from_slice(body) {
        Ok(Value::Object(object)) => Ok(object),
        Ok(_) => Err(ErrorKind::InvalidSyntax.because("The body must be a JSON object.")),
        Err(_) if body.trim_ascii().is_empty() => {
            Err(ErrorKind::InvalidSyntax.because("The body is empty, but must be a JSON object."))
        }
        Err(error) => Err(ErrorKind::InvalidSyntax.because(format!("The body is not valid JSON: {error}."))),
    }
}

/// A required attribute that the resource lacks.
pub(crate) fn missing(of: ResourceType, resource: &Object) -> Option<&'static Attribute> {
    of.core().iter().find(|attribute| attribute.is_required && !resource.contains_key(attribute.name))
}

/// Drops the items of lists that have no `value`, and leaves at most one item primary.
pub(crate) fn tidy(of: ResourceType, resource: &mut Object) {
    for attribute in of.core() {
        let Some(Value::Array(list)) = resource.get_mut(attribute.name) else { continue };
        list.retain(|item| item.get("value").is_some());
        if let Some(first) = list.iter().position(is_primary) {
            keep_primary(list, first);
        }
        if list.is_empty() {
            resource.remove(attribute.name);
        }
    }
}

pub(crate) fn is_primary(item: &Value) -> bool {
    item.get("primary") == Some(&Value::Bool(true))
}

/// Takes `primary` from all items but one.
pub(crate) fn keep_primary(list: &mut [Value], kept: usize) {
    let others = list.iter_mut().enumerate().filter(|(at, _)| *at != kept);
    for primary in others.filter_map(|(_, item)| item.get_mut("primary")) {
        *primary = false.into();
    }
}

fn profile_attributes() -> impl Iterator<Item = &'static Attribute> {
    ResourceType::User.attributes().filter(|attribute| {
        attribute.mutability == Mutability::ReadWrite
            && !["userName", "externalId", "active"].contains(&attribute.name)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn user(body: &Value) -> Result<Value, Error> {
        parse(ResourceType::User, body.to_string().as_bytes()).map(|(user, _)| user.into())
    }

    #[test]
    fn a_user_is_brought_into_canonical_form() {
        let sent = json!({
            "id": "ignored", "USERNAME": "mara", "active": "False", "title": "", "nickName": null, "groups": [],
            "name": {"GivenName": "Mara", "unknown": 1}, "addresses": [{"type": "work"}], "roles": [],
            "emails": [{"type": "home"}, {"value": "a@x", "Primary": "True"}, {"value": "b@x", "primary": true}],
            schema::ENTERPRISE_USER: {"employeeNumber": 7, "manager": "M"},
        });
        let expected = json!({
            "userName": "mara", "active": false, "name": {"givenName": "Mara"},
            "emails": [{"value": "a@x", "primary": true}, {"value": "b@x", "primary": false}],
            "employeeNumber": "7", "manager": {"value": "M"},
        });
        assert_eq!(user(&sent), Ok(expected));
    }

    #[test]
    fn errors_name_the_attribute_and_never_its_value() {
        for (body, detail) in [
            (json!({"title": "x"}), "userName is required."),
            (json!({"userName": ""}), "userName is required."),
            (json!({"userName": "m", "active": "no"}), "active must be true or false."),
            (json!({"userName": "m", "password": {"secret": 1}}), "password must be a string."),
            (json!({"userName": "m", "name": "Mara"}), "name must be an object."),
            (json!({"userName": "m", "emails": [{"value": true}]}), "emails.value must be a string."),
            (
                json!({"userName": "m", "emails": vec!["a@x"; 101]}),
                "emails must be a list of at most 100 values.",
            ),
        ] {
            assert_eq!(user(&body), Err(ErrorKind::InvalidValue.because(detail)));
        }
        for body in ["", "[]", "{\"password\": secret}", &"[".repeat(100_000)] {
            let error = parse(ResourceType::User, body.as_bytes()).unwrap_err();
            assert!(error.kind == ErrorKind::InvalidSyntax && !error.detail.contains("secret"), "{error}");
        }
    }

    #[test]
    fn stored_attributes_of_other_types_are_left_out() {
        let stored = json!({"title": {"en": "CEO"}, "department": "Sales", "tier": "gold", "password": "x"});
        assert_eq!(Value::from(profile(stored.as_object().unwrap())), json!({"department": "Sales"}));
    }
}
