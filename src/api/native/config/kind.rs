//! What a section of a configuration must provide. Export, diff, prune and the schema follow from it.

use std::collections::BTreeSet;

use serde_json::Value;
use uuid::Uuid;

use super::change::Change;
use super::entry::{Entries, Entry, Item};
use super::guesses::ListedSecret;
use super::schema::Schema;
use crate::app::{App, Failure};
use crate::auth::mint::Mint;
use crate::domain::authority::{self, permission};
use crate::domain::configuration::{self, Object};
use crate::domain::{
    AccountId, Action, GroupId, Label, Principal, Read, Rejection, RoleName, Timestamp, group, role,
};
use crate::http::problem::Problem;
use crate::native::references::Names;

pub(super) trait Kind: Sync {
    fn section(&self) -> Section;

    /// The fields of one object.
    fn schema(&self) -> Schema;

    /// The error for this field without a value. By default, such a field counts as absent.
    fn reject_null(&self, _field: &str) -> Option<&'static str> {
        None
    }

    /// The stored objects.
    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem>;

    /// The actions that make an object as it is listed. Those without an effect are dropped later.
    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem>;

    /// The actions that run before any [`Kind::write`], for kinds whose objects refer to each other.
    fn declare(&self, _: Scope<'_>, _: Item<'_>) -> Result<Steps, Problem> {
        Ok(Steps::default())
    }

    /// The stored secrets that [`Kind::write`] would compare with values of this object, which is not validated yet. A kind must
    /// report them, unless everybody who may read it may also write it.
    fn compare_secrets<'c>(
        &self,
        _: Scope<'_>,
        _name: &str,
        _: &'c Value,
    ) -> Result<Vec<ListedSecret<'c>>, Problem> {
        Ok(Vec::new())
    }

    /// The actions for an object that is no longer listed.
    fn prune(&self, _: Scope<'_>, object: &Object) -> Result<Vec<Action>, Problem> {
        Ok(vec![object.deletion()])
    }

    /// The keys of a section that count only if they are listed.
    fn optional_keys(&self) -> Vec<String> {
        Vec::new()
    }

    /// Two names with the same key are the same object.
    fn key(&self, name: &str) -> String {
        name.to_owned()
    }

    /// Who is affected by a change. The scope has the rows before a deletion, and after any other change.
    fn effect(&self, _: Scope<'_>, _: &Object, _: &Change) -> Result<Option<String>, Problem> {
        Ok(None)
    }

    /// Whether the object belongs into this section.
    fn has(&self, _: &Object) -> bool {
        false
    }
}

pub(super) struct Section {
    pub(super) name: &'static str,
    pub(super) about: &'static str,
    /// Whether the section is one object, and not objects by name.
    pub(super) is_single: bool,
    /// What reading it requires.
    pub(super) permissions: &'static [&'static str],
}

/// The rows of an account, as they are or as a draft has them.
#[derive(Clone, Copy)]
pub(super) struct Scope<'s> {
    pub(super) app: &'s App,
    pub(super) rows: &'s dyn Read,
    pub(super) account: AccountId,
    pub(super) now: Timestamp,
    /// The name of the configuration.
    pub(super) configuration: &'s Label,
    pub(super) caller: Principal,
}

#[derive(Default)]
pub(super) struct Steps {
    pub(super) actions: Vec<Action>,
    /// These run after the actions of all objects, so that a caller keeps a right that only moves to another role.
    pub(super) revocations: Vec<Action>,
    /// These run last, even after the prune, because they restrict the caller.
    pub(super) restrictions: Vec<Action>,
    pub(super) warnings: Vec<String>,
}

impl From<Vec<Action>> for Steps {
    fn from(actions: Vec<Action>) -> Self {
        Self { actions, ..Self::default() }
    }
}

impl<'s> Scope<'s> {
    pub(super) fn entries(self, kind: &dyn Kind) -> Result<Entries, Problem> {
        let mut entries = Entries::new();
        for entry in kind.read(self)? {
            entries.entry(kind.key(&entry.name)).or_insert(entry);
        }
        Ok(entries)
    }

    pub(super) fn owner_of(self, object: &Object) -> Result<Option<Label>, Rejection> {
        configuration::owner_of(self.rows, self.account, object)
    }

    pub(super) fn owns(self, object: &Object) -> Result<bool, Rejection> {
        Ok(self.owner_of(object)?.as_ref() == Some(self.configuration))
    }

    /// Until then, whoever created the object may still hold it, and be waiting for its rights.
    pub(super) fn has_adopted(self, object: &Object) -> Result<bool, Rejection> {
        let found = configuration::ownership_of(self.rows, self.account, object)?;
        let holds_everything =
            authority::holds(self.rows, self.account, &self.caller, permission::EVERYTHING)?;
        Ok(found.is_some_and(|one| one.is_adopted_by(self.configuration, self.caller, holds_everything)))
    }

    pub(super) const fn names(self) -> Names<'s> {
        Names { rows: self.rows, account: self.account, me: None }
    }

    /// An existing role. The domain lets the root user assign others, but in a file that is a typing error.
    pub(super) fn role(self, name: &str, field: &str) -> Result<RoleName, Problem> {
        let name = crate::native::references::role(name, field)?;
        role::must_exist(self.rows, self.account, &name, field)?;
        Ok(name)
    }

    pub(super) fn group_names(
        self,
        ids: impl IntoIterator<Item = GroupId>,
    ) -> Result<BTreeSet<String>, Rejection> {
        let found = ids.into_iter().filter_map(|id| group::find(self.rows, self.account, id).transpose());
        found.map(|row| Ok(row?.value.name.to_string())).collect()
    }

    /// Replaces the ID of a group by its name, or a list of IDs by the sorted names.
    pub(super) fn name_groups(self, value: &mut Value) -> Result<(), Rejection> {
        let id = |value: &Value| value.as_str()?.parse::<GroupId>().ok();
        if let Value::Array(ids) = value {
            *value = self.group_names(ids.iter().filter_map(id))?.into_iter().collect();
        } else if let Some(name) = self.group_names(id(value))?.pop_first() {
            *value = name.into();
        }
        Ok(())
    }

    /// Unlike in the API, a name comes before an ID: an export has only names, and one may look like an ID.
    pub(super) fn group(self, name: &str, field: &str) -> Result<GroupId, Problem> {
        let named = group::find_named(self.rows, self.account, name)?;
        named.map_or_else(|| self.names().group(name, field), |row| Ok(row.value.id))
    }

    /// Replaces the name of a group by its ID.
    pub(super) fn resolve_group(self, value: &mut Value, field: &str) -> Result<(), Problem> {
        if let Value::String(name) = value {
            *name = self.group(name, field)?.to_string();
        }
        Ok(())
    }
}

pub(super) fn adoption_needed(situation: &str) -> Problem {
    Problem::conflict("adoption_needed", format!("{situation}: check them, and add `adopt: true`"))
}

/// No response shows it, so a retry need not get the same one.
pub(super) fn new_id() -> Result<Uuid, Failure> {
    Ok(Mint::random().uuid()?)
}
