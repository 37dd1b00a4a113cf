//! Checks each table by its sample row: its line in `tables.golden`, and that its sealed secrets are found.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::{SampleRow, compare, sample_rows, samples};
use crate::restore::present::Times;
use crate::restore::{Renewal, RestoredRow, renew, sealed_in};
use crate::rows::RestoreRule;
use crate::rows::tables::OF_ACCOUNTS;
use crate::testing::MemoryRows;
use crate::{AccountId, Read, Rows, reseal};

#[test]
fn each_table_keeps_its_tag_level_and_restore_rule() {
    let mut lines = BTreeSet::new();
    for table in OF_ACCOUNTS {
        let (name, tag, level) = (table.name, table.tag, table.since);
        let sample = sample_rows().find(|sample| sample.table == name);
        let sample = sample.unwrap_or_else(|| panic!("golden.txt has no row of {name}"));
        let restore = match table.restore {
            RestoreRule::FromBackup => "from-backup",
            RestoreRule::KeepCurrent => "keep-current",
            RestoreRule::OnlyCurrent => "only-current",
            RestoreRule::Merge => "merge",
            RestoreRule::Never => "never",
        };
        let times = match table.times {
            Times::None => "none",
            Times::Dropped => "dropped",
            Times::Shift(_) => "shift",
        };
        assert!(times != "dropped" || is_dropped(&sample), "a new cluster keeps the rows of {name}");
        lines.insert(format!("a{tag:02x} {name:20} {level:<5} {restore:12} {times}"));
    }
    for sample in sample_rows().filter(|sample| sample.is_global) {
        let times = if is_dropped(&sample) { "dropped" } else { "none" };
        lines.insert(format!("g{:02x} {:20} {:5} {:12} {times}", sample.key[1], sample.table, "-", "-"));
    }
    let mut text = format!("tag {:20} level restore      times\n", "table");
    for line in lines {
        writeln!(text, "{line}").unwrap();
    }
    compare("tables.golden", &text);
}

/// A secret that `reseal::list` omits is lost when the old key is removed. One that `sealed_in` omits is restored even if no
/// node can decrypt it.
#[test]
fn resealing_and_restoring_find_all_sealed_secrets() {
    let encoded = postcard::to_vec(&samples::sealed()).unwrap();
    let mut total = 0;
    for sample in sample_rows() {
        let sealed = sample.value.windows(encoded.len()).filter(|bytes| *bytes == encoded).count();
        total += sealed;
        let account = if sample.is_global { AccountId::CLUSTER } else { samples::account() };
        let listed = reseal::list(&only(&sample), account).unwrap();
        assert_eq!(listed.len(), sealed, "reseal::list, {}", sample.table);
        if !sample.is_global {
            let found = sealed_in(&RestoredRow { key: sample.key, value: sample.value });
            assert_eq!(found.is_some(), sealed > 0, "restore::sealed_in, {}", sample.table);
        }
    }
    assert!(total >= 7, "the samples contain only {total} sealed secrets");
}

fn only(sample: &SampleRow) -> MemoryRows {
    let mut rows = MemoryRows::of_the_first_release();
    rows.put(&sample.key_in(samples::account()), &sample.value);
    rows
}

/// Whether a cluster that is created from a backup deletes the row.
fn is_dropped(sample: &SampleRow) -> bool {
    let mut rows = only(sample);
    renew(&mut rows, samples::at(), 1, Renewal::Restored { keep_api_keys: true }, "").unwrap();
    rows.get(&sample.key_in(samples::account())).is_none()
}
