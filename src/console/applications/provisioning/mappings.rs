//! The attribute mappings of a provisioned application as rows of a form: a SCIM attribute, a source, and its key or text.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_scim::outbound::attribute_name;
use serde_json::Value;

use crate::domain::Label;
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::AttributeMapping;
use crate::forms::{self, SPARE_ROWS, rule};
use crate::members::quoted;

#[derive(Template)]
#[template(path = "provisioning_mappings.html", config = "pages/askama.toml")]
pub(super) struct MappingRows {
    rows: Vec<Row>,
    pub(super) error: Option<String>,
}

impl HtmlSafe for MappingRows {}

#[derive(Clone, Default, PartialEq, Eq)]
struct Row {
    name: String,
    /// One of [`SOURCES`].
    from: String,
    /// The key of a user attribute, or a constant.
    value: String,
}

const ATTRIBUTE: &str = "attribute";
const CONSTANT: &str = "constant";

/// The value in the form, the label, and the source unless it needs a key or a text.
const SOURCES: [(&str, &str, Option<Source>); 10] = [
    (ATTRIBUTE, "User attribute", None),
    ("login", "Username", Some(Source::Login)),
    ("email", "Email address", Some(Source::Email)),
    ("name", "Full name", Some(Source::Name)),
    ("given_name", "First name", Some(Source::GivenName)),
    ("family_name", "Last name", Some(Source::FamilyName)),
    ("id", "User ID", Some(Source::Id)),
    ("groups", "Groups", Some(Source::Groups)),
    ("roles", "Roles", Some(Source::Roles)),
    (CONSTANT, "Constant", None),
];

/// What the field for a name suggests.
const USUAL_NAMES: [&str; 15] = [
    "userName",
    "displayName",
    "name.givenName",
    "name.familyName",
    "emails",
    "phoneNumbers",
    "title",
    "organization",
    "department",
    "division",
    "costCenter",
    "employeeNumber",
    "manager",
    "userType",
    "roles",
];

impl MappingRows {
    pub(super) fn stored(mappings: &[AttributeMapping]) -> Self {
        Self { rows: mappings.iter().map(Row::new).collect(), error: None }
    }

    /// The rows in a submitted form.
    pub(super) fn typed(form: &str) -> Self {
        let cells = forms::rows(form, "attributes", ["name", "from", "value"]).into_iter();
        let rows = cells.map(|[name, from, value]| Row { name, from, value });
        Self { rows: rows.filter(|row| !row.is_blank()).collect(), error: None }
    }

    /// The name of each attribute, and its source in words.
    pub(super) fn describe(mappings: &[AttributeMapping]) -> Vec<(String, String)> {
        let describe = |row: Row| {
            let label = row.source().map_or_default(|(label, _)| label);
            let source = if row.value.is_empty() {
                label.to_owned()
            } else {
                format!("{label} {}", quoted(&row.value))
            };
            (row.name, source)
        };
        mappings.iter().map(Row::new).map(describe).collect()
    }

    /// The mappings. If a row is invalid, keeps the error and returns `None`.
    pub(super) fn resolve(&mut self, stored: &[AttributeMapping]) -> Option<Vec<AttributeMapping>> {
        let parse = |row: &Row| {
            // The API can store constants that are no text.
            let unchanged = stored.iter().find(|mapping| Row::new(mapping) == *row).cloned();
            unchanged.map_or_else(|| row.parse(), Ok)
        };
        let parsed: Result<Vec<_>, String> = self.rows.iter().map(parse).collect();
        parsed.map_err(|error| self.error = Some(error)).ok()
    }

    fn with_spare_rows(&self) -> Vec<Row> {
        self.rows.iter().cloned().chain(std::iter::repeat_n(Row::default(), SPARE_ROWS)).collect()
    }
}

impl Row {
    fn new(mapping: &AttributeMapping) -> Self {
        let (from, value) = if let Source::Attribute(key) = &mapping.source {
            (ATTRIBUTE, key.to_string())
        } else if let Source::Value(json) = &mapping.source {
            (CONSTANT, serde_json::from_str(json).unwrap_or_else(|_| json.clone()))
        } else {
            let found = SOURCES.into_iter().find(|(.., source)| source.as_ref() == Some(&mapping.source));
            (found.map_or_default(|(from, ..)| from), String::new())
        };
        Self { name: mapping.name.to_string(), from: from.to_owned(), value }
    }

    fn is_blank(&self) -> bool {
        self.name.is_empty() && self.value.is_empty()
    }

    fn is_from(&self, source: &str) -> bool {
        self.from == source
    }

    /// The value and the label of each source, and whether it is selected.
    fn options(&self) -> Vec<(&'static str, &'static str, bool)> {
        SOURCES.into_iter().map(|(from, label, _)| (from, label, self.is_from(from))).collect()
    }

    /// Its entry in [`SOURCES`].
    fn source(&self) -> Option<(&'static str, Option<Source>)> {
        SOURCES.into_iter().find(|(from, ..)| self.is_from(from)).map(|(_, label, source)| (label, source))
    }

    fn parse(&self) -> Result<AttributeMapping, String> {
        if self.name.is_empty() {
            return Err(format!("Enter a SCIM attribute for {}.", quoted(&self.value)));
        }

        let parse = || -> Result<AttributeMapping, String> {
            let name = attribute_name(&self.name).map_err(|error| error.to_string())?;
            Ok(AttributeMapping { name: Label::parse(&name).map_err(rule)?, source: self.parse_source()? })
        };
        parse().map_err(|error| format!("{}: {error}", quoted(&self.name)))
    }

    fn parse_source(&self) -> Result<Source, String> {
        let (label, source) = self.source().ok_or("Select a source.")?;
        match (source, self.value.as_str()) {
            (Some(source), "") => Ok(source),
            (Some(_), _) => Err(format!("The source {label} needs no key or text. Clear that field.")),
            (None, "") if self.is_from(ATTRIBUTE) => Err("Enter the key of the user attribute.".to_owned()),
            (None, "") => Err("Enter the text of the constant.".to_owned()),
            (None, key) if self.is_from(ATTRIBUTE) => Label::parse(key).map(Source::Attribute).map_err(rule),
            (None, text) => Ok(Source::Value(Value::from(text).to_string())),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unchanged_row_keeps_its_source() {
        let constants = ["42", "\"42\"", "true"].map(|json| Source::Value(json.to_owned()));
        let others = [Source::Login, Source::Attribute(Label::parse("job").unwrap())];

        for source in constants.into_iter().chain(others) {
            let stored = vec![AttributeMapping { name: Label::parse("title").unwrap(), source }];
            assert_eq!(MappingRows::stored(&stored).resolve(&stored).as_ref(), Some(&stored));
        }
    }

    #[test]
    fn every_suggestion_can_be_mapped() {
        for name in USUAL_NAMES {
            assert_eq!(attribute_name(name).as_deref(), Ok(name));
        }
    }
}
