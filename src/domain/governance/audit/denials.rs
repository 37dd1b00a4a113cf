//! The log of denials: copies of the denied sign-ins in the trail of checks, for webhooks, feeds and exports.
//!
//! # Why they are copied
//! In a busy account, permission checks push a denial out of its trail within seconds, before a receiver that was down is back.
//! The copies have their own numbers and their own limit, so they neither yield to checks nor displace changes.
//!
//! A copy keeps the hash of its original, which identifies the event in both logs. `previous` is that of the copy before it.

use super::search::{NotHere, Records};
use super::{AuditHead, AuditRecord};
use crate::access_policy::report::{DENIED, REPORTED};
use crate::hook;
use crate::rows::tables;
use crate::sign_in::failures::{self, ACCESS_DENIED, LDAP_BIND, SIGN_IN_DENIED};
use crate::{AccountId, Context, Read, Rejection, level};

/// The denials of an account. All of them are rows.
#[derive(Clone, Copy)]
pub struct Denials<'r> {
    pub rows: &'r dyn Read,
    pub account: AccountId,
}

impl Records for Denials<'_> {
    fn at(&mut self, sequence: u64) -> Result<AuditRecord, NotHere> {
        let row = tables::DENIAL.get(self.rows, self.account, &sequence.to_be_bytes())?;
        Ok(row.ok_or(Rejection::Damaged)?.value)
    }
}

/// The most denials that an account keeps.
pub const MAX_DENIALS: u64 = 10_000;
/// The target of an `audit.lose` that counts denials.
pub const LOST_TARGET: &str = "denials";
/// The key of the log's ends, beside those of the trails.
const HEAD: &[u8] = b"d";

/// Whether a record of the trail of checks belongs into this log.
pub fn is_denial(action: &str, target: &str, success: bool) -> bool {
    match action {
        ACCESS_DENIED | SIGN_IN_DENIED | LDAP_BIND => !success,
        DENIED | REPORTED | hook::DENIED | hook::FAILED | hook::REPORTED => true,
        "audit.lose" => target == LOST_TARGET,
        _ => false,
    }
}

/// The two ends of the log; zeros if it is empty.
pub fn head(rows: &dyn Read, account: AccountId) -> Result<AuditHead, Rejection> {
    Ok(tables::AUDIT_HEAD.get(rows, account, HEAD)?.map_or_default(|row| row.value))
}

/// Copies a new record of the trail of checks, if it is a denial.
pub(super) fn note(context: &mut Context<'_>, record: &AuditRecord) -> Result<(), Rejection> {
    if context.level < level::SIEM_EVENTS || !is_denial(&record.action, &record.target, record.success) {
        return Ok(());
    }

    let mut head = head(context.rows, context.account)?;
    let copy = AuditRecord { sequence: head.sequence + 1, previous: head.hash, ..record.clone() };
    tables::DENIAL.put(context.rows, context.account, &copy.sequence.to_be_bytes(), &copy)?;

    head.sequence = copy.sequence;
    head.hash = copy.hash;
    head.first = head.first.max(1);
    forget_oldest(context, &mut head)?;
    tables::AUDIT_HEAD.put(context.rows, context.account, HEAD, &head)
}

fn forget_oldest(context: &mut Context<'_>, head: &mut AuditHead) -> Result<(), Rejection> {
    let kept_for = failures::kept_for(context.rows, context.account, context.at)?;

    for _ in 0..super::FORGOTTEN_PER_RECORD {
        let key = head.first.to_be_bytes();
        let Some(oldest) = tables::DENIAL.get(context.rows, context.account, &key)? else { break };
        if head.sequence - head.first < MAX_DENIALS && context.at <= oldest.value.at.plus(kept_for) {
            break;
        }

        tables::DENIAL.delete(context.rows, context.account, &key);
        head.first += 1;
        head.anchor = oldest.value.hash;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::audit::{self, Observation, Trail};
    use crate::authority::Caller;
    use crate::testing::MemoryRows;
    use crate::{Actor, Origin, Timestamp};

    const ACCOUNT: AccountId = AccountId::DEFAULT;

    fn record(rows: &mut MemoryRows, level: u32, day: u64, action: &str, times: u64) {
        let origin = Origin::default();
        let seen = Observation {
            trail: Trail::Checks,
            by: Actor::Anonymous,
            origin: origin.clone(),
            action: action.to_owned(),
            target: "client/wiki".to_owned(),
            success: false,
            detail: String::new(),
            count: 1,
            used: None,
        };

        let at = Timestamp(day * 86_400_000);
        let caller = Caller::System;
        let mut context = Context {
            rows,
            level,
            account: ACCOUNT,
            at,
            revision: 1,
            caller: &caller,
            origin: &origin,
            address: None,
        };
        for _ in 0..times {
            audit::write(&mut context, seen.clone()).unwrap();
        }
    }

    fn ends(rows: &MemoryRows) -> (u64, u64) {
        let head = head(rows, ACCOUNT).unwrap();
        (head.first, head.sequence)
    }

    #[test]
    fn a_denial_outlasts_a_flood_of_checks() {
        let mut rows = MemoryRows::default();
        record(&mut rows, level::LEVEL, 1, ACCESS_DENIED, 1);
        let original = audit::get(&rows, ACCOUNT, Trail::Checks, 1).unwrap().unwrap();

        record(&mut rows, level::LEVEL, 1, "check.permission", 10_001);

        assert_eq!(audit::get(&rows, ACCOUNT, Trail::Checks, 1), Ok(None));
        assert_eq!(ends(&rows), (1, 1));
        assert_eq!(Denials { rows: &rows, account: ACCOUNT }.at(1), Ok(original));
    }

    #[test]
    fn denials_are_limited_by_number_and_age() {
        let mut rows = MemoryRows::default();
        record(&mut rows, level::LEVEL, 1, ACCESS_DENIED, 1);
        record(&mut rows, level::LEVEL, 32, ACCESS_DENIED, 1);
        assert_eq!(ends(&rows), (2, 2));

        record(&mut rows, level::LEVEL, 32, LDAP_BIND, MAX_DENIALS);
        assert_eq!(ends(&rows), (3, MAX_DENIALS + 2));
        assert!(!tables::DENIAL.has(&rows, ACCOUNT, &2_u64.to_be_bytes()));
    }

    #[test]
    fn nothing_is_copied_during_an_upgrade() {
        let mut rows = MemoryRows::default();
        record(&mut rows, level::SIEM_EVENTS - 1, 1, ACCESS_DENIED, 1);
        assert_eq!(ends(&rows), (0, 0));
    }
}
