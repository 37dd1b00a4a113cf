//! Finds the changes of memberships, bindings and MFA factors about which a command has written no audit record.

use std::collections::BTreeSet;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Change, Diff};
use crate::audit::rights::{RightChange, RightRecord};
use crate::audit::{self, Trail};
use crate::binding::Grantee;
use crate::directory::MAX_MEMBER_CHANGES;
use crate::factor::Factor;
use crate::rows::{Table, tables};
use crate::{Principal, Rejection, level};

pub(super) struct Record {
    pub(super) action: &'static str,
    pub(super) target: String,
    pub(super) detail: String,
}

/// The audit records that a command has written.
#[derive(Default)]
struct Written {
    /// The event of the first.
    cause: String,
    /// The action and the target of each.
    records: BTreeSet<(String, String)>,
    /// The principals whose record names all that they have got.
    summarized: BTreeSet<String>,
}

/// The records that the command with this revision lacks.
pub(super) fn find_unrecorded(diff: &Diff<'_>, level: u32, revision: u64) -> Result<Vec<Record>, Rejection> {
    let has_all_records = level >= level::RIGHT_RECORDS;
    let changes = find_changes(diff, has_all_records)?;
    if changes.is_empty() {
        return Ok(Vec::new());
    }

    let written = read_written(diff, revision)?;
    let mut due = Vec::new();
    for change in changes {
        let Some(record) = change.describe(diff.after, diff.account)? else { continue };
        // Only commands of its own change the roles of a subject.
        let is_of_subject = matches!(record.holder, Grantee::Principal(Principal::Subject(_)))
            && change.table == tables::MEMBERSHIP.tag();
        let is_summarized = !has_all_records && written.summarized.contains(&record.holder.to_string());
        if !is_of_subject && !is_summarized {
            due.push((change.is_gained, record));
        }
    }

    // One record stands for a large group that is emptied. A grant must not hide among many others.
    if due.len() > MAX_MEMBER_CHANGES {
        due.retain(|(is_gained, _)| has_all_records && *is_gained);
    }

    let missing = due.into_iter().map(|(_, record)| record).filter(|record| !written.covers(record));
    Ok(missing.map(|record| written.complete(record)).collect())
}

fn find_changes(diff: &Diff<'_>, has_all_records: bool) -> Result<Vec<RightChange>, Rejection> {
    let mut changes = select(diff, &tables::GROUP_MEMBER, |row| Some(!row.is_removed()))?;
    changes.extend(select(diff, &tables::MEMBERSHIP, |row| Some(!row.is_removed()))?);
    if !has_all_records {
        return Ok(changes);
    }

    changes.extend(select(diff, &tables::GROUP_CHILD, |row| Some(!row.is_removed()))?);
    // A binding also ends with its resource or its date, and their records say so.
    changes.extend(select(diff, &tables::BINDING, |row| row.is_added().then_some(true))?);
    changes.extend(select(diff, &tables::FACTOR, |row| {
        let [before, after] =
            [&row.before, &row.after].map(|one| one.as_ref().is_some_and(Factor::is_mfa_method));
        (before != after).then_some(after)
    })?);
    Ok(changes)
}

/// `is_gained` returns `None` for a row that requires no record.
fn select<V: Serialize + DeserializeOwned>(
    diff: &Diff<'_>,
    table: &Table<V>,
    is_gained: impl Fn(&Change<V>) -> Option<bool>,
) -> Result<Vec<RightChange>, Rejection> {
    let convert = |row: Change<V>| {
        is_gained(&row).map(|is_gained| RightChange { table: table.tag(), key: row.key, is_gained })
    };
    Ok(diff.of(table)?.into_iter().filter_map(convert).collect())
}

fn read_written(diff: &Diff<'_>, revision: u64) -> Result<Written, Rejection> {
    let mut written = Written::default();
    for sequence in (1..=audit::head(diff.after, diff.account, Trail::Acts)?.sequence).rev() {
        let record = audit::get(diff.after, diff.account, Trail::Acts, sequence)?;
        let Some(record) = record.filter(|record| record.revision == revision) else { break };

        written.cause.clone_from(&record.action);
        if matches!(record.action.as_str(), IMPORT | "role.set") {
            written.summarized.extend(record.target.rsplit(' ').next().map(str::to_owned));
        }
        written.records.insert((record.action, record.target));
    }
    Ok(written)
}

const IMPORT: &str = "user.import";

impl Written {
    fn has(&self, action: &str, target: &str) -> bool {
        self.records.contains(&(action.to_owned(), target.to_owned()))
    }

    fn covers(&self, record: &RightRecord) -> bool {
        self.has(record.action, &record.target)
            || (record.action == "factor.add" && self.has("factor.confirm", &record.target))
            || (record.action == "factor.remove" && self.has("factor.reset", &record.holder.to_string()))
    }

    fn complete(&self, record: RightRecord) -> Record {
        // A step of an import begins with whatever its files list first.
        let cause = if self.has(IMPORT, &record.holder.to_string()) { IMPORT } else { &self.cause };
        Record { detail: record.detail(cause).to_owned(), action: record.action, target: record.target }
    }
}

#[cfg(test)]
mod tests;
