//! Compares how each table is restored with `tables.golden`, where a reviewer sees it at a glance.

use std::fmt::Write as _;

use super::DROPPED_TAGS;
use super::merge::{CLUSTER_TAGS, CREDENTIAL_TAGS};
use super::present::times::{TABLES, Times};
use crate::rows::tables::OF_ACCOUNTS;

#[test]
fn each_table_keeps_its_tag_level_and_restore_rule() {
    let mut lines = Vec::new();
    for (name, times) in TABLES {
        let times = match times {
            Times::None => "none",
            Times::Dropped => "dropped",
            Times::Move(_) => "shift",
        };
        let (scope, tag) = tag_of(name);
        let (level, restore) = if scope == 'a' {
            let kind = OF_ACCOUNTS.iter().find(|kind| kind.tag == tag).unwrap();
            (kind.since.to_string(), restore_of(tag))
        } else {
            ("-".to_owned(), "-")
        };
        lines.push(format!("{scope}{tag:02x} {name:20} {level:5} {restore:12} {times}"));
    }
    lines.sort();
    let mut text = format!("tag {:20} level restore      times\n", "table");
    for line in lines {
        writeln!(text, "{line}").unwrap();
    }
    crate::tests::golden::compare("tables.golden", &text);
}

/// `a` for a table of accounts or `g` for a global one, and the tag: from the key of the sample row.
fn tag_of(table: &str) -> (char, u8) {
    let start = format!("row/{table} ");
    let key = include_str!("../tests/golden/golden.txt").lines().find_map(|line| line.strip_prefix(&start));
    let key =
        key.unwrap_or_else(|| panic!("golden.txt has no row of {table}: write it, then run this again"));
    let (scope, rest) = key.strip_prefix("a/account/").map_or(('g', &key[2..]), |rest| ('a', rest));
    (scope, u8::from_str_radix(&rest[..2], 16).unwrap())
}

fn restore_of(tag: u8) -> &'static str {
    if DROPPED_TAGS.contains(&tag) && CLUSTER_TAGS.contains(&tag) {
        "only-current"
    } else if DROPPED_TAGS.contains(&tag) {
        "never"
    } else if CREDENTIAL_TAGS.contains(&tag) {
        "merge"
    } else if CLUSTER_TAGS.contains(&tag) {
        "keep-current"
    } else {
        "from-backup"
    }
}
