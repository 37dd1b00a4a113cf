//! Whom a policy has denied in the last 7 days, or would have. The rows are derived from audit records, because the trail of checks
//! may keep those for only seconds.

use core::net::IpAddr;
use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::{PolicyName, Unmet, Violation};
use crate::audit::AuditRecord;
use crate::openid::client::ClientId;
use crate::openid::expiry::{self, Expires};
use crate::rows::tables;
use crate::sign_in::failures::ACCESS_DENIED;
use crate::{
    AccountId, Actor, Context, Lifetime, Origin, Principal, Read, Rejection, Timestamp, compatibility,
};

/// In each list, the newest entry comes first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyReport {
    pub principals: Vec<Entry<Principal>>,
    /// `None` is administration.
    pub targets: Vec<Entry<Option<ClientId>>>,
    /// `None` is an unknown address.
    pub addresses: Vec<Entry<Option<IpAddr>>>,
    /// Whether a list has reached [`MAX_ENTRIES`].
    pub is_full: bool,
    /// A restore within the [`PERIOD`] that has brought the account from another cluster, without its reports.
    pub restored_at: Option<Timestamp>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry<T> {
    pub value: T,
    pub last_at: Timestamp,
}

/// The parts of a record's detail, such as `policy office-only: denies, address unknown`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PolicyDetail<'d> {
    pub policy: &'d str,
    pub reason: &'d str,
    /// The address that counted, if it is not that of the record.
    pub address: Option<&'d str>,
}

/// The row of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastSeen(pub(crate) Timestamp);

/// A policy has denied administration. For an application, the event is that of access rules.
pub const DENIED: &str = "access-policy.deny";
/// A report-only policy would have denied the actor.
pub const REPORTED: &str = "access-policy.report";
pub const PERIOD: Lifetime = Lifetime::from_secs(7 * 86_400);
/// The most entries of each list.
pub const MAX_ENTRIES: usize = 1_000;

const PRINCIPALS: &[u8] = b"p";
const TARGETS: &[u8] = b"t";
const ADDRESSES: &[u8] = b"a";
const BEFORE_ADDRESS: &str = ", address ";

impl PolicyReport {
    pub const fn is_complete(&self) -> bool {
        !self.is_full && self.restored_at.is_none()
    }
}

impl Expires for LastSeen {
    fn expires_at(&self) -> Timestamp {
        self.0.plus(PERIOD)
    }
}

impl Violation {
    /// The detail of its audit record.
    pub fn detail(&self) -> String {
        let policy = &self.policy;
        match self.unmet {
            Unmet::Deny => format!("policy {policy}: denies"),
            Unmet::Assurance(level) => format!("policy {policy}: requires {}", level.name()),
            Unmet::MaxAge(_) => format!("policy {policy}: requires a recent sign-in"),
        }
    }

    /// The same, with the address that counted unless the record has it anyway.
    pub fn detail_at(&self, address: Option<IpAddr>, origin: &Origin) -> String {
        let address = address.map(|known| known.to_string());
        if address == origin.address {
            return self.detail();
        }
        format!("{}{BEFORE_ADDRESS}{}", self.detail(), address.as_deref().unwrap_or("unknown"))
    }
}

impl<'d> PolicyDetail<'d> {
    /// `None` unless the record is the result of a policy. Other details can quote a request.
    pub fn of(record: &'d AuditRecord) -> Option<Self> {
        Self::parse(&record.detail)
            .filter(|_| matches!(record.action.as_str(), ACCESS_DENIED | DENIED | REPORTED))
    }

    pub fn parse(detail: &'d str) -> Option<Self> {
        let (policy, rest) = detail.strip_prefix("policy ")?.split_once(": ")?;
        let (reason, address) = rest.split_once(BEFORE_ADDRESS).unzip();
        Some(Self { policy, reason: reason.unwrap_or(rest), address })
    }
}

/// Reads up to three times [`MAX_ENTRIES`] rows.
pub fn of(
    rows: &dyn Read,
    account: AccountId,
    name: &PolicyName,
    now: Timestamp,
) -> Result<PolicyReport, Rejection> {
    let prefix = |list: &[u8]| prefix_of(name.as_str(), list);
    let principals = read_list(rows, account, &prefix(PRINCIPALS), now, Principal::from_key)?;
    let targets = read_list(rows, account, &prefix(TARGETS), now, |key| {
        Some(ClientId::parse(&String::from_utf8_lossy(key)).ok())
    })?;
    let addresses = read_list(rows, account, &prefix(ADDRESSES), now, |key| {
        Some(String::from_utf8_lossy(key).parse::<IpAddr>().ok())
    })?;

    let is_full = principals.len().max(targets.len()).max(addresses.len()) >= MAX_ENTRIES;
    let restored_at = compatibility::find_arrival(rows, account)?.filter(|at| now < at.plus(PERIOD));
    Ok(PolicyReport { principals, targets, addresses, is_full, restored_at })
}

/// Counts a new audit record, if it names a policy that still exists.
pub(crate) fn note(context: &mut Context<'_>, record: &AuditRecord) -> Result<(), Rejection> {
    let Actor::SignedIn { principal, .. } = &record.by else { return Ok(()) };
    let Some(detail) = PolicyDetail::of(record) else { return Ok(()) };
    if !tables::ACCESS_POLICY.has(context.rows, context.account, detail.policy.as_bytes()) {
        return Ok(());
    }

    let who = principal.key();
    let client = record.target.strip_prefix("client/").unwrap_or_default();
    let address = detail.address.or(record.origin.address.as_deref()).unwrap_or("unknown");
    for (list, value) in
        [(PRINCIPALS, who.as_slice()), (TARGETS, client.as_bytes()), (ADDRESSES, address.as_bytes())]
    {
        let prefix = prefix_of(detail.policy, list);
        let key = [prefix.as_slice(), value].concat();
        if tables::POLICY_REPORT.has(context.rows, context.account, &key)
            || tables::POLICY_REPORT.count(context.rows, context.account, &prefix, MAX_ENTRIES) < MAX_ENTRIES
        {
            expiry::put(context, &tables::POLICY_REPORT, &key, &LastSeen(record.at))?;
        }
    }
    Ok(())
}

pub(super) fn forget(context: &mut Context<'_>, name: &PolicyName) -> Result<(), Rejection> {
    let prefix = prefix_of(name.as_str(), &[]);
    for (key, _) in
        tables::POLICY_REPORT.scan(context.rows, context.account, &prefix, None, 3 * MAX_ENTRIES)?
    {
        expiry::delete(context, &tables::POLICY_REPORT, &key)?;
    }
    Ok(())
}

fn read_list<T>(
    rows: &dyn Read,
    account: AccountId,
    prefix: &[u8],
    now: Timestamp,
    parse: impl Fn(&[u8]) -> Option<T>,
) -> Result<Vec<Entry<T>>, Rejection> {
    let mut entries = Vec::new();
    for (key, row) in tables::POLICY_REPORT.scan(rows, account, prefix, None, MAX_ENTRIES)? {
        if now < row.value.expires_at() {
            let value = parse(key.get(prefix.len()..).unwrap_or_default()).ok_or(Rejection::Damaged)?;
            entries.push(Entry { value, last_at: row.value.0 });
        }
    }

    entries.sort_by_key(|entry| Reverse(entry.last_at));
    Ok(entries)
}

fn prefix_of(policy: &str, list: &[u8]) -> Vec<u8> {
    [policy.as_bytes(), b"\0".as_slice(), list].concat()
}
