//! One mapping: its row in the list, and its form's translation from and to the JSON of the API.

use serde_json::{Map, Number, Value, json};

use super::Protocol;
use crate::controls::{ON, Options, entries};
use crate::forms::Errors;
use crate::http::query::all_pairs;

/// A mapping in the list.
pub(super) struct Row {
    pub(super) name: String,
    pub(super) icon: &'static str,
    /// Where the value comes from, and for whom.
    pub(super) summary: String,
    /// Its destinations, unless they are the usual ones.
    pub(super) tags: Vec<&'static str>,
}

/// The form of a mapping. Only the field that belongs to the source is visible, and only that counts.
#[derive(Default)]
pub(super) struct MappingInput {
    pub(super) name: String,
    pub(super) from: String,
    pub(super) key: String,
    pub(super) value: String,
    pub(super) number: String,
    pub(super) values: String,
    pub(super) if_group: String,
    pub(super) if_role: String,
    destinations: Vec<String>,
    pub(super) is_list: bool,
}

const ATTRIBUTE: &str = "user_attribute";
const ORGANIZATION_ATTRIBUTE: &str = "organization_attribute";
const HOOK_VALUE: &str = "hook_attribute";
/// The sources that need a key, each with what precedes the key in `from`.
const KEYED: [(&str, &str); 3] =
    [(ATTRIBUTE, "attributes."), (ORGANIZATION_ATTRIBUTE, "organization.attributes."), (HOOK_VALUE, "hook.")];
const TEXT: &str = "text";
const NUMBER: &str = "number";
const TEXTS: &str = "texts";
/// A constant that the form cannot express, such as an object. It stays as it is.
pub(super) const STORED: &str = "stored";

pub(super) const OF_USER: Options = &[
    (ATTRIBUTE, "User attribute"),
    ("login", "Username"),
    ("email", "Email address"),
    ("name", "Full name"),
    ("given_name", "First name"),
    ("family_name", "Last name"),
    ("id", "User ID"),
    ("groups", "Groups"),
    ("roles", "Roles"),
    ("amr", "Sign-in methods"),
    ("organization.id", "Organization ID"),
    ("organization.slug", "Organization slug"),
    ("organization.name", "Organization name"),
    ("organization.roles", "Organization roles"),
    (ORGANIZATION_ATTRIBUTE, "Organization attribute"),
    (HOOK_VALUE, "Value from a hook"),
];
const CLAIM_CONSTANTS: Options =
    &[(TEXT, "Text"), (NUMBER, "Number"), (TEXTS, "List of texts"), ("true", "True"), ("false", "False")];
const ATTRIBUTE_CONSTANTS: Options = &[(TEXT, "Text")];

pub(super) const DESTINATIONS: Options =
    &[("id_token", "ID token"), ("userinfo", "UserInfo"), ("access_token", "Access token")];
const USUAL_DESTINATIONS: [&str; 2] = ["id_token", "userinfo"];

/// The kinds of constants that a protocol has.
pub(super) const fn constants(protocol: Protocol) -> Options {
    match protocol {
        Protocol::Oidc => CLAIM_CONSTANTS,
        Protocol::Saml => ATTRIBUTE_CONSTANTS,
    }
}

impl Row {
    pub(super) fn new(entry: &Value) -> Self {
        let input = MappingInput::of_entry(entry);
        let (icon, source) = match (entry.get("value"), input.from.as_str()) {
            (Some(constant), _) => ("code", format!("Constant {constant}")),
            (None, ATTRIBUTE) => ("user", format!("User attribute {}", input.key)),
            (None, ORGANIZATION_ATTRIBUTE) => ("building", format!("Organization attribute {}", input.key)),
            (None, HOOK_VALUE) => ("branch", format!("Value {} from a hook", input.key)),
            (None, "groups") => ("group", "Groups".to_owned()),
            (None, "roles") => ("role", "Roles".to_owned()),
            (None, from) => ("user", find_label(OF_USER, from).unwrap_or(from).to_owned()),
        };
        let summary = match (input.if_group.as_str(), input.if_role.as_str()) {
            ("", "") => source,
            (group, "") => format!("{source} for the group {group}"),
            ("", role) => format!("{source} for the role {role}"),
            (group, role) => format!("{source} for the group {group} with the role {role}"),
        };

        let is_usual = input.destinations == USUAL_DESTINATIONS;
        let unusual = input.destinations.iter().filter(|_| !is_usual);
        let destinations = unusual.filter_map(|one| find_label(DESTINATIONS, one));
        let tags = input.is_list.then_some("List").into_iter().chain(destinations).collect();
        Self { name: input.name, icon, summary, tags }
    }
}

impl MappingInput {
    /// The form for a new mapping.
    pub(super) fn blank() -> Self {
        let destinations = USUAL_DESTINATIONS.map(str::to_owned).into();
        Self { from: ATTRIBUTE.to_owned(), destinations, ..Self::default() }
    }

    pub(super) fn of_entry(entry: &Value) -> Self {
        let text = |name: &str| entry.get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
        let destinations = entry.get("in").and_then(Value::as_array).into_iter().flatten();
        let mut input = Self {
            name: text("name"),
            from: text("from"),
            if_group: text("if_group"),
            if_role: text("if_role"),
            destinations: destinations.filter_map(Value::as_str).map(str::to_owned).collect(),
            is_list: entry.get("list") == Some(&Value::Bool(true)),
            ..Self::default()
        };

        if let Some(constant) = entry.get("value") {
            input.from = input.show_constant(constant).to_owned();
        } else if let Some((source, prefix)) =
            KEYED.into_iter().find(|(_, prefix)| input.from.starts_with(prefix))
        {
            input.key = input.from.split_off(prefix.len());
            source.clone_into(&mut input.from);
        }
        input
    }

    pub(super) fn of_form(form: &str) -> Self {
        let pairs = all_pairs(form);
        let all = |field: &str| -> Vec<String> {
            pairs.iter().filter(|(name, _)| name == field).map(|(_, text)| text.trim().to_owned()).collect()
        };
        let last = all_pairs(&crate::picker::keep_last(form));
        let text = |field: &str| {
            let found = last.iter().find(|(name, _)| name == field);
            found.map_or_default(|(_, text)| text.trim().to_owned())
        };
        Self {
            name: text("name"),
            from: text("from"),
            key: text("key"),
            value: text("value"),
            number: text("number"),
            values: text("values"),
            if_group: text("if_group"),
            if_role: text("if_role"),
            destinations: all("in"),
            is_list: text("list") == ON,
        }
    }

    pub(super) fn is_from(&self, source: &str) -> bool {
        self.from == source
    }

    pub(super) fn goes_to(&self, destination: &str) -> bool {
        self.destinations.iter().any(|one| one == destination)
    }

    /// The entry for the API. `stored` is the one that it replaces.
    pub(super) fn parse(&self, protocol: Protocol, stored: Option<&Value>) -> Result<Value, Errors> {
        if self.name.is_empty() {
            return Err(Errors::one("name", "Enter a name."));
        }
        let mut members = vec![("name", json!(self.name)), self.parse_source(protocol, stored)?];
        members.extend((!self.if_group.is_empty()).then(|| ("if_group", json!(self.if_group))));

        if protocol == Protocol::Oidc {
            if self.destinations.is_empty() {
                return Err(Errors::one("in", "Select at least one."));
            }
            members.extend((!self.if_role.is_empty()).then(|| ("if_role", json!(self.if_role))));
            members.extend([("list", json!(self.is_list)), ("in", json!(self.destinations))]);
        }
        let members = members.into_iter().map(|(name, value)| (name.to_owned(), value));
        Ok(Value::Object(members.collect::<Map<_, _>>()))
    }

    /// The member `from` or `value`. In the form of earlier releases, the sources `attribute` and `value` share one field.
    fn parse_source(
        &self,
        protocol: Protocol,
        stored: Option<&Value>,
    ) -> Result<(&'static str, Value), Errors> {
        if let Some(prefix) = find_label(&KEYED, &self.from) {
            return Ok(("from", json!(format!("{prefix}{}", require("key", &self.key)?))));
        }

        let constant = match self.from.as_str() {
            "attribute" => {
                return Ok(("from", json!(format!("attributes.{}", require("value", &self.value)?))));
            }
            "value" if protocol == Protocol::Oidc => {
                let text = require("value", &self.value)?;
                serde_json::from_str(text).unwrap_or_else(|_| json!(text))
            }
            TEXT | "value" => json!(require("value", &self.value)?),
            NUMBER => {
                let number = self.number.parse::<Number>();
                Value::Number(number.map_err(|_| Errors::one("number", "Enter a number such as 10."))?)
            }
            TEXTS => entries(require("values", &self.values)?).collect(),
            "true" => json!(true),
            "false" => json!(false),
            STORED => {
                let constant = stored.and_then(|entry| entry.get("value")).cloned();
                constant.ok_or_else(|| Errors::one("", "Select a source."))?
            }
            from => return Ok(("from", json!(from))),
        };
        Ok(("value", constant))
    }

    /// Fills in the field of a constant, and returns its source.
    fn show_constant(&mut self, constant: &Value) -> &'static str {
        let texts =
            constant.as_array().and_then(|items| items.iter().map(as_line).collect::<Option<Vec<_>>>());

        if let Some(text) = as_line(constant) {
            text.clone_into(&mut self.value);
            TEXT
        } else if let Some(texts) = texts.filter(|texts| !texts.is_empty()) {
            self.values = texts.join("\n");
            TEXTS
        } else if let Some(number) = constant.as_number() {
            self.number = number.to_string();
            NUMBER
        } else {
            constant.as_bool().map_or(STORED, |flag| if flag { "true" } else { "false" })
        }
    }
}

/// A string that a text field returns unchanged.
fn as_line(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| !text.is_empty() && text.trim() == *text && !text.contains(char::is_control))
}

fn require<'t>(field: &'static str, text: &'t str) -> Result<&'t str, Errors> {
    if text.is_empty() { Err(Errors::one(field, "This field is required.")) } else { Ok(text) }
}

fn find_label(options: Options, value: &str) -> Option<&'static str> {
    options.iter().find(|(known, _)| *known == value).map(|(_, label)| *label)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unedited_constant_keeps_its_value_and_type() {
        let constants =
            json!(["10", 10, -0.5, true, false, ["a, b", "c"], [], [1], {"a": 1}, "", " a", "a\nb"]);
        for constant in constants.as_array().unwrap() {
            let entry = json!({"name": "plan", "value": constant, "list": false, "in": ["userinfo"]});
            let saved = MappingInput::of_entry(&entry).parse(Protocol::Oidc, Some(&entry)).ok();
            assert_eq!(saved, Some(entry));
        }
    }

    #[test]
    fn a_condition_is_selected_or_typed() {
        let input = MappingInput::of_form("if_group=&if_group.picked=ops&if_role=typed&if_role.picked=other");
        assert_eq!((input.if_group.as_str(), input.if_role.as_str()), ("ops", "typed"));
    }
}
