//! The checks that a condition has denied, or would have. They are counted from audit records, because the trail of checks may keep
//! those for only seconds.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ConditionName;
use crate::audit::AuditRecord;
use crate::decision::Verdict;
use crate::rows::tables;
use crate::{AccountId, Context, Read, Rejection, Timestamp, level};

/// Since the last change of the condition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConditionReport {
    /// The number of checks, by the days since 1970.
    pub days: BTreeMap<u64, u64>,
    /// The last different checks, newest first.
    pub recent: Vec<ReportedCheck>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedCheck {
    pub at: Timestamp,
    /// As in its audit record, such as `record/42 record:write for user/ID`.
    pub target: String,
}

const KEPT_DAYS: u64 = 7;
const KEPT_CHECKS: usize = 20;
const DAY_MS: u64 = 86_400_000;

// `apply` reads these texts, so a change of them needs a feature level.
const DENIED: &str = "failed condition: ";
const REPORTED: &str = "failed report-only condition: ";

impl ConditionReport {
    pub fn count(&self) -> u64 {
        self.days.values().sum()
    }

    fn forget_old(&mut self, now: Timestamp) {
        let first_day = (now.0 / DAY_MS).saturating_sub(KEPT_DAYS - 1);
        self.days.retain(|day, _| *day >= first_day);
        self.recent.retain(|check| check.at.0 / DAY_MS >= first_day);
    }
}

/// The last 7 days.
pub fn of(
    rows: &dyn Read,
    account: AccountId,
    name: &ConditionName,
    now: Timestamp,
) -> Result<ConditionReport, Rejection> {
    let mut report = tables::CONDITION_REPORT
        .get(rows, account, name.as_str().as_bytes())?
        .map_or_default(|row| row.value);
    report.forget_old(now);
    Ok(report)
}

/// The detail of a check's audit record.
pub fn describe_failed(Verdict { decision, failed }: &Verdict) -> String {
    if failed.is_empty() {
        return String::new();
    }
    let names: Vec<_> = failed.iter().take(super::MAX_PER_PERMISSION).map(ConditionName::as_str).collect();
    [if decision.is_allowed() { REPORTED } else { DENIED }, &names.join(", ")].concat()
}

/// Counts a new record of the trail of checks, if it names conditions that still exist.
pub(crate) fn note(context: &mut Context<'_>, record: &AuditRecord) -> Result<(), Rejection> {
    let names = record.detail.split_once(DENIED).or_else(|| record.detail.split_once(REPORTED));
    let Some((_, names)) =
        names.filter(|_| record.action.starts_with("check.") && context.level >= level::CONDITIONS)
    else {
        return Ok(());
    };

    for name in names.split(", ").filter_map(|name| ConditionName::parse(name).ok()) {
        let key = name.as_str().as_bytes();
        if !tables::CONDITION.has(context.rows, context.account, key) {
            continue;
        }

        let mut report = of(context.rows, context.account, &name, record.at)?;
        let count = report.days.entry(record.at.0 / DAY_MS).or_default();
        *count = count.saturating_add(record.count.into());
        report.recent.retain(|check| check.target != record.target);
        report.recent.insert(0, ReportedCheck { at: record.at, target: record.target.clone() });
        report.recent.truncate(KEPT_CHECKS);
        tables::CONDITION_REPORT.put(context.rows, context.account, key, &report)?;
    }
    Ok(())
}
