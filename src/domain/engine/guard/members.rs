//! Finds the changes of memberships about which a command has written no audit record.
//!
//! A deleted principal, group or role takes its memberships with it, and its own record says so.

use std::collections::BTreeSet;

use super::Diff;
use crate::audit::{self, Trail};
use crate::directory::MAX_MEMBER_CHANGES;
use crate::rows::tables;
use crate::{Principal, Rejection, Resource, group, membership, role};

pub(super) struct Record {
    pub(super) action: &'static str,
    pub(super) target: String,
    /// The event of the command.
    pub(super) cause: String,
}

/// A membership that has changed, with the record that would say so.
struct Changed {
    action: &'static str,
    target: String,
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
pub(super) fn find_unrecorded(diff: &Diff<'_>, revision: u64) -> Result<Vec<Record>, Rejection> {
    if !diff.touches(&tables::GROUP_MEMBER) && !diff.touches(&tables::MEMBERSHIP) {
        return Ok(Vec::new());
    }

    let Written { cause, records, summarized } = read_written(diff, revision)?;
    let changed = find_changed(diff, &summarized)?;
    // Only a large group that is emptied loses more. One record stands for them.
    if changed.len() > MAX_MEMBER_CHANGES {
        return Ok(Vec::new());
    }

    let missing =
        changed.into_iter().filter(|one| !records.contains(&(one.action.to_owned(), one.target.clone())));
    Ok(missing.map(|Changed { action, target }| Record { action, target, cause: cause.clone() }).collect())
}

fn read_written(diff: &Diff<'_>, revision: u64) -> Result<Written, Rejection> {
    let mut written = Written::default();
    for sequence in (1..=audit::head(diff.after, diff.account, Trail::Acts)?.sequence).rev() {
        let record = audit::get(diff.after, diff.account, Trail::Acts, sequence)?;
        let Some(record) = record.filter(|record| record.revision == revision) else { break };

        written.cause.clone_from(&record.action);
        if matches!(record.action.as_str(), "user.import" | "role.set") {
            written.summarized.extend(record.target.rsplit(' ').next().map(str::to_owned));
        } else {
            written.records.insert((record.action, record.target));
        }
    }
    Ok(written)
}

fn find_changed(diff: &Diff<'_>, summarized: &BTreeSet<String>) -> Result<Vec<Changed>, Rejection> {
    let (rows, account) = (diff.after, diff.account);
    let needs_record = |member: &Principal| -> Result<bool, Rejection> {
        Ok(!summarized.contains(&member.to_string()) && member.exists(rows, account)?)
    };
    let mut changed = Vec::new();

    for change in diff.of(&tables::GROUP_MEMBER)? {
        let (id, member) = group::parse_member_key(&change.key)?;
        if needs_record(&member)? && tables::GROUP.has(rows, account, id.uuid().as_bytes()) {
            let action = if change.is_removed() { "group.remove-member" } else { "group.add-member" };
            changed.push(Changed { action, target: format!("{} {member}", Resource::Group(id)) });
        }
    }

    for change in diff.of(&tables::MEMBERSHIP)? {
        let (member, name) = membership::parse_key(&change.key)?;
        // Records name a subject by its name, and only commands of its own change its roles.
        if matches!(member, Principal::Subject(_)) || !needs_record(&member)? {
            continue;
        }
        if !change.is_removed() {
            changed.push(Changed { action: "role.assign", target: format!("role/{name} to {member}") });
        } else if role::exists(rows, account, &name) {
            changed.push(Changed { action: "role.unassign", target: format!("role/{name} from {member}") });
        }
    }
    Ok(changed)
}
