//! Searches and filters users by their attributes, and shows attributes as columns.
//!
//! Each of these reveals attributes, so use them only for a caller with `iam:users:read`.

use std::collections::{BTreeMap, BTreeSet};

use conclave_import::export::spreadsheet;
use serde_json::{Map, Value};

use crate::domain::search::Search;
use crate::domain::user::attributes::{self, Attributes};
use crate::domain::{AccountId, Read, Rejection, UserId};

/// The attributes of one user as texts. A list or an object has one text for each value in it.
pub struct AttributeTexts(Vec<(String, Vec<String>)>);

/// Matches users who have an attribute, or one value of it, ignoring case.
#[derive(Clone, Debug)]
pub struct AttributeFilter {
    name: Box<str>,
    value: Option<Box<str>>,
}

/// The attributes that a list or a CSV file has as further columns.
#[derive(Clone, Debug, Default)]
pub struct AttributeColumns(Vec<String>);

/// The names and values in use, for a menu.
pub struct AttributeCatalog {
    pub values: BTreeMap<String, BTreeSet<String>>,
    /// Whether all users were read.
    pub is_complete: bool,
}

/// Enough for about 1,000 users with a few attributes each.
const SAMPLED_BYTES: usize = 128 * 1024;

impl AttributeTexts {
    pub fn read(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Self, Rejection> {
        Ok(Self::parse(&attributes::of(rows, account, user)?))
    }

    /// Each value that has a word of the search, such as `department: Sales`.
    pub fn explain(&self, search: &Search) -> Vec<String> {
        let all = self.0.iter().flat_map(|(name, texts)| texts.iter().map(move |text| (name, text)));
        all.filter(|(_, text)| search.matches_partly(text))
            .map(|(name, text)| format!("{name}: {text}"))
            .collect()
    }

    /// All values without their names, which most users share.
    pub(super) fn into_search_text(self) -> String {
        self.0.into_iter().flat_map(|(_, texts)| texts).collect::<Vec<_>>().join(" ")
    }

    /// Attributes that are nested too deeply to parse count as none: one user must not break a list.
    fn parse(attributes: &Attributes) -> Self {
        let object: Map<String, Value> = serde_json::from_str(attributes.as_str()).unwrap_or_default();
        Self(object.into_iter().map(|(name, value)| (name, flatten(value))).collect())
    }

    fn values_of(&self, name: &str) -> Vec<String> {
        let name = name.to_lowercase();
        let named = self.0.iter().filter(|(other, _)| other.to_lowercase() == name);
        named.flat_map(|(_, texts)| texts.iter().cloned()).collect()
    }
}

impl AttributeFilter {
    pub fn new(name: &str, value: Option<&str>) -> Self {
        Self { name: name.into(), value: value.map(|value| value.trim().to_lowercase().into()) }
    }

    /// Reads `NAME=VALUE` or `NAME`.
    pub fn parse(text: &str) -> Self {
        match text.split_once('=') {
            Some((name, value)) => Self::new(name, Some(value)),
            None => Self::new(text, None),
        }
    }

    pub(super) fn matches(&self, texts: &AttributeTexts) -> bool {
        let wanted = self.value.as_deref();
        texts
            .values_of(&self.name)
            .iter()
            .any(|text| wanted.is_none_or(|value| text.trim().to_lowercase() == value))
    }
}

impl AttributeColumns {
    pub const MAX: usize = 20;

    /// Reads names between commas.
    pub fn parse(text: Option<&str>) -> Result<Self, Rejection> {
        let names = text.unwrap_or_default().split(',').map(str::trim).filter(|name| !name.is_empty());
        let names: Vec<String> = names.map(str::to_owned).collect();
        if names.len() > Self::MAX {
            return Err(Rejection::invalid("attribute_columns", "must have at most 20 names"));
        }
        Ok(Self(names))
    }

    pub fn names(&self) -> &[String] {
        &self.0
    }

    /// The titles in a CSV file. The prefix keeps them apart from the other columns.
    pub fn titles(&self) -> Vec<String> {
        self.0.iter().map(|name| format!("attributes.{name}")).collect()
    }

    pub fn read_cells(
        &self,
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
    ) -> Result<Vec<String>, Rejection> {
        if self.0.is_empty() {
            return Ok(Vec::new());
        }

        let texts = AttributeTexts::read(rows, account, user)?;
        let cells = self.0.iter().map(|name| match texts.values_of(name).as_slice() {
            [only] => only.clone(),
            several => spreadsheet::list(several),
        });
        Ok(cells.collect())
    }
}

impl AttributeCatalog {
    pub fn read(rows: &dyn Read, account: AccountId) -> Result<Self, Rejection> {
        let (sample, is_complete) = attributes::sample(rows, account, SAMPLED_BYTES)?;

        let mut values: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (name, texts) in sample.iter().flat_map(|one| AttributeTexts::parse(one).0) {
            values.entry(name).or_default().extend(texts);
        }
        Ok(Self { values, is_complete })
    }
}

fn flatten(value: Value) -> Vec<String> {
    match value {
        Value::Null => Vec::new(),
        Value::Bool(flag) => vec![flag.to_string()],
        Value::Number(number) => vec![number.to_string()],
        Value::String(text) => vec![text],
        Value::Array(items) => items.into_iter().flat_map(flatten).collect(),
        Value::Object(members) => members.into_iter().flat_map(|(_, inner)| flatten(inner)).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_matches_whole_values_in_any_case() {
        let json = r#"{"Department":"Sales","dn":"ou=x","floor":4,"gone":null,"sites":["Oslo","Évora"]}"#;
        let texts = AttributeTexts::parse(&Attributes::new(json.to_owned()).unwrap());

        for filter in ["department=SALES", "department", "sites=évora", "floor=4", "dn=ou=x"] {
            assert!(AttributeFilter::parse(filter).matches(&texts), "{filter}");
        }
        for filter in ["department=Sale", "department=", "sites=Sales", "gone", "=Sales"] {
            assert!(!AttributeFilter::parse(filter).matches(&texts), "{filter}");
        }
        assert_eq!(texts.explain(&Search::new("ann evo")), ["sites: Évora"]);
    }
}
