//! The values of a form as text, and their translation from and to the JSON of the API.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use warp::http::StatusCode;

use super::{Field, Input, ON, duration};
use crate::app::Failure;
use crate::domain::Rejection;
use crate::http::problem::Problem;
use crate::http::query::all_pairs;
use crate::members::quoted;
use crate::settings::rule_of;

/// The text of each field of a form.
#[derive(Clone, Debug, Default)]
pub(crate) struct Values(BTreeMap<&'static str, String>);

/// A form that was not saved.
#[derive(Debug)]
pub(crate) struct Rejected {
    pub(super) typed: Values,
    /// By field; the empty name is for the whole form. Without any, someone else has changed these fields.
    pub(super) errors: BTreeMap<&'static str, String>,
}

impl Values {
    /// The submitted values. Browsers send nothing for a switch that is off, so a missing field is empty.
    pub(crate) fn typed(fields: &[Field], form: &str) -> Self {
        let pairs = all_pairs(form);
        let text = |field: &Field| {
            let given = pairs.iter().filter(|(name, _)| name == field.name).map(|(_, text)| text.as_str());
            let text = given.collect::<Vec<_>>().join("\n");
            let Input::Switch(on, off) = field.input else { return text };
            (if text == on { on } else { off }).to_owned()
        };
        fields.iter().map(|field| (field.name, text(field))).collect()
    }

    /// The values in a response of the API, whose members have the names of the fields.
    pub(crate) fn of_json(fields: &[Field], object: &Value) -> Self {
        let text = |field: &Field| match object.get(field.name).unwrap_or(&Value::Null) {
            Value::Null | Value::Bool(false) => String::new(),
            Value::Bool(true) => ON.to_owned(),
            Value::String(text) => text.clone(),
            Value::Number(number) => {
                let seconds = number.as_u64().filter(|_| matches!(field.input, Input::Duration(_)));
                seconds.map_or_else(|| number.to_string(), duration::format)
            }
            Value::Array(items) => items.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("\n"),
            object @ Value::Object(_) => format!("{object:#}"),
        };
        fields.iter().map(|field| (field.name, text(field))).collect()
    }

    pub(crate) fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    pub(crate) fn set(&mut self, name: &'static str, text: impl Into<String>) {
        self.0.insert(name, text.into());
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Whether a field means something else here than in `other`. Separators and the order of checkboxes do not count.
    pub(super) fn differs(&self, other: &Self, field: &Field) -> bool {
        let [own, other] = [self, other].map(|values| values.text(field.name).trim());
        if matches!(field.input, Input::Checks(_) | Input::Roles | Input::Groups) {
            return words(own).collect::<BTreeSet<_>>() != words(other).collect::<BTreeSet<_>>();
        }
        to_json(field, own) != to_json(field, other)
    }

    /// Whether saving these values would overwrite a change that the form did not show. `shown` is `None` if the revision of the
    /// form is no longer kept. Changes of other fields do not matter.
    pub(crate) fn overwrites(&self, fields: &[Field], stored: &Self, shown: Option<&Self>) -> bool {
        let differ = |values: &Self| fields.iter().any(|field| values.differs(stored, field));
        differ(self) && shown.is_none_or(differ)
    }

    /// Gives the fields that differ from `stored` to `parse`, the API's parser of a patch. Each field is also parsed alone, so that
    /// all errors are shown at once, at their fields.
    pub(crate) fn parse_changes<T>(
        &self,
        fields: &[Field],
        stored: &Self,
        parse: impl Fn(Map<String, Value>) -> Result<T, Problem>,
    ) -> Result<T, Rejected> {
        let (mut patch, mut errors) = (Map::new(), BTreeMap::new());
        for field in fields {
            let text = self.text(field.name).trim();
            if field.is_required && text.is_empty() {
                errors.insert(field.name, "This field is required.".to_owned());
            } else if self.differs(stored, field) {
                match to_json(field, text).and_then(|value| check(field, value, &parse)) {
                    Ok(value) => patch.extend([(field.name.to_owned(), value)]),
                    Err(error) => errors.extend([(field.name, error)]),
                }
            }
        }
        if !errors.is_empty() {
            return Err(Rejected { typed: self.clone(), errors });
        }
        parse(patch).map_err(|problem| self.invalid("", field_error(&problem)))
    }

    /// The form with one error.
    pub(crate) fn invalid(&self, field: &'static str, error: impl Into<String>) -> Rejected {
        Rejected { typed: self.clone(), errors: BTreeMap::from([(field, error.into())]) }
    }

    /// The form with a problem, at the one of `fields` that it is about: `access.groups` is the control `groups`.
    pub(crate) fn invalid_in(&self, fields: &[Field], problem: &Problem) -> Rejected {
        let name = problem.extra().get("field").and_then(|field| field.as_str()?.rsplit('.').next());
        let field = fields.iter().find(|field| Some(field.name) == name);
        self.invalid(field.map_or("", |field| field.name), field_error(problem))
    }

    /// Like [`Self::failed`], for fields that are nested in the API.
    pub(crate) fn failed_in(&self, fields: &[Field], failure: &Failure) -> Option<Rejected> {
        let Failure::Rejected(rejection @ Rejection::Invalid { .. }) = failure else {
            return self.failed(failure);
        };
        Some(self.invalid_in(fields, &rejection.clone().into()))
    }

    /// The form after someone else has changed its fields.
    pub(crate) fn stale(&self) -> Rejected {
        Rejected { typed: self.clone(), errors: BTreeMap::new() }
    }

    /// The form with the rule that rejected its command; `None` for failures that correcting it cannot solve.
    pub(crate) fn failed(&self, failure: &Failure) -> Option<Rejected> {
        let Failure::Rejected(rejection @ Rejection::Invalid { field, .. }) = failure else {
            return Some(self.invalid("", rule_of(failure)?));
        };
        let at = self.0.get_key_value(field.as_str()).map_or("", |(name, _)| *name);
        Some(self.invalid(at, field_error(&rejection.clone().into())))
    }
}

impl FromIterator<(&'static str, String)> for Values {
    fn from_iter<I: IntoIterator<Item = (&'static str, String)>>(texts: I) -> Self {
        Self(texts.into_iter().collect())
    }
}

impl Rejected {
    pub(super) fn is_stale(&self) -> bool {
        self.errors.is_empty()
    }

    /// Whether the form has this field, for a page with several forms.
    pub(crate) fn has(&self, field: &Field) -> bool {
        self.typed.has(field.name)
    }

    pub(crate) fn has_error_at(&self, name: &str) -> bool {
        self.errors.contains_key(name)
    }

    /// The status of a page that may show a rejected form.
    pub(crate) fn status(rejected: Option<&Self>) -> StatusCode {
        match rejected.map(Self::is_stale) {
            None => StatusCode::OK,
            Some(true) => StatusCode::PRECONDITION_FAILED,
            Some(false) => StatusCode::UNPROCESSABLE_ENTITY,
        }
    }
}

/// The entries of a list, separated by whitespace or commas. A comma inside a URI belongs to it.
pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    let parts = text.split_whitespace().map(|word| word.trim_end_matches(','));
    parts
        .flat_map(|word| word.split(move |c| c == ',' && !word.contains('/')))
        .filter(|word| !word.is_empty())
}

/// The entries of a list that has one per line, because they may contain spaces and commas.
pub(crate) fn entries(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty())
}

/// The message of a problem as a sentence, without the API's name of the field.
pub(crate) fn field_error(problem: &Problem) -> String {
    let field = problem.extra().get("field").and_then(Value::as_str).unwrap_or_default();
    let rule = problem.detail().strip_prefix(&format!("{field}: ")).unwrap_or(problem.detail());
    if rule.starts_with("http") {
        return rule.to_owned();
    }
    let mut letters = rule.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect()
}

/// The value for the API. An empty field is `null`, which restores its default.
fn to_json(field: &Field, text: &str) -> Result<Value, String> {
    Ok(match field.input {
        Input::Switch(ON, _) => json!(text == ON),
        Input::Lines(_) | Input::Checks(_) | Input::Roles => words(text).collect(),
        Input::Groups => entries(text).collect(),
        _ if text.is_empty() => Value::Null,
        Input::Json(_) => {
            serde_json::from_str(text).map_err(|error| format!("This is not valid JSON: {error}."))?
        }
        // Browsers send each line end as CRLF.
        Input::Block(_) | Input::Certificates | Input::Certificate | Input::File(..) => {
            json!(text.replace("\r\n", "\n"))
        }
        Input::Duration(_) => {
            json!(duration::parse(text).ok_or("Enter a duration such as 15 minutes or 7 days.")?)
        }
        Input::Number(..) => text.parse::<u64>().map_or_else(|_| json!(text), Value::from),
        Input::Text(_)
        | Input::Code(_)
        | Input::Secret(_)
        | Input::Switch(..)
        | Input::Choice(_)
        | Input::Language => {
            json!(text)
        }
    })
}

/// Parses one field. The error of a list names the entry.
fn check<T>(
    field: &Field,
    value: Value,
    parse: impl Fn(Map<String, Value>) -> Result<T, Problem>,
) -> Result<Value, String> {
    let error_of = |value: Value| parse(Map::from_iter([(field.name.to_owned(), value)])).err();
    let Some(error) = error_of(value.clone()).map(|problem| field_error(&problem)) else { return Ok(value) };
    let mut entries = value.as_array().into_iter().flatten().filter_map(Value::as_str);
    let named = entries.find_map(|entry| Some((entry, field_error(&error_of(json!([entry]))?))));
    Err(named.map_or(error, |(entry, error)| {
        let is_named = error.contains(&format!("`{entry}`"))
            || error.contains(&format!(" {entry} ")) && entry.contains('/');
        if is_named { error } else { format!("{}: {error}", quoted(entry)) }
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIELDS: [Field; 4] = [
        Field::new("uris", "", Input::Lines(""), ""),
        Field::new("lifetime", "", Input::Duration(""), ""),
        Field::new("pkce", "", Input::Switch("required", "optional"), ""),
        Field::new("page", "", Input::Code(""), ""),
    ];

    fn stored() -> Values {
        let object =
            json!({"uris": ["a:/1", "a:/2,3"], "lifetime": 90, "pkce": "required", "page": "https://a"});
        Values::of_json(&FIELDS, &object)
    }

    #[test]
    fn only_what_was_changed_is_sent() {
        let patch =
            |form| Values::typed(&FIELDS, form).parse_changes(&FIELDS, &stored(), Ok).ok().map(Value::Object);
        assert_eq!(
            patch("uris=a:/1,%0D%0Aa:/2,3&lifetime=90s&pkce=required&page=https://a&x=1"),
            Some(json!({}))
        );
        assert_eq!(
            patch("lifetime=1h"),
            Some(json!({"uris": [], "lifetime": 3_600, "pkce": "optional", "page": null}))
        );
    }

    #[test]
    fn each_error_is_at_its_field_and_names_the_entry() {
        let parse = |patch: Map<String, Value>| -> Result<(), Problem> {
            let is_bad = Value::Object(patch).to_string().contains("bad");
            if is_bad { Err(Rejection::invalid("text", "this is no URI").into()) } else { Ok(()) }
        };
        let typed = Values::typed(&FIELDS, "uris=a:/1+bad&lifetime=soon&page=bad");
        let errors = typed.parse_changes(&FIELDS, &stored(), parse).unwrap_err().errors;
        assert_eq!(errors["uris"], format!("{}: This is no URI.", quoted("bad")));
        assert_eq!((errors["page"].as_str(), errors.len()), ("This is no URI.", 3));
    }
}
