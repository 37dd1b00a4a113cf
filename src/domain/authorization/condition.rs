//! Conditions: when a permission holds, such as "only for the record's owner".
//!
//! Conditions only restrict, all that apply must hold, and they have no order. A missing value fails its test, so an evaluation
//! has no errors. Roles and groups cannot be negated, so leaving a group never gives access.
//!
//! # Why they are data, and no language
//! The console can show them as a form, nothing is parsed in a check, and their cost has a limit.

mod command;
pub(crate) mod evaluation;
mod fields;
pub(crate) mod index;
mod path;
pub(crate) mod references;
pub mod report;
#[cfg(test)]
mod tests;
mod time;
mod value;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub use crate::text::ConditionName;
pub use command::ConditionCommand;
pub use evaluation::{ConditionResult, FailedTest};
pub use fields::{ConditionFields, TestFields};
pub use index::{has_any, has_enforced, is_restricted, list_naming_network, restricts_group, restricts_role};
pub use path::{Path, PathSource};
pub use value::Value;

use crate::access_policy::{NetworkName, PolicyState};
use crate::authority::permission::is_administrative;
use crate::rows::{encode, tables};
use crate::{AccountId, GroupId, Label, Noun, Permission, Read, Rejection, RoleName, Stored, group, role};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    pub name: ConditionName,
    pub permissions: BTreeSet<Permission>,
    /// One alternative must hold, with all its tests.
    pub any: Vec<Vec<Test>>,
    pub state: PolicyState,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Test {
    Compare(Path, Comparison, Operand),
    InNetwork(Path, NetworkName),
    Absent(Path),
    /// On `*`, or reaching the resource.
    Role(RoleName),
    Group(GroupId),
    /// It never holds. The text says what it named, such as `role editor`.
    Deleted(Label),
}

/// New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Comparison {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
    In,
    NotIn,
}

/// New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operand {
    /// Compact JSON.
    Constant(String),
    Other(Path),
}

pub const MAX_CONDITIONS: usize = 500;
/// The most conditions that cover one permission.
pub const MAX_PER_PERMISSION: usize = 20;
pub const MAX_PERMISSIONS: usize = 50;
pub const MAX_ALTERNATIVES: usize = 10;
/// In one alternative.
pub const MAX_TESTS: usize = 10;
/// In a constant list.
pub const MAX_ITEMS: usize = 100;
/// A restore accepts rows of at most 128 KiB.
const MAX_BYTES: usize = 64 * 1024;

impl Condition {
    pub fn is_enforced(&self) -> bool {
        self.state == PolicyState::Enforced
    }

    pub fn tests(&self) -> impl Iterator<Item = &Test> {
        self.any.iter().flatten()
    }

    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        self.tests().flat_map(Test::paths)
    }

    /// Whether it restricts the permission, or a part of it if that is a wildcard.
    pub fn covers(&self, permission: &Permission) -> bool {
        !is_administrative(permission.as_str()) && self.permissions.iter().any(|own| own.overlaps(permission))
    }

    /// The groups that it tests for.
    pub fn list_groups(&self) -> BTreeSet<GroupId> {
        self.tests().filter_map(|test| if let Test::Group(id) = test { Some(*id) } else { None }).collect()
    }

    /// Rejects what cannot be stored in this account.
    pub fn check(&self, rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
        check_count("permissions", self.permissions.len(), MAX_PERMISSIONS, "permissions")?;
        if let Some(one) = self.permissions.iter().find(|one| is_administrative(one.as_str())) {
            let rule =
                format!("`{one}` is administrative: conditions cover only the permissions of applications");
            return Err(Rejection::invalid("permissions", &rule));
        }

        check_count("any", self.any.len(), MAX_ALTERNATIVES, "alternatives")?;
        for (alternative, tests) in self.any.iter().enumerate() {
            check_count(&format!("any[{alternative}]"), tests.len(), MAX_TESTS, "tests")?;
            for (position, test) in tests.iter().enumerate() {
                test.check_names(rows, account)
                    .map_err(|rejection| place(rejection, alternative, position))?;
            }
        }

        if encode(self)?.len() > MAX_BYTES {
            return Err(Rejection::invalid("any", "a condition has at most 64 KiB"));
        }
        Ok(())
    }
}

impl Test {
    pub fn paths(&self) -> impl Iterator<Item = &Path> {
        let paths = match self {
            Self::Compare(path, _, Operand::Other(other)) => [Some(path), Some(other)],
            Self::Compare(path, _, Operand::Constant(_)) | Self::InNetwork(path, _) | Self::Absent(path) => {
                [Some(path), None]
            }
            Self::Role(_) | Self::Group(_) | Self::Deleted(_) => [None, None],
        };
        paths.into_iter().flatten()
    }

    /// Rejects an unknown role, group or network.
    pub fn check_names(&self, rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
        match self {
            Self::Role(name) => role::must_exist(rows, account, name, "role"),
            Self::Group(id) => group::must_exist(rows, account, *id, "group"),
            Self::InNetwork(_, name) if !tables::NETWORK.has(rows, account, name.as_str().as_bytes()) => {
                Err(Rejection::invalid("value", &format!("there is no network `{name}`")))
            }
            Self::Compare(..) | Self::InNetwork(..) | Self::Absent(_) | Self::Deleted(_) => Ok(()),
        }
    }

    /// The test that stands for a deleted role, group or network.
    pub(crate) fn deleted(kind: &str, name: &str) -> Result<Self, Rejection> {
        let text: String = format!("{kind} {name}").chars().filter(|c| !c.is_control()).take(80).collect();
        Label::parse(&text).map(Self::Deleted)
    }
}

impl Comparison {
    pub const ALL: [Self; 8] = [
        Self::Equal,
        Self::NotEqual,
        Self::Less,
        Self::LessOrEqual,
        Self::Greater,
        Self::GreaterOrEqual,
        Self::In,
        Self::NotIn,
    ];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Equal => "eq",
            Self::NotEqual => "ne",
            Self::Less => "lt",
            Self::LessOrEqual => "le",
            Self::Greater => "gt",
            Self::GreaterOrEqual => "ge",
            Self::In => "in",
            Self::NotIn => "not_in",
        }
    }

    pub const fn takes_list(self) -> bool {
        matches!(self, Self::In | Self::NotIn)
    }

    const fn is_ordering(self) -> bool {
        matches!(self, Self::Less | Self::LessOrEqual | Self::Greater | Self::GreaterOrEqual)
    }
}

pub fn find(
    rows: &dyn Read,
    account: AccountId,
    name: &ConditionName,
) -> Result<Option<Stored<Condition>>, Rejection> {
    tables::CONDITION.get(rows, account, name.as_str().as_bytes())
}

pub fn existing(
    rows: &dyn Read,
    account: AccountId,
    name: &ConditionName,
) -> Result<Stored<Condition>, Rejection> {
    find(rows, account, name)?.ok_or(Rejection::NotFound(Noun::Condition))
}

/// All conditions, ordered by name.
pub fn list(rows: &dyn Read, account: AccountId) -> Result<Vec<Stored<Condition>>, Rejection> {
    let page = tables::CONDITION.scan(rows, account, &[], None, usize::MAX)?;
    Ok(page.into_iter().map(|(_, row)| row).collect())
}

/// The conditions for which [`Condition::covers`] holds, ordered by name.
pub fn list_covering(
    rows: &dyn Read,
    account: AccountId,
    permission: &Permission,
) -> Result<Vec<Condition>, Rejection> {
    if is_administrative(permission.as_str()) {
        return Ok(Vec::new());
    }
    let names = index::list_overlapping(rows, account, permission)?;
    names.iter().map(|name| Ok(find(rows, account, name)?.ok_or(Rejection::Damaged)?.value)).collect()
}

fn check_count(field: &str, count: usize, most: usize, what: &str) -> Result<(), Rejection> {
    if (1..=most).contains(&count) {
        return Ok(());
    }
    Err(Rejection::invalid(field, &format!("must have 1 to {most} {what}")))
}

/// Puts the place of a test before the field of its rejection.
fn place(rejection: Rejection, alternative: usize, position: usize) -> Rejection {
    let Rejection::Invalid { field, rule } = rejection else { return rejection };
    Rejection::invalid(&format!("any[{alternative}][{position}].{field}"), &rule)
}
