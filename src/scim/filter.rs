//! Filters (RFC 7644, section 3.4.2.2): what they match, and which index finds their matches.

mod parse;
#[cfg(test)]
mod tests;

use std::cmp::Ordering;
use std::time::SystemTime;

use serde_json::Value;

use crate::path::Path;
use crate::schema::{Attribute, ResourceType};
use crate::{Error, Object, Spellings, value};

/// A filter whose attributes are resolved for one type of resource.
#[derive(Clone, Debug, PartialEq)]
pub struct Filter(Expression);

/// The attributes by which a server can find resources without reading all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Index {
    Id,
    UserName,
    ExternalId,
    Email,
    GroupName,
    Member,
}

/// `emails.value eq "x"` is stored as `emails[value eq "x"]`, so only `Any` descends into an attribute.
#[derive(Clone, Debug, PartialEq)]
enum Expression {
    Present(&'static Attribute),
    Compare(&'static Attribute, Operator, Operand),
    /// Some value of a complex attribute matches.
    Any(&'static Attribute, Box<Self>),
    Not(Box<Self>),
    And(Vec<Self>),
    Or(Vec<Self>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operator {
    Equal,
    Contains,
    StartsWith,
    EndsWith,
    Greater,
    GreaterOrEqual,
    Less,
    LessOrEqual,
}

#[derive(Clone, Debug, PartialEq)]
enum Operand {
    /// `compared` is in lower case unless the attribute is case-exact.
    Text {
        sent: String,
        compared: String,
        /// The other spellings of an address, which are equal too.
        spellings: Vec<String>,
    },
    Boolean(bool),
    Time(SystemTime),
}

impl Filter {
    /// Attributes that only the other type of resource has count as unassigned, as a search of both types requires.
    pub fn parse(of: ResourceType, text: &str) -> Result<Self, Error> {
        parse::filter(of, text).map(Self)
    }

    /// The filter in the brackets of a PATCH path, which matches single values of `attribute`.
    pub(crate) fn parse_within(attribute: &'static Attribute, text: &str) -> Result<Self, Error> {
        parse::within(attribute, text).map(Self)
    }

    /// The same filter, in which `eq` and `ne` compare an address in all its spellings.
    #[must_use]
    pub fn with_spellings(mut self, list_spellings: Spellings) -> Self {
        self.0.add_spellings(list_spellings);
        self
    }

    /// Whether a resource in canonical form matches.
    pub fn matches(&self, resource: &Object) -> bool {
        self.0.matches(resource)
    }

    /// Lookups that together find every match, and perhaps more. `None` if all resources must be read.
    pub fn lookups(&self, of: ResourceType) -> Option<Vec<(Index, &str)>> {
        self.0.lookups(of, None)
    }

    /// The `value`s that the filter looks for in a multi-valued attribute, if its other items cannot change the result.
    /// `None` if the filter needs all items.
    pub fn values_sought(&self, attribute: &str) -> Option<Vec<&str>> {
        let mut values = Vec::new();
        self.0.values_sought(attribute, &mut values).map(|()| values)
    }

    /// The values of a filter that is only `value eq "a" or value eq "b"`.
    pub(crate) fn listed_values(&self) -> Option<Vec<&str>> {
        self.0.listed_values()
    }

    /// The value that a filter such as `type eq "work" and primary eq true` describes.
    pub(crate) fn described(&self) -> Option<Object> {
        let terms = if let Expression::And(terms) = &self.0 { terms } else { std::slice::from_ref(&self.0) };
        let member = |term: &Expression| match term {
            Expression::Compare(sub, Operator::Equal, Operand::Boolean(is)) => {
                Some((sub.name.to_owned(), (*is).into()))
            }
            Expression::Compare(sub, Operator::Equal, Operand::Text { sent, .. }) if !sent.is_empty() => {
                Some((sub.name.to_owned(), sent.as_str().into()))
            }
            Expression::Compare(..)
            | Expression::Present(_)
            | Expression::Any(..)
            | Expression::Not(_)
            | Expression::And(_)
            | Expression::Or(_) => None,
        };
        terms.iter().map(member).collect()
    }
}

impl Expression {
    fn add_spellings(&mut self, list_spellings: Spellings) {
        match self {
            Self::Compare(attribute, Operator::Equal, Operand::Text { sent, spellings, .. })
                if attribute.is_address =>
            {
                *spellings = list_spellings(sent);
            }
            Self::Compare(..) | Self::Present(_) => {}
            Self::Any(_, inner) | Self::Not(inner) => inner.add_spellings(list_spellings),
            Self::And(terms) | Self::Or(terms) => {
                for term in terms {
                    term.add_spellings(list_spellings);
                }
            }
        }
    }

    fn matches(&self, object: &Object) -> bool {
        match self {
            Self::Present(attribute) => object.contains_key(attribute.name),
            Self::Compare(attribute, operator, operand) => {
                object.get(attribute.name).is_some_and(|value| compare(attribute, value, *operator, operand))
            }
            Self::Any(attribute, inner) => {
                let values = object.get(attribute.name).map_or_default(value::items);
                values.iter().filter_map(Value::as_object).any(|value| inner.matches(value))
            }
            Self::Not(inner) => !inner.matches(object),
            Self::And(terms) => terms.iter().all(|term| term.matches(object)),
            Self::Or(terms) => terms.iter().any(|term| term.matches(object)),
        }
    }

    fn lookups(&self, of: ResourceType, parent: Option<&str>) -> Option<Vec<(Index, &str)>> {
        match self {
            Self::Compare(attribute, Operator::Equal, Operand::Text { sent, .. }) => {
                let index = match (parent, attribute.name) {
                    (None, "id") => Index::Id,
                    (None, "userName") => Index::UserName,
                    (None, "externalId") => Index::ExternalId,
                    (None, "displayName") if of == ResourceType::Group => Index::GroupName,
                    (Some("emails"), "value") => Index::Email,
                    (Some("members"), "value") => Index::Member,
                    _ => return None,
                };
                Some(vec![(index, sent)])
            }
            Self::Any(attribute, inner) => inner.lookups(of, Some(attribute.name)),
            // `Index` is ordered by how much a lookup narrows the search.
            Self::And(terms) => terms
                .iter()
                .filter_map(|term| term.lookups(of, parent))
                .min_by_key(|lookups| lookups.iter().map(|(index, _)| *index).max()),
            Self::Or(terms) => {
                Some(terms.iter().map(|term| term.lookups(of, parent)).collect::<Option<Vec<_>>>()?.concat())
            }
            Self::Compare(..) | Self::Present(_) | Self::Not(_) => None,
        }
    }

    fn values_sought<'f>(&'f self, name: &str, values: &mut Vec<&'f str>) -> Option<()> {
        match self {
            Self::Present(attribute) if attribute.name == name => return None,
            Self::Any(attribute, inner) if attribute.name == name => values.extend(inner.listed_values()?),
            Self::Present(_) | Self::Compare(..) | Self::Any(..) => {}
            Self::Not(inner) => inner.values_sought(name, values)?,
            Self::And(terms) | Self::Or(terms) => {
                terms.iter().try_for_each(|term| term.values_sought(name, values))?;
            }
        }
        Some(())
    }

    fn listed_values(&self) -> Option<Vec<&str>> {
        match self {
            Self::Compare(sub, Operator::Equal, Operand::Text { sent, .. }) if sub.name == "value" => {
                Some(vec![sent])
            }
            Self::Or(terms) => {
                Some(terms.iter().map(Self::listed_values).collect::<Option<Vec<_>>>()?.concat())
            }
            Self::Compare(..) | Self::Present(_) | Self::Any(..) | Self::Not(_) | Self::And(_) => None,
        }
    }

    /// A test of the sub-attribute of a path, as a test of the resource.
    fn at(self, path: Path) -> Self {
        if path.sub.is_some() { Self::Any(path.attribute, Box::new(self)) } else { self }
    }
}

fn compare(attribute: &Attribute, value: &Value, operator: Operator, operand: &Operand) -> bool {
    match (operand, value) {
        (Operand::Boolean(expected), Value::Bool(actual)) => expected == actual,
        (Operand::Time(expected), Value::String(actual)) => {
            parse::time(actual).is_some_and(|actual| operator.accepts(actual.cmp(expected)))
        }
        (Operand::Text { compared, spellings, .. }, Value::String(actual)) => {
            let folded = (!attribute.is_case_exact).then(|| operator.fold(actual));
            let actual = folded.as_ref().unwrap_or(actual);
            match operator {
                Operator::Contains => actual.contains(compared),
                Operator::StartsWith => actual.starts_with(compared),
                Operator::EndsWith => actual.ends_with(compared),
                Operator::Equal
                | Operator::Greater
                | Operator::GreaterOrEqual
                | Operator::Less
                | Operator::LessOrEqual => {
                    operator.accepts(actual.cmp(compared)) || spellings.contains(actual)
                }
            }
        }
        _ => false,
    }
}

impl Operator {
    /// The lower case of a sigma depends on whether it ends a word, which a part of the word does not tell.
    fn fold(self, text: &str) -> String {
        let lower = text.to_lowercase();
        if self.is_substring() { lower.replace('ς', "σ") } else { lower }
    }

    const fn is_substring(self) -> bool {
        matches!(self, Self::Contains | Self::StartsWith | Self::EndsWith)
    }

    const fn accepts(self, order: Ordering) -> bool {
        match self {
            Self::Equal => order.is_eq(),
            Self::Greater => order.is_gt(),
            Self::GreaterOrEqual => order.is_ge(),
            Self::Less => order.is_lt(),
            Self::LessOrEqual => order.is_le(),
            Self::Contains | Self::StartsWith | Self::EndsWith => false,
        }
    }
}
