//! The tests of a condition as rows of a form.

use serde_json::Value;

use crate::app::checks::word_comparison;
use crate::domain::Rejection;
use crate::domain::condition::{Comparison, MAX_ALTERNATIVES, TestFields};
use crate::forms;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct TestRow {
    pub(super) path: String,
    /// An operator, or `role`, `group` or `deleted`.
    op: String,
    /// How to read `value`: one of [`KINDS`].
    kind: String,
    pub(super) value: String,
    pub(super) error: Option<String>,
}

/// The type is chosen and never guessed: a mistyped path would be a text that differs from everything.
const KINDS: [(&str, &str); 4] = [
    ("text", "the text"),
    ("number", "the number"),
    ("other", "the value of"),
    ("json", "true, false or JSON"),
];

impl TestRow {
    /// The alternatives of a submitted form, without blank and removed rows.
    pub(super) fn read_all(form: &str) -> Vec<Vec<Self>> {
        let read_alternative = |number| {
            let cells = forms::rows(form, &format!("any-{number}"), ["path", "op", "kind", "value"]);
            let rows =
                cells.into_iter().map(|[path, op, kind, value]| Self { path, op, kind, value, error: None });
            rows.filter(|row| !row.is_blank()).collect::<Vec<_>>()
        };
        (0..MAX_ALTERNATIVES).map(read_alternative).filter(|rows| !rows.is_empty()).collect()
    }

    pub(super) fn of(test: &TestFields) -> Self {
        let named = [("role", &test.role), ("group", &test.group), ("deleted", &test.deleted)];
        if let Some((op, name)) = named.into_iter().find_map(|(op, name)| Some((op, name.clone()?))) {
            return Self { op: op.to_owned(), value: name, ..Self::default() };
        }

        let with = |kind: &str, value: String| Self {
            path: test.path.clone().unwrap_or_default(),
            op: test.op.clone().unwrap_or_default(),
            kind: kind.to_owned(),
            value,
            error: None,
        };
        let Some(json) = &test.value else { return with("other", test.other.clone().unwrap_or_default()) };

        // JSON remains for what a plain field would change, such as an item with a comma.
        let plain = write_plainly(&serde_json::from_str(json).unwrap_or_default());
        let is_exact =
            |row: &Self| !row.value.contains(char::is_control) && row.to_fields().as_ref() == Ok(test);
        let kind = if json.trim_start_matches('[').starts_with('"') { "text" } else { "number" };
        Some(with(kind, plain)).filter(is_exact).unwrap_or_else(|| with("json", json.clone()))
    }

    pub(super) fn to_fields(&self) -> Result<TestFields, Rejection> {
        let given = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        let value = given(&self.value);
        let blank = TestFields { path: given(&self.path), ..TestFields::default() };
        let op = Some(self.op.clone());

        Ok(match (self.op.as_str(), self.kind.as_str()) {
            ("role" | "group", _) if blank.path.is_some() => {
                return Err(Rejection::invalid(
                    "path",
                    "leave the first field empty to test for a role or a group",
                ));
            }
            ("role", _) => TestFields { role: value, ..blank },
            ("group", _) => TestFields { group: value, ..blank },
            ("deleted", _) => TestFields { deleted: value, ..blank },
            ("absent", _) => TestFields { op, ..blank },
            ("in_network", _) => {
                TestFields { op, value: value.map(|name| Value::from(name).to_string()), ..blank }
            }
            _ if value.is_none() => return Err(Rejection::invalid("value", "enter what to compare with")),
            (_, "other") => TestFields { op, other: value, ..blank },
            _ => TestFields { op, value: Some(self.parse_constant()?.to_string()), ..blank },
        })
    }

    pub(super) fn is_blank(&self) -> bool {
        self.path.trim().is_empty() && self.value.trim().is_empty()
    }

    /// The value, the label, and whether it is selected.
    pub(super) fn operators(&self) -> Vec<(&'static str, &'static str, bool)> {
        let mut all = Vec::from(Comparison::ALL.map(|one| (one.name(), word_comparison(one, false))));
        all.extend([
            ("in_network", "is in the network"),
            ("absent", "has no value"),
            ("role", "subject has the role"),
            ("group", "subject is in the group"),
        ]);
        all.extend((self.op == "deleted").then_some(("deleted", "was deleted")));
        all.into_iter().map(|(op, label)| (op, label, op == self.op)).collect()
    }

    pub(super) fn kinds(&self) -> [(&'static str, &'static str, bool); 4] {
        KINDS.map(|(kind, label)| (kind, label, kind == self.kind))
    }

    fn parse_constant(&self) -> Result<Value, Rejection> {
        let invalid = |rule| move |_| Rejection::invalid("value", rule);
        let parse_item = |text: &str| match self.kind.as_str() {
            "number" => {
                text.trim().parse().map(Value::Number).map_err(invalid("enter a number such as 500 or 12.5"))
            }
            _ => Ok(Value::from(text.trim())),
        };

        if self.kind == "json" {
            return serde_json::from_str(&self.value)
                .map_err(invalid("enter JSON such as true, \"a\" or [1, 2]"));
        }
        if matches!(self.op.as_str(), "in" | "not_in") {
            return self.value.split(',').filter(|item| !item.trim().is_empty()).map(parse_item).collect();
        }
        // No text that looks like a number can be ordered, so this is no guess.
        let is_ordering = matches!(self.op.as_str(), "lt" | "le" | "gt" | "ge");
        let number = self.value.trim().parse().ok().filter(|_| is_ordering);
        number.map_or_else(|| parse_item(&self.value), |number| Ok(Value::Number(number)))
    }
}

fn write_plainly(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => Vec::from_iter(items.iter().map(write_plainly)).join(", "),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::Object(_) => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saving_the_form_changes_no_constant() {
        for (op, json, kind) in [
            ("eq", r#""archived""#, "text"),
            ("eq", r#""5""#, "text"),
            ("le", "500", "number"),
            ("in", r#"["a","b c"]"#, "text"),
            ("not_in", "[1,2.5]", "number"),
            ("eq", "true", "json"),
            ("eq", r#""""#, "json"),
            ("eq", r#"" a""#, "json"),
            ("eq", r#""a\nb""#, "json"),
            ("in", r#"["a,b"]"#, "json"),
        ] {
            let some = |text: &str| Some(text.to_owned());
            let test = TestFields {
                path: some("context.x"),
                op: some(op),
                value: some(json),
                ..TestFields::default()
            };
            let row = TestRow::of(&test);
            assert_eq!((row.kind.as_str(), row.to_fields()), (kind, Ok(test)), "{json}");
        }
    }
}
