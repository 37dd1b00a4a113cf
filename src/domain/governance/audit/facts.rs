//! The values of an object before or after an action, and the changes between two of them.
//!
//! Nothing can be removed from the chain later, so a record must never show a secret or personal data. [`Value`] decides what
//! it shows. The modules below take each stored type apart without `..`: a new field does not compile until it is decided here.

mod client;
mod objects;
mod provider;
mod senders;
mod settings;
mod theme;
mod value;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use super::changes::{Change, Difference};
pub(super) use value::Value;

/// The values of an object by their names in the API.
#[derive(Debug, Default)]
pub(crate) struct Facts(BTreeMap<String, Fact>);

#[derive(Debug, PartialEq, Eq)]
enum Fact {
    Value(Value),
    /// Only `true` is stored, so a new section does not list all that is off.
    Flag,
    List(Vec<Value>),
    /// An entry of the list that the event is about. Its name starts with `+`.
    Member,
}

/// The longest detail of releases before [`level::AUDIT_CHANGES`](crate::level::AUDIT_CHANGES), in bytes.
pub(super) const MAX_RELEASED: usize = 200;

impl Facts {
    pub(super) fn with(self, name: &str, text: impl Display) -> Self {
        self.with_value(name, Some(Value::text(text)))
    }

    pub(super) fn with_optional(self, name: &str, text: Option<impl Display>) -> Self {
        self.with_value(name, text.map(Value::text))
    }

    pub(super) fn with_value(self, name: &str, value: Option<Value>) -> Self {
        self.with_fact(name, value.map(Fact::Value))
    }

    pub(super) fn with_flag(self, name: &str, is_on: bool) -> Self {
        self.with_fact(name, is_on.then_some(Fact::Flag))
    }

    pub(super) fn with_list(self, name: &str, texts: impl IntoIterator<Item = impl Display>) -> Self {
        self.with_values(name, texts.into_iter().map(Value::text))
    }

    pub(super) fn with_values(self, name: &str, values: impl IntoIterator<Item = Value>) -> Self {
        let values: Vec<Value> = values.into_iter().collect();
        self.with_fact(name, (!values.is_empty()).then_some(Fact::List(values)))
    }

    pub(super) fn with_members(self, members: impl IntoIterator<Item = impl Display>) -> Self {
        let add = |facts: Self, member| facts.with_fact(&format!("+{member}"), Some(Fact::Member));
        members.into_iter().fold(self, add)
    }

    /// Adds the facts of a nested object, as `name.field`.
    pub(super) fn with_section(mut self, name: &str, section: Option<Self>) -> Self {
        let facts = section.into_iter().flat_map(|section| section.0);
        self.0.extend(facts.map(|(field, fact)| (format!("{name}.{field}"), fact)));
        self
    }

    fn with_fact(mut self, name: &str, fact: Option<Fact>) -> Self {
        match fact {
            Some(fact) => self.0.insert(name.to_owned(), fact),
            None => self.0.remove(name),
        };
        self
    }

    pub(super) fn list_changes(&self, after: &Self) -> Vec<Change> {
        self.differing(after).filter_map(|(name, old, new)| compare(name, old, new)).collect()
    }

    /// The detail as nodes of earlier releases write it: without quotes, and cut.
    pub(super) fn write_as_released(&self, after: &Self) -> String {
        let items = self.differing(after).map(|(name, old, new)| {
            if let Some(member) = name.strip_prefix('+') {
                return format!("{}{member}", if new.is_some() { '+' } else { '-' });
            }
            match (released_text(old), released_text(new)) {
                (Some(old), Some(new)) => format!("{name}: {old} -> {new}"),
                _ => name.to_owned(),
            }
        });

        let mut text = items.collect::<Vec<_>>().join(", ");
        if text.len() > MAX_RELEASED {
            text.truncate(text.floor_char_boundary(MAX_RELEASED - 3));
            text.push_str("...");
        }
        text
    }

    /// Each name whose facts differ: first those that `self` has, then the new ones.
    fn differing<'f>(
        &'f self,
        after: &'f Self,
    ) -> impl Iterator<Item = (&'f str, Option<&'f Fact>, Option<&'f Fact>)> {
        let new = after.0.keys().filter(|name| !self.0.contains_key(*name));
        let all = self.0.keys().chain(new).map(|name| (name.as_str(), self.0.get(name), after.0.get(name)));
        all.filter(|(_, old, new)| old != new)
    }
}

/// `None` if one fact is missing and the other is empty.
fn compare(name: &str, old: Option<&Fact>, new: Option<&Fact>) -> Option<Change> {
    let (field, difference) = match old.or(new)? {
        Fact::Value(_) => (name, compare_values(value_of(old), value_of(new))?),
        Fact::Flag => {
            let [from, to] = [old, new].map(|flag| Some(flag.is_some().to_string()));
            (name, Difference::Value { from, to })
        }
        Fact::List(_) => (name, compare_lists(list_of(old), list_of(new))),
        Fact::Member => {
            let member = name.strip_prefix('+').unwrap_or(name);
            let [removed, added] = [old, new].map(|fact| fact.iter().map(|_| member.to_owned()).collect());
            ("", Difference::List { added, removed })
        }
    };
    Some(Change { field: field.to_owned(), difference })
}

fn compare_values(old: Option<&Value>, new: Option<&Value>) -> Option<Difference> {
    if old == new {
        return None;
    }
    if old.into_iter().chain(new).any(|value| value.shown().is_none()) {
        return Some(Difference::Withheld);
    }

    let [from, to] = [old, new].map(|value| value.and_then(Value::shown).map(str::to_owned));
    Some(Difference::Value { from, to })
}

fn compare_lists(old: &[Value], new: &[Value]) -> Difference {
    let only_in = |some: &[Value], others: &[Value]| -> Vec<String> {
        let others: BTreeSet<&Value> = others.iter().collect();
        let missing = some.iter().filter(|value| !others.contains(value));
        missing.map(|value| value.shown().unwrap_or("(withheld)").to_owned()).collect()
    };

    let added = only_in(new, old);
    let removed = only_in(old, new);
    if added.is_empty() && removed.is_empty() {
        Difference::Withheld
    } else {
        Difference::List { added, removed }
    }
}

fn value_of(fact: Option<&Fact>) -> Option<&Value> {
    if let Some(Fact::Value(value)) = fact { Some(value).filter(|value| !value.is_empty()) } else { None }
}

fn list_of(fact: Option<&Fact>) -> &[Value] {
    if let Some(Fact::List(values)) = fact { values } else { &[] }
}

/// `None` if only the name is shown. Earlier releases have neither flags nor lists.
fn released_text(fact: Option<&Fact>) -> Option<&str> {
    value_of(fact).map_or(Some("none"), Value::exact_text)
}
