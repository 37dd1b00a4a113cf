//! The audit trail for clients of this API: both trails of the account as one list, newest first, with the action names
//! of the original. Users appear as fingerprints, as in the original.
//!
//! # Bounds
//! A page is built from the newest [`MAX_LOOKED_AT`] records: `total` counts only those, and `offset` cannot exceed
//! that number. The native API shows older records.
//!
//! # Lost records
//! The native API refuses a page with lost records. Clients of this API cannot continue after a gap, and send no requests
//! for a minute after some errors. So one entry stands for the lost records, even if the page has only some actions.

use std::fmt::Write as _;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::caller::Reader;
use super::envelope::{envelope, wraps};
use super::seen::Seen;
use super::time::naive;
use super::{Answer, Api, Call, Operation, route};
use crate::domain::audit::search::{NotHere, Records};
use crate::domain::audit::{self, AuditHead, AuditRecord, Trail};
use crate::domain::{AccountId, Actor, Origin, Timestamp};
use crate::http::problem::Problem;
use crate::reply;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        wraps::<TrailPage>(
            route!(GET "/api/audit", Reader => list)
                .read("authzListAudit", "Reads the audit log, newest first"),
        )
        .about(
            "The newest 20000 records. Permission checks appear in the log about 0.2 s later. `RECORDS_LOST` stands for \
             `count` records that no node has any more.",
        )
        .query::<AuditQuery>(),
    ]
}

/// Pages cover at most this many of the newest records.
const MAX_LOOKED_AT: usize = 20_000;

/// The action of an entry that stands for lost records.
const LOST: &str = "records.lost";

/// Actions, and their names in the original.
const NAMES: [(&str, &str); 24] = [
    ("role.create", "CREATE_ROLE"),
    ("role.delete", "DELETE_ROLE"),
    ("role.grant", "ADD_PERMISSION"),
    ("role.withdraw", "REMOVE_PERMISSION"),
    ("role.assign", "ADD_MEMBERSHIP"),
    ("role.unassign", "REMOVE_MEMBERSHIP"),
    ("check.permission", "CHECK_PERMISSION"),
    ("check.membership", "CHECK_MEMBERSHIP"),
    ("list.roles", "LIST_ROLES"),
    ("list.permissions", "LIST_PERMISSIONS"),
    ("list.memberships", "LIST_MEMBERSHIPS"),
    ("list.user-permissions", "USER_PERMISSIONS"),
    ("account-key.rotate", "ROTATE_KEY"),
    ("user-key.create", "CREATE_API_KEY"),
    ("list.user-keys", "LIST_API_KEYS"),
    ("user-key.revoke", "REVOKE_API_KEY"),
    ("user-key.shorten", "UPDATE_API_KEY"),
    ("check.user-key", "VALIDATE_API_KEY"),
    ("check.user-key-permission", "CHECK_API_KEY_PERMISSION"),
    ("read.settings", "GET_SETTINGS"),
    ("settings.update", "UPDATE_SETTINGS"),
    ("audit.read", "GET_AUDIT"),
    ("account-key.issue-recovery", "GET_ROTATE_KEY"),
    ("account-key.recover", "RECOVER_KEY"),
];

/// Newest first.
#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct AuditQuery {
    /// The page size: 1 to 500, by default 50.
    #[param(value_type = Option<usize>, minimum = 1, maximum = 500)]
    limit: Option<String>,
    /// The number of records to skip: at most 20000.
    #[param(maximum = 20_000)]
    offset: Option<usize>,
    /// Only this event type, such as `CREATE_ROLE`, ignoring case.
    action: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzAudit)]
struct TrailPage {
    /// The number of matching records, among the newest 20000.
    total: usize,
    /// The page size that was applied.
    limit: usize,
    /// The number of records that were skipped.
    offset: usize,
    /// The records, newest first.
    entries: Vec<Entry>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzAuditEntry)]
struct Entry {
    /// The record's ID, unique in this account. It does not indicate order.
    id: u64,
    /// When it happened, in UTC, without a time zone.
    timestamp: String,
    /// The event type, such as `CREATE_ROLE`.
    action: String,
    /// The target of the event.
    resource: String,
    /// More about the event.
    details: Details,
    /// Whether the request succeeded.
    success: bool,
    /// The fingerprint of the user that it is about.
    user: Option<String>,
    /// The IP address that the request came from.
    ip_address: Option<String>,
    /// The `User-Agent` header of the request.
    user_agent: Option<String>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzAuditDetails)]
struct Details {
    /// The revision at which it was recorded.
    revision: u64,
    /// The number of identical checks that this record stands for.
    count: u32,
    /// The result, for a permission check.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    has_permission: Option<bool>,
    /// Details of the event, such as the reason for a failure. May be empty.
    #[serde(skip_serializing_if = "String::is_empty")]
    note: String,
}

async fn list(api: &Api, call: &Call, reader: &Reader) -> Answer {
    let query: AuditQuery = call.query()?;
    let (limit, offset) = (reply::limit(query.limit.as_deref(), 500)?, query.offset.unwrap_or(0));
    if offset > MAX_LOOKED_AT {
        return Err(Problem::bad_request("invalid_offset", "offset is 0 to 20000."));
    }
    let mut page = TrailPage { total: 0, limit, offset, entries: Vec::new() };
    if let Some(account) = reader.account {
        let head = |trail| audit::head(&reader.rows, account, trail);
        let wanted = PageFilter {
            action: query.action,
            first: offset,
            end: offset + limit,
            heads: (head(Trail::Acts)?, head(Trail::Checks)?),
            newest: (reader.rows.revision(), reader.now),
        };
        let read = api.app.read_trails(&reader.rows, account, call.context.deadline, move |acts, checks| {
            wanted.find(acts, checks)
        });
        let found = read.await?;
        page.total = found.total;
        for (record, name) in found.records {
            page.entries.push(entry(api, account, record, name)?);
        }
    }
    api.seen(call, reader, Seen::new("audit.read", "all"));
    Ok(envelope(api, &reader.rows, "The audit log", page))
}

/// The name of an action in the original. Other actions get a name in the same style.
fn shown(action: &str) -> String {
    match NAMES.iter().find(|(native, _)| *native == action) {
        Some((_, name)) => (*name).to_owned(),
        None => action.to_uppercase().replace(['.', '-'], "_"),
    }
}

/// The records for a page, and the heads of both trails: acts and checks.
struct PageFilter {
    action: Option<String>,
    /// The range among the records with that action, beginning with the newest.
    first: usize,
    end: usize,
    heads: (AuditHead, AuditHead),
    /// No record has a later revision or time.
    newest: (u64, Timestamp),
}

/// The records of a page, each with its name in the original.
struct AuditPage {
    total: usize,
    records: Vec<(Numbered, String)>,
}

/// A record, and its number among all records of the account.
struct Numbered {
    id: u64,
    record: AuditRecord,
}

/// A record that this node does not have, and its trail.
type Missing = (Trail, NotHere);

impl PageFilter {
    fn find(&self, acts: &mut dyn Records, checks: &mut dyn Records) -> Result<AuditPage, Missing> {
        let mut acts = Newest::new(acts, Trail::Acts, &self.heads.0, self.newest)?;
        let mut checks = Newest::new(checks, Trail::Checks, &self.heads.1, self.newest)?;
        let mut found = AuditPage { total: 0, records: Vec::new() };
        for _ in 0..MAX_LOOKED_AT {
            let (newer, bit) = if acts.place() >= checks.place() { (&mut acts, 0) } else { (&mut checks, 1) };
            let Some(record) = newer.next()? else { break };
            let name = shown(&record.action);
            let is_other = |wanted: &String| !wanted.eq_ignore_ascii_case(&name);
            if record.action != LOST && self.action.as_ref().is_some_and(is_other) {
                continue;
            }
            if (self.first..self.end).contains(&found.total) {
                found.records.push((Numbered { id: record.sequence * 2 + bit, record }, name));
            }
            found.total += 1;
        }
        Ok(found)
    }
}

/// Reads a trail backwards from its newest record.
struct Newest<'r> {
    records: &'r mut dyn Records,
    trail: Trail,
    first: u64,
    next: Option<AuditRecord>,
    /// The revision and time of the record that was read last.
    newer: (u64, Timestamp),
}

impl<'r> Newest<'r> {
    fn new(
        records: &'r mut dyn Records,
        trail: Trail,
        head: &AuditHead,
        newer: (u64, Timestamp),
    ) -> Result<Self, Missing> {
        let mut newest = Self { records, trail, first: head.first, next: None, newer };
        newest.next = newest.at(head.sequence)?;
        Ok(newest)
    }

    /// The position of the next record among those of both trails.
    fn place(&self) -> Option<(u64, u64)> {
        self.next.as_ref().map(|next| (next.revision, next.sequence))
    }

    fn next(&mut self) -> Result<Option<AuditRecord>, Missing> {
        let Some(record) = self.next.take() else { return Ok(None) };
        self.next = self.at(record.sequence.saturating_sub(1))?;
        Ok(Some(record))
    }

    /// `None` before the oldest record that is kept, and in an empty trail.
    fn at(&mut self, sequence: u64) -> Result<Option<AuditRecord>, Missing> {
        if sequence < self.first.max(1) {
            return Ok(None);
        }
        match self.records.at(sequence) {
            Ok(record) => {
                self.newer = (record.revision, record.at);
                Ok(Some(record))
            }
            Err(NotHere::Lost { first, .. }) => Ok(Some(self.lost(first, sequence))),
            Err(not_here) => Err((self.trail, not_here)),
        }
    }

    /// The entry for lost records, at the position of the first of them.
    fn lost(&self, first: u64, last: u64) -> AuditRecord {
        let (revision, at) = self.newer;
        AuditRecord {
            sequence: first,
            at,
            revision,
            by: Actor::System,
            origin: Origin::default(),
            action: LOST.to_owned(),
            target: String::new(),
            success: false,
            detail: "no node has these records any more".to_owned(),
            count: u32::try_from(last.saturating_sub(first) + 1).unwrap_or(u32::MAX),
            previous: [0; 32],
            hash: [0; 32],
        }
    }
}

fn entry(api: &Api, account: AccountId, numbered: Numbered, action: String) -> Result<Entry, Problem> {
    let Numbered { id, record } = numbered;
    let told = TargetNames::read(&record.target);
    let user = match told.user {
        Some(user) => Some(fingerprint(api, account, user)?),
        None => None,
    };
    let mut named: Vec<&str> = user.iter().map(String::as_str).chain(told.others).collect();
    if named.is_empty() {
        named.push("self");
    }
    let resource = named.join(":");
    // A question about a user counts as a success, whatever the answer is.
    let is_question =
        told.user.is_some() && (record.action == "check.permission" || record.action == "check.membership");
    Ok(Entry {
        id,
        timestamp: naive(record.at),
        action,
        resource,
        details: Details {
            revision: record.revision,
            count: record.count,
            has_permission: is_question.then_some(record.success),
            note: record.detail,
        },
        success: is_question || record.success,
        user,
        ip_address: record.origin.address,
        user_agent: record.origin.agent,
    })
}

fn fingerprint(api: &Api, account: AccountId, user: &str) -> Result<String, Problem> {
    let bytes = api.app.fingerprint(account, user)?;
    Ok(bytes.iter().fold("fpr_".to_owned(), |mut text, byte| {
        // Writing into a string does not fail.
        let _ = write!(text, "{byte:02x}");
        text
    }))
}

/// The names in the target of a record: `role/admin to subject/john` is a role and a user. No name contains a space or a slash.
#[derive(Debug, PartialEq, Eq)]
struct TargetNames<'t> {
    user: Option<&'t str>,
    others: Vec<&'t str>,
}

impl<'t> TargetNames<'t> {
    fn read(target: &'t str) -> Self {
        let mut told = Self { user: None, others: Vec::new() };
        let mut words = target.split(' ').filter(|word| !word.is_empty()).peekable();
        while let Some(word) = words.next() {
            // A permission may have the name of a word that joins a role and its user.
            let joins = words.peek().is_some_and(|next| next.contains('/'));
            if joins && ["to", "from", "of"].contains(&word) {
                continue;
            }
            match word.split_once('/') {
                Some(("subject", named)) => {
                    let (user, key) =
                        named.split_once('/').map_or((named, None), |(user, key)| (user, Some(key)));
                    told.user = Some(user);
                    told.others.extend(key);
                }
                Some(("role", role)) => told.others.push(role),
                Some(_) | None => told.others.push(word),
            }
        }
        told
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_go_both_ways() {
        let mut seen = std::collections::BTreeSet::new();
        for (native, name) in NAMES {
            assert_eq!(shown(native), name);
            assert!(seen.insert(native) && seen.insert(name));
        }
        assert_eq!(shown("account.create"), "ACCOUNT_CREATE");
    }

    /// A trail without its records 3 to 5. The other records have one revision each, after this one.
    struct Torn(u64);

    impl Records for Torn {
        fn at(&mut self, sequence: u64) -> Result<AuditRecord, NotHere> {
            if (3..=5).contains(&sequence) {
                return Err(NotHere::Lost { first: 3, last: 5 });
            }
            Ok(AuditRecord {
                sequence,
                at: Timestamp(sequence),
                revision: self.0 + sequence,
                by: Actor::System,
                origin: Origin::default(),
                action: "role.create".to_owned(),
                target: String::new(),
                success: true,
                detail: String::new(),
                count: 1,
                previous: [0; 32],
                hash: [0; 32],
            })
        }
    }

    #[test]
    fn an_entry_stands_for_lost_records() {
        let head = |first, sequence| AuditHead { sequence, first, ..AuditHead::default() };
        for (action, heads, expected) in [
            (None, (head(1, 7), head(0, 0)), "7*1 6*1 3*3 2*1 1*1"),
            (Some("DELETE_ROLE"), (head(1, 7), head(0, 0)), "3*3"),
            (None, (head(3, 5), head(0, 0)), "3*3"),
            (None, (head(1, 6), head(2, 6)), "6*1 3*3 2*1 1*1 6*1 3*3 2*1"),
        ] {
            let action = action.map(str::to_owned);
            let wanted = PageFilter { action, first: 0, end: 9, heads, newest: (99, Timestamp(99)) };
            let found = wanted.find(&mut Torn(10), &mut Torn(0)).unwrap();
            let told = |(of, _): &(Numbered, String)| format!("{}*{}", of.record.sequence, of.record.count);
            assert_eq!(found.records.iter().map(told).collect::<Vec<_>>().join(" "), expected);
        }
    }

    #[test]
    fn a_target_tells_its_user_apart() {
        let told = |user, others: &[&'static str]| TargetNames { user, others: others.to_vec() };
        for (target, expected) in [
            ("role/admin to subject/john", told(Some("john"), &["admin"])),
            ("role/admin from subject/a|b:c", told(Some("a|b:c"), &["admin"])),
            ("role/admin of subject/to", told(Some("to"), &["admin"])),
            ("role/admin deploy", told(None, &["admin", "deploy"])),
            ("role/admin to", told(None, &["admin", "to"])),
            ("subject/from of", told(Some("from"), &["of"])),
            ("from", told(None, &["from"])),
            ("subject/john deploy", told(Some("john"), &["deploy"])),
            ("subject/john/67e55044", told(Some("john"), &["67e55044"])),
            ("subject/john workflow:nightly", told(Some("john"), &["workflow:nightly"])),
            ("settings", told(None, &["settings"])),
            ("", told(None, &[])),
        ] {
            assert_eq!(TargetNames::read(target), expected, "{target}");
        }
    }
}
