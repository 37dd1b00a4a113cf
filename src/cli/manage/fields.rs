//! Builds the body of a request from flags.

use clap::Args;
use serde_json::{Map, Value};

use crate::BadInput;
use crate::terminal::printable;

#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    /// Set any field of the API. The value is JSON or plain text, and dots lead into objects. Can be repeated.
    #[arg(long, value_name = "FIELD=VALUE")]
    set: Vec<String>,
}

/// Contains only the fields whose flags were given.
#[derive(Default)]
pub(super) struct Body(Map<String, Value>);

/// The fields of requests that hold a secret.
const SECRETS: [&str; 12] = [
    "api_key",
    "auth_token",
    "authorization",
    "client_secret",
    "current_password",
    "new_password",
    "password",
    "password_hash",
    "private_key",
    "refresh_token",
    "secret",
    "token",
];

impl SetArgs {
    pub(super) fn is_empty(&self) -> bool {
        self.set.is_empty()
    }

    /// Whether this field, or a part of it, gets another value than `null`.
    pub(super) fn fills(&self, field: &str) -> bool {
        let mut pairs = self.set.iter().filter_map(|pair| pair.split_once('='));
        pairs.any(|(path, value)| path.trim().split('.').next() == Some(field) && value != "null")
    }

    /// The objects of which only a part is set, such as `lockout` for `lockout.failures=5`.
    pub(super) fn objects(&self) -> impl Iterator<Item = &str> {
        self.set.iter().filter_map(|pair| Some(pair.split_once('=')?.0.split_once('.')?.0.trim()))
    }
}

impl From<Map<String, Value>> for Body {
    fn from(fields: Map<String, Value>) -> Self {
        Self(fields)
    }
}

impl Body {
    /// Begins with the current value of these fields, because the API replaces them as a whole.
    pub(super) fn keeping<'f>(current: &Value, fields: impl Iterator<Item = &'f str>) -> Self {
        fields.fold(Self::default(), |body, field| body.with(field, current.get(field).cloned()))
    }

    pub(super) fn with(mut self, field: &str, value: Option<impl Into<Value>>) -> Self {
        self.0.extend(value.map(|value| (field.to_owned(), value.into())));
        self
    }

    /// An empty text clears the field.
    pub(super) fn text(self, field: &str, text: Option<String>) -> Self {
        self.with(field, text.map(|text| if text.is_empty() { Value::Null } else { text.into() }))
    }

    /// One empty text clears the list.
    pub(super) fn list(self, field: &str, items: &[String]) -> Self {
        let given = items.iter().map(|item| item.trim()).filter(|item| !item.is_empty());
        self.with(field, (!items.is_empty()).then(|| given.collect::<Value>()))
    }

    /// Adds the fields of `--set`.
    pub(super) fn finish(mut self, args: &SetArgs) -> Result<Value, BadInput> {
        for pair in &args.set {
            let (path, text) =
                pair.split_once('=').ok_or_else(|| BadInput("--set takes FIELD=VALUE".to_owned()))?;
            let path = path.trim();
            if SECRETS.contains(&path) {
                return Err(BadInput(format!(
                    "other users can see arguments: pass {path} on standard input, see --help"
                )));
            }
            let value = match serde_json::from_str(text) {
                Ok(value) => value,
                Err(error) if text.starts_with(['[', '{']) && !starts_with_placeholder(text) => {
                    return Err(BadInput(format!("--set {}: invalid JSON: {error}", printable(path))));
                }
                Err(_) => Value::from(text),
            };
            insert(&mut self.0, path, value);
        }
        if self.0.is_empty() {
            return Err(BadInput("there is nothing to change: see --help for the flags".to_owned()));
        }
        Ok(self.0.into())
    }
}

/// As in `{app} login`, which is no attempt at JSON.
fn starts_with_placeholder(text: &str) -> bool {
    let name = text.strip_prefix('{').and_then(|rest| rest.split_once('}'));
    name.is_some_and(|(name, _)| name.bytes().all(|byte| byte.is_ascii_lowercase()))
}

/// The first field with a secret, at any depth. Users name their attributes themselves, so those are skipped.
pub(super) fn find_secret(value: &Value) -> Option<&str> {
    match value {
        Value::Array(items) => items.iter().find_map(find_secret),
        Value::Object(fields) => {
            fields.iter().filter(|(name, _)| *name != "attributes").find_map(|(name, value)| {
                if value.is_string() && SECRETS.contains(&name.as_str()) {
                    Some(name.as_str())
                } else {
                    find_secret(value)
                }
            })
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => None,
    }
}

fn insert(object: &mut Map<String, Value>, path: &str, value: Value) {
    let Some((field, rest)) = path.split_once('.') else {
        object.insert(path.to_owned(), value);
        return;
    };
    let mut inner = if let Some(Value::Object(inner)) = object.remove(field) { inner } else { Map::new() };
    insert(&mut inner, rest, value);
    object.insert(field.to_owned(), inner.into());
}
