//! The attributes of a user or a resource as rows of a form: a name, a type and a value.
//!
//! Saving a form unchanged keeps every attribute as it is. What a browser would alter, such as a carriage return, is shown as JSON.

use askama::Template;
use askama::filters::HtmlSafe;
use serde_json::{Map, Value};

use super::forms::{self, SPARE_ROWS, rule};
use super::members::quoted;
use crate::api::native::user_attributes;
use crate::domain::user::attributes::Attributes;
use crate::http::query;

#[derive(Clone, Default, Template)]
#[template(path = "attribute_rows.html", config = "pages/askama.toml")]
pub(super) struct AttributeRows {
    rows: Vec<Row>,
    error: Option<String>,
    owner: Owner,
}

/// Whose attributes they are, which decides the hint.
#[derive(Clone, Copy, Default)]
enum Owner {
    #[default]
    User,
    Resource,
    Organization,
}

impl HtmlSafe for AttributeRows {}

#[derive(Clone, Default)]
struct Row {
    name: String,
    kind: Kind,
    value: String,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Kind {
    #[default]
    Text,
    List,
    Number,
    Boolean,
    Json,
}

/// The prefix of the fields. A field with this very name holds all attributes as JSON, as in forms of earlier releases.
const FIELD: &str = "attributes";

impl AttributeRows {
    pub(super) fn stored(attributes: &Attributes) -> Self {
        Self::of_object(&serde_json::from_str(attributes.as_str()).unwrap_or_default())
    }

    /// The rows in a submitted form.
    pub(super) fn typed(form: &str) -> Self {
        let (texts, _) = query::split_off(form, FIELD);
        if let Some(json) = texts.first().filter(|json| !json.trim().is_empty()) {
            return match serde_json::from_str(json) {
                Ok(object) => Self::of_object(&object),
                Err(error) => {
                    Self { error: Some(format!("This is not a JSON object: {error}.")), ..Self::default() }
                }
            };
        }

        let rows = forms::rows(form, FIELD, ["name", "type", "value"]).into_iter();
        let rows = rows.map(|[name, kind, value]| Row { name, kind: Kind::named(&kind), value });
        Self { rows: rows.filter(|row| !row.is_blank()).collect(), ..Self::default() }
    }

    /// The same rows with the hint for a resource.
    pub(super) fn for_resource(self) -> Self {
        Self { owner: Owner::Resource, ..self }
    }

    pub(super) fn for_organization(self) -> Self {
        Self { owner: Owner::Organization, ..self }
    }

    /// The attributes. If a row is invalid, keeps the error and returns `None`.
    pub(super) fn resolve(&mut self) -> Option<Attributes> {
        if self.error.is_some() {
            return None;
        }
        self.parse().map_err(|error| self.error = Some(error)).ok()
    }

    /// Whether there is anything to see besides blank rows.
    pub(super) fn is_used(&self) -> bool {
        !self.rows.is_empty() || self.error.is_some()
    }

    fn of_object(object: &Map<String, Value>) -> Self {
        Self { rows: object.iter().map(|(name, value)| Row::new(name, value)).collect(), ..Self::default() }
    }

    fn parse(&self) -> Result<Attributes, String> {
        let mut object = Map::new();
        for row in &self.rows {
            let name = row.parse_name()?;
            let value = row.parse_value().map_err(|rule| format!("{}: {rule}", quoted(&name)))?;
            if object.insert(name.clone(), value).is_some() {
                return Err(format!(
                    "{} appears twice. For several values, use the type List.",
                    quoted(&name)
                ));
            }
        }
        user_attributes::parse(object).map_err(rule)
    }

    fn with_spare_rows(&self) -> Vec<Row> {
        self.rows.iter().cloned().chain(std::iter::repeat_n(Row::default(), SPARE_ROWS)).collect()
    }
}

impl Row {
    fn new(name: &str, value: &Value) -> Self {
        let (kind, value) = match value {
            Value::String(text) if is_plain(text) => (Kind::Text, text.clone()),
            Value::Array(items) if items.iter().all(|item| item.as_str().is_some_and(is_plain)) => {
                (Kind::List, items.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("\n"))
            }
            Value::Number(_) => (Kind::Number, value.to_string()),
            Value::Bool(_) => (Kind::Boolean, value.to_string()),
            Value::Null | Value::String(_) | Value::Array(_) | Value::Object(_) => {
                (Kind::Json, format!("{value:#}"))
            }
        };

        let needs_quotes = !is_plain(name) || name.starts_with('"');
        let name = if needs_quotes { Value::from(name).to_string() } else { name.to_owned() };
        Self { name, kind, value }
    }

    fn is_blank(&self) -> bool {
        self.name.trim().is_empty() && self.value.trim().is_empty()
    }

    fn has_kind(&self, kind: &str) -> bool {
        self.kind == Kind::named(kind)
    }

    fn parse_name(&self) -> Result<String, String> {
        match self.name.trim() {
            "" => Err(format!("Enter a name for the value {}.", quoted(self.value.trim()))),
            name if name.starts_with('"') => {
                serde_json::from_str(name).map_err(|_| format!("The quotes of {name} do not match."))
            }
            name => Ok(name.to_owned()),
        }
    }

    fn parse_value(&self) -> Result<Value, String> {
        let text = self.value.trim();
        let json = serde_json::from_str::<Value>(text);
        match self.kind {
            // Browsers send each line end as CRLF.
            Kind::Text => Ok(text.replace("\r\n", "\n").into()),
            Kind::List => Ok(text.lines().map(str::trim).filter(|line| !line.is_empty()).collect()),
            Kind::Number => json.ok().filter(Value::is_number).ok_or_else(|| "Enter a number.".to_owned()),
            Kind::Boolean => {
                json.ok().filter(Value::is_boolean).ok_or_else(|| "Enter true or false.".to_owned())
            }
            Kind::Json => json.map_err(|error| format!("This is not valid JSON: {error}.")),
        }
    }
}

impl Kind {
    const ALL: [(Self, &'static str); 5] = [
        (Self::Text, "Text"),
        (Self::List, "List"),
        (Self::Number, "Number"),
        (Self::Boolean, "Boolean"),
        (Self::Json, "JSON"),
    ];

    fn named(name: &str) -> Self {
        Self::ALL.into_iter().find(|(_, known)| *known == name).map_or_default(|(kind, _)| kind)
    }
}

/// Names and values, to read. A value that is not a string is shown as JSON.
pub(super) fn list_of(attributes: &Attributes) -> Vec<(String, String)> {
    let members: Map<String, Value> = serde_json::from_str(attributes.as_str()).unwrap_or_default();
    let shown = |value: Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    members.into_iter().map(|(name, value)| (name, shown(value))).collect()
}

/// Whether a text comes back from a form as it was shown.
fn is_plain(text: &str) -> bool {
    !text.is_empty() && text.trim() == text && !text.contains(char::is_control)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn submit(rows: &[Row]) -> Result<Value, String> {
        let label = |kind| Kind::ALL.into_iter().find(|(known, _)| *known == kind).unwrap().1;
        let pairs = rows.iter().enumerate().flat_map(|(n, row)| {
            let value = row.value.replace('\n', "\r\n");
            [("name", row.name.as_str()), ("type", label(row.kind)), ("value", value.as_str())]
                .map(|(column, text)| query::encode(&[(&format!("attributes.{n}.{column}"), text)]))
        });
        let attributes = AttributeRows::typed(&pairs.collect::<Vec<_>>().join("&")).parse()?;
        Ok(serde_json::from_str(attributes.as_str()).unwrap())
    }

    #[test]
    fn an_unchanged_form_keeps_every_value() {
        let object = json!({
            "text": "Sales", "digits": "42", "number": 4.5, "flag": true, "nothing": null, "empty": "",
            "list": ["a", "b c"], "none": [], "mixed": ["a", 1], "padded": [" a"], "lines": "a\r\nb\n",
            "nested": {"a": ["b"]}, "": 1, " a\n": 2, "\"quoted\"": 3,
        });
        let form = AttributeRows::of_object(object.as_object().unwrap());

        assert_eq!(submit(&form.with_spare_rows()), Ok(object));
    }

    #[test]
    fn an_error_names_its_row() {
        let row =
            |name: &str, kind, value: &str| Row { name: name.to_owned(), kind, value: value.to_owned() };
        for (rows, named) in [
            (vec![row("quota", Kind::Number, "true")], "quota"),
            (vec![row("flag", Kind::Boolean, "yes")], "flag"),
            (vec![row("tree", Kind::Json, "{")], "tree"),
            (vec![row("", Kind::Text, "Sales")], "Sales"),
            (vec![row("team", Kind::Text, "a"), row(" team", Kind::Text, "b")], "team"),
        ] {
            assert!(submit(&rows).unwrap_err().contains(&quoted(named)), "{named}");
        }
    }
}
