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
    member: Principal,
    action: &'static str,
    target: String,
}

/// The records that the command with this revision lacks.
pub(super) fn find_unrecorded(diff: &Diff<'_>, revision: u64) -> Result<Vec<Record>, Rejection> {
    let changed = find_changed(diff)?;
    // Only a large group that is emptied loses more. One record stands for them.
    if changed.is_empty() || changed.len() > MAX_MEMBER_CHANGES {
        return Ok(Vec::new());
    }

    let mut cause = String::new();
    let mut written = BTreeSet::new();
    let mut summarized = BTreeSet::new();
    for sequence in (1..=audit::head(diff.after, diff.account, Trail::Acts)?.sequence).rev() {
        let record = audit::get(diff.after, diff.account, Trail::Acts, sequence)?;
        let Some(record) = record.filter(|record| record.revision == revision) else { break };

        // Their details name what the principal has got.
        if matches!(record.action.as_str(), "user.import" | "role.set") {
            summarized.extend(record.target.rsplit(' ').next().map(str::to_owned));
        }
        cause.clone_from(&record.action);
        written.insert((record.action, record.target));
    }

    let is_recorded = |one: &Changed| {
        written.contains(&(one.action.to_owned(), one.target.clone()))
            || summarized.contains(&one.member.to_string())
    };
    let missing = changed.into_iter().filter(|one| !is_recorded(one));
    Ok(missing
        .map(|Changed { action, target, .. }| Record { action, target, cause: cause.clone() })
        .collect())
}

fn find_changed(diff: &Diff<'_>) -> Result<Vec<Changed>, Rejection> {
    let (rows, account) = (diff.after, diff.account);
    let mut changed = Vec::new();

    for change in diff.of(&tables::GROUP_MEMBER)? {
        let (id, member) = group::parse_member_key(&change.key)?;
        if tables::GROUP.has(rows, account, id.uuid().as_bytes()) && member.exists(rows, account)? {
            let action = if change.is_removed() { "group.remove-member" } else { "group.add-member" };
            changed.push(Changed { member, action, target: format!("{} {member}", Resource::Group(id)) });
        }
    }

    for change in diff.of(&tables::MEMBERSHIP)? {
        let (member, name) = membership::parse_key(&change.key)?;
        // Records name a subject by its name, and only commands of its own change its roles.
        if matches!(member, Principal::Subject(_)) || !member.exists(rows, account)? {
            continue;
        }
        if !change.is_removed() {
            changed.push(Changed {
                member,
                action: "role.assign",
                target: format!("role/{name} to {member}"),
            });
        } else if role::find(rows, account, &name)?.is_some() {
            changed.push(Changed {
                member,
                action: "role.unassign",
                target: format!("role/{name} from {member}"),
            });
        }
    }
    Ok(changed)
}
