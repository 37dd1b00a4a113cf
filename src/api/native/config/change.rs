//! The differences between two states of a section, as a plan shows them.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::entry::{Entry, as_set, patch};

/// A change of one object.
#[derive(Serialize, ToSchema)]
#[schema(as = ConfigChange)]
pub(super) struct Change {
    /// What happens to the object.
    pub(super) action: Verb,
    /// Its section, such as `roles`.
    pub(super) kind: &'static str,
    /// Its name. Empty in a section that is one object, such as `settings`.
    pub(super) name: String,
    /// The changed fields by name. A created or deleted object has those that differ from their default.
    pub(super) fields: BTreeMap<String, FieldChange>,
}

/// What happens to an object.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = ConfigAction)]
#[serde(rename_all = "snake_case")]
pub(super) enum Verb {
    Create,
    Update,
    Delete,
}

/// The values of a changed field. A secret is shown as `(secret)`.
#[derive(Serialize, ToSchema)]
#[schema(as = ConfigFieldChange)]
pub(super) struct FieldChange {
    /// The value before the change; `null` if there is none.
    old: Value,
    /// The value after the change; `null` if there is none.
    new: Value,
}

const MASK: &str = "(secret)";

impl Change {
    pub(super) fn between(kind: &'static str, old: Option<&Entry>, new: Option<&Entry>) -> Option<Self> {
        let (action, entry, changed) = match (old, new) {
            (None, None) => return None,
            (None, Some(new)) => (Verb::Create, new, new.distinct.clone()),
            (Some(old), None) => (Verb::Delete, old, old.exported.keys().cloned().collect()),
            (Some(old), Some(new)) => {
                (Verb::Update, new, patch(&old.fields, &new.fields).keys().cloned().collect())
            }
        };
        let mut fields = BTreeMap::new();
        let mut add = |field: &str, [old, new]: [Option<Value>; 2]| {
            if old.is_some() || new.is_some() {
                fields.insert(field.to_owned(), FieldChange { old: old.into(), new: new.into() });
            }
        };
        let sides = [old, new];
        for field in &changed {
            add(field, sides.map(|side| side?.fields.get(field).cloned()));
        }
        for field in sides.iter().flatten().flat_map(|side| side.secrets.keys()) {
            let [old, new] = sides.map(|side| side?.secrets.get(field));
            if old != new {
                add(field, [old, new].map(|secret| secret.map(|_| MASK.into())));
            }
        }
        (action != Verb::Update || !fields.is_empty()).then(|| Self {
            action,
            kind,
            name: entry.name.clone(),
            fields,
        })
    }

    /// The new value of a field, if it changes.
    pub(super) fn new_value(&self, field: &str) -> Option<&Value> {
        self.fields.get(field).map(|change| &change.new)
    }

    /// Such as "will gain `a` and lose `b`", for a field that is a list.
    pub(super) fn gains_and_losses(&self, field: &str) -> Option<String> {
        let FieldChange { old, new } = self.fields.get(field)?;
        let [old, new] = [old, new].map(|list| as_set(list).unwrap_or_default());
        let part = |verb: &str, names: BTreeSet<&str>| {
            (!names.is_empty()).then(|| format!("{verb} `{}`", Vec::from_iter(names).join("`, `")))
        };
        let parts: Vec<_> =
            [part("gain", &new - &old), part("lose", &old - &new)].into_iter().flatten().collect();
        (!parts.is_empty()).then(|| format!("will {}", parts.join(" and ")))
    }
}
