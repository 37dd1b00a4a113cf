//! Puts conditions into words, and decides which of their values a caller may see.

use conclave_cluster::state::View;

use crate::app::Caller;
use crate::clock::{LogTime, rfc3339};
use crate::domain::authority::permission::{READ_GROUPS, READ_RESOURCES, READ_SETTINGS, READ_USERS};
use crate::domain::condition::{
    Comparison, Condition, ConditionResult, FailedTest, Operand, Path, PathSource, Test, Value,
};
use crate::domain::{GroupId, Rejection, group};

/// Where the caller may not read a name, the sentences have the ID.
pub struct ConditionNarrator<'n> {
    caller: &'n Caller,
    /// The rows that decide what the caller may read.
    current: &'n View,
}

impl<'n> ConditionNarrator<'n> {
    pub const fn new(caller: &'n Caller, current: &'n View) -> Self {
        Self { caller, current }
    }

    /// Such as: record:write only if resource.owner is subject.id, or if the subject has the role admin.
    pub fn describe(&self, condition: &Condition) -> Result<String, Rejection> {
        let permissions: Vec<_> = condition.permissions.iter().map(ToString::to_string).collect();
        let mut alternatives = Vec::new();
        for tests in &condition.any {
            let described: Result<Vec<_>, _> = tests.iter().map(|test| self.describe_test(test)).collect();
            alternatives.push(described?.join(" and "));
        }

        let verb = if permissions.len() == 1 { "is" } else { "are" };
        Ok(format!(
            "{} {verb} allowed only if {}.",
            join_with_and(&permissions),
            alternatives.join(", or if ")
        ))
    }

    pub fn describe_test(&self, test: &Test) -> Result<String, Rejection> {
        Ok(match test {
            Test::Compare(path, comparison, operand) => {
                let (other, is_time) = match operand {
                    Operand::Constant(json) => (json.replace("\",\"", "\", \""), json.starts_with('"')),
                    Operand::Other(other) => (other.to_string(), is_time(other)),
                };
                format!("{path} {} {other}", word_comparison(*comparison, is_time || self::is_time(path)))
            }
            Test::InNetwork(path, name) => format!("{path} is in the network {name}"),
            Test::Absent(path) => format!("{path} has no value"),
            Test::Role(name) => format!("the subject has the role {name}"),
            Test::Group(id) => format!("the subject is in the group “{}”", self.name_group(*id)?),
            Test::Deleted(what) => format!("the deleted {what} applies (never)"),
        })
    }

    /// Such as: It requires that context.amount is at most 500, but context.amount is 700.
    pub fn describe_failure(&self, failed: &FailedTest) -> Result<String, Rejection> {
        let required = self.describe_test(&failed.test)?;
        if let Some(path) = failed.missing_path() {
            return Ok(format!("It requires that {required}, but {path} is missing."));
        }

        let shown = self.show_values(failed)?;
        let values: Vec<_> =
            shown.iter().map(|(path, value)| format!("{path} is {}", shorten(value))).collect();
        let but = if values.is_empty() { String::new() } else { format!(", but {}", values.join(" and ")) };
        let hint = if failed.has_wrong_type() && !values.is_empty() {
            " The type or the format differs, and nothing is converted."
        } else {
            ""
        };
        Ok(format!("It requires that {required}{but}.{hint}"))
    }

    /// One sentence about the first enforced condition that has failed.
    pub(super) fn describe_denial(&self, results: &[ConditionResult]) -> Result<Option<String>, Rejection> {
        let Some(result) = results.iter().find(|one| one.condition.is_enforced() && !one.holds()) else {
            return Ok(None);
        };
        let why = match result.alternatives.as_slice() {
            [Some(failed)] => self.describe_failure(failed)?,
            several => format!("None of its {} alternatives holds.", several.len()),
        };
        Ok(Some(format!("The condition {} is not met. {why}", result.condition.name)))
    }

    /// The values that the test has read, as far as the caller may read them.
    pub fn show_values<'f>(
        &self,
        failed: &'f FailedTest,
    ) -> Result<Vec<(&'f Path, serde_json::Value)>, Rejection> {
        let mut shown = Vec::new();
        for (path, value) in &failed.values {
            if let Some(value) = value
                && find_permission(path).map_or(Ok(true), |needed| self.caller.holds(self.current, needed))?
            {
                shown.push((path, to_json(value)));
            }
        }
        Ok(shown)
    }

    /// Rejects a draft that reads what the caller may not. Its results would reveal that, one test at a time.
    pub(super) fn authorize_draft(&self, draft: &Condition) -> Result<(), Rejection> {
        let of_names = draft.tests().filter_map(|test| match test {
            Test::Group(_) => Some(READ_GROUPS),
            Test::InNetwork(..) => Some(READ_SETTINGS),
            Test::Compare(..) | Test::Absent(_) | Test::Role(_) | Test::Deleted(_) => None,
        });
        let mut needed = draft.paths().filter_map(find_permission).chain(of_names);
        needed.try_for_each(|permission| self.caller.require(self.current, permission))
    }

    fn name_group(&self, id: GroupId) -> Result<String, Rejection> {
        let may_read = self.caller.holds(self.current, READ_GROUPS)?;
        let found = group::find(self.current, self.caller.account(), id)?.filter(|_| may_read);
        Ok(found.map_or_else(|| id.to_string(), |row| row.value.name.to_string()))
    }
}

/// The permission that reads the stored values of a path.
fn find_permission(path: &Path) -> Option<&'static str> {
    let source = path.source()?;
    if matches!(source, PathSource::Subject(_) | PathSource::SubjectEmail) {
        return Some(READ_USERS);
    }
    matches!(source, PathSource::Resource(_)).then_some(READ_RESOURCES)
}

fn is_time(path: &Path) -> bool {
    matches!(path.source(), Some(PathSource::Now | PathSource::TokenAuthTime))
}

pub const fn word_comparison(comparison: Comparison, is_time: bool) -> &'static str {
    match (comparison, is_time) {
        (Comparison::Equal, _) => "is",
        (Comparison::NotEqual, _) => "is not",
        (Comparison::Less, false) => "is less than",
        (Comparison::LessOrEqual, false) => "is at most",
        (Comparison::Greater, false) => "is more than",
        (Comparison::GreaterOrEqual, false) => "is at least",
        (Comparison::Less, true) => "is before",
        (Comparison::LessOrEqual, true) => "is not after",
        (Comparison::Greater, true) => "is after",
        (Comparison::GreaterOrEqual, true) => "is not before",
        (Comparison::In, _) => "is one of",
        (Comparison::NotIn, _) => "is none of",
    }
}

fn to_json(value: &Value<'_>) -> serde_json::Value {
    match value {
        Value::Json(json) => serde_json::from_str(json).unwrap_or_default(),
        Value::Now(date) => rfc3339(LogTime(date.0)).into(),
        Value::AuthTime(seconds) => rfc3339(LogTime(seconds.saturating_mul(1_000))).into(),
    }
}

fn shorten(value: &serde_json::Value) -> String {
    const MAX_CHARACTERS: usize = 100;
    let json = value.to_string();
    match json.char_indices().nth(MAX_CHARACTERS).and_then(|(end, _)| json.get(..end)) {
        Some(start) => format!("{start}…"),
        None => json,
    }
}

fn join_with_and(words: &[String]) -> String {
    match words {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => words.concat(),
    }
}
