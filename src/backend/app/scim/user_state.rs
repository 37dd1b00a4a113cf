//! Converts between a stored user and a SCIM user.
//!
//! What the domain has no field for is stored in the user's attributes, under its SCIM name, where claim mappings find it. Only
//! changed attributes are written: a request that only disables an unmanaged user must not count as an edit, which would take
//! the user over.

use conclave_scim::{ErrorKind, Object, posix, resource};
use serde_json::{Value, json};

use super::{ScimFailure, invalid, text};
use crate::domain::directory::users::UserView;
use crate::domain::directory::{ExternalName, UserState};
use crate::domain::user::attributes::Attributes;
use crate::domain::{Email, Label};

/// Set among the attributes while the directory has removed `active`. The user is then enabled, and the standard requires that
/// the attribute is no longer shown.
const ACTIVE_REMOVED: &str = "activeRemoved";

/// The user in canonical form, without `meta` and `groups`.
pub(super) fn resource_of(view: &UserView) -> Object {
    let (user, stored) = (&view.user, stored(view));
    let mut resource = resource::profile(&stored);
    let mut name = without_own_names(resource.get("name"));
    for (part, label) in [("givenName", &user.first_name), ("familyName", &user.last_name)] {
        let label = label.as_ref().filter(|label| !label.as_str().is_empty());
        set(&mut name, part, label.map(|label| label.as_str().into()));
    }
    set(&mut resource, "name", (!name.is_empty()).then(|| name.into()));
    // The stored list is out of date if the address was changed while no directory managed the user.
    let listed = resource::primary_email(&resource).and_then(|email| Email::parse(email).ok());
    if listed.as_ref().map(Email::folded) != user.email.as_ref().map(Email::folded) {
        let only = |email: &Email| json!([{"value": email.as_str(), "type": "work", "primary": true}]);
        set(&mut resource, "emails", user.email.as_ref().map(only));
    }
    let shows_active = !user.is_active() || !stored.contains_key(ACTIVE_REMOVED);
    set(&mut resource, "active", shows_active.then(|| user.is_active().into()));
    set(&mut resource, "id", Some(user.id.to_string().into()));
    set(&mut resource, "userName", Some(view.user_name.as_str().into()));
    set(&mut resource, "externalId", view.external_id.as_ref().map(|id| id.as_str().into()));
    resource
}

/// What a request says about `active`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Active {
    Kept,
    Set(bool),
    Removed,
}

/// The state that turns the user `before` into `wanted`, without a password.
pub(super) fn state_of(
    before: Option<&UserView>,
    wanted: &Object,
    active: Active,
) -> Result<UserState, ScimFailure> {
    let shown = before.map_or_default(resource_of);
    let name = |field: &str| text(wanted, field).map(|text| ExternalName::parse(field, text)).transpose();
    let label = |part: &str| {
        let text = wanted.get("name").and_then(|name| name.get(part)?.as_str());
        text.map(Label::parse).transpose().map_err(|rejection| invalid(&format!("name.{part}"), rejection))
    };
    // Entra puts 32 digits before the address of a deleted user. A leaver must be disabled even if that makes it too long.
    let is_leaving = before.is_some() && active == Active::Set(false);
    let email = match resource::primary_email(wanted) {
        sent if sent == resource::primary_email(&shown)
            || (is_leaving && sent.is_some_and(|text| Email::parse(text).is_err())) =>
        {
            before.and_then(|view| view.user.email.clone())
        }
        new => new.map(Email::parse).transpose().map_err(|rejection| invalid("emails", rejection))?,
    };
    Ok(UserState {
        user_name: name("userName")?
            .ok_or_else(|| ErrorKind::InvalidValue.because("userName is required."))?,
        external_id: name("externalId")?,
        email,
        first_name: label("givenName")?,
        last_name: label("familyName")?,
        attributes: attributes(before, &shown, wanted, active)?,
        active: match active {
            Active::Kept => None,
            Active::Set(is_active) => Some(is_active),
            Active::Removed => Some(true),
        },
        password: None,
    })
}

/// The state that disables the user and changes nothing else.
pub(super) fn disabled(before: &UserView) -> Result<UserState, ScimFailure> {
    Ok(UserState {
        user_name: ExternalName::parse("userName", &before.user_name)?,
        external_id: before.external_id.clone(),
        email: before.user.email.clone(),
        first_name: before.user.first_name.clone(),
        last_name: before.user.last_name.clone(),
        attributes: before.attributes.clone(),
        active: Some(false),
        password: None,
    })
}

fn attributes(
    before: Option<&UserView>,
    shown: &Object,
    wanted: &Object,
    active: Active,
) -> Result<Attributes, ScimFailure> {
    let old = before.map_or_default(stored);
    let mut new = old.clone();
    for name in resource::profile_names() {
        let value = stored_form(wanted, name);
        if value != stored_form(shown, name) {
            set(&mut new, name, value);
        }
    }
    if active != Active::Kept {
        set(&mut new, ACTIVE_REMOVED, (active == Active::Removed).then_some(Value::Bool(true)));
    }
    if new == old {
        return Ok(before.map_or_default(|view| view.attributes.clone()));
    }
    encode(new)
}

/// Adds the POSIX extension to the resource, for a client that may write it.
pub(super) fn show_posix(resource: &mut Object, view: &UserView) {
    posix::insert(resource, posix::read(&stored(view)));
}

/// Gives the state the POSIX attributes of `wanted`, for a client that may write them.
pub(super) fn write_posix(state: &mut UserState, wanted: &Object) -> Result<(), ScimFailure> {
    let mut attributes: Object = serde_json::from_str(state.attributes.as_str()).unwrap_or_default();
    let before = posix::read(&attributes);
    let after = posix::of(wanted);
    if before == after {
        return Ok(());
    }

    for name in posix::NAMES.into_iter().filter(|name| before.get(*name) != after.get(*name)) {
        set(&mut attributes, name, after.get(name).cloned());
    }
    state.attributes = encode(attributes)?;
    Ok(())
}

fn encode(attributes: Object) -> Result<Attributes, ScimFailure> {
    let too_long =
        |_| ErrorKind::InvalidValue.because("The attributes of a user can have at most 8 KiB.").into();
    Attributes::new(Value::Object(attributes).to_string()).map_err(too_long)
}

fn stored_form(resource: &Object, name: &str) -> Option<Value> {
    let value = resource.get(name)?;
    match name {
        "name" => Some(without_own_names(Some(value))).filter(|rest| !rest.is_empty()).map(Value::Object),
        // A claim should be the ID, not an object around it.
        "manager" => value.get("value").cloned(),
        _ => Some(value.clone()),
    }
}

/// The parts of a name that the user's row has no field for.
fn without_own_names(name: Option<&Value>) -> Object {
    let mut parts = name.and_then(Value::as_object).cloned().unwrap_or_default();
    parts.retain(|part, _| part != "givenName" && part != "familyName");
    parts
}

fn stored(view: &UserView) -> Object {
    serde_json::from_str(view.attributes.as_str()).unwrap_or_default()
}

fn set(object: &mut Object, name: &str, value: Option<Value>) {
    match value {
        Some(value) => object.insert(name.to_owned(), value),
        None => object.remove(name),
    };
}
