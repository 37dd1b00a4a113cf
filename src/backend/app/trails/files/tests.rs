//! Tests the files of a node that was always available, and of one that was away.

use conclave_cluster::testing::files_in_memory;

use super::*;
use crate::domain::audit::released::MAX_RELEASED;
use crate::domain::audit::{Observation, Trail, TrailCommand};
use crate::domain::testing::MemoryRows;
use crate::domain::{AccountId, Action, Actor, Command, Origin, Timestamp};

pub(in crate::app::trails) const CHAIN: Chain = Chain { account: AccountId::CLUSTER, trail: Trail::Checks };

fn files() -> TrailFiles {
    TrailFiles::new(files_in_memory(), CHAIN, Arc::default())
}

pub(in crate::app::trails) fn apply(rows: &mut MemoryRows, at: Timestamp, action: Action) {
    let (by, origin) = (Actor::System, Origin::default());
    rows.apply(at, &Command { account: CHAIN.account, by, origin, expect: Vec::new(), action }).unwrap();
}

/// A trail with this number of records.
pub(in crate::app::trails) fn trail(records: u64) -> MemoryRows {
    let mut rows = MemoryRows::default();
    let seen = |number: &u64| Observation {
        trail: CHAIN.trail,
        by: Actor::System,
        origin: Origin::default(),
        action: "see".to_owned(),
        target: format!("thing/{number}"),
        success: true,
        detail: String::new(),
        count: 1,
        used: None,
    };
    for some in (1..=records).collect::<Vec<_>>().chunks(250) {
        apply(&mut rows, Timestamp(1), Action::Observe(some.iter().map(seen).collect()));
    }
    rows
}

pub(in crate::app::trails) fn at(rows: &MemoryRows, sequence: u64) -> Released {
    mark(&audit::get(rows, CHAIN.account, CHAIN.trail, sequence).unwrap().unwrap())
}

pub(in crate::app::trails) fn release(rows: &mut MemoryRows, upto: u64) {
    let mut last = released(rows, CHAIN.account, CHAIN.trail).unwrap().sequence;
    while last < upto {
        last = upto.min(last + MAX_RELEASED);
        let hash = at(rows, last).hash;
        let command = TrailCommand::Release { trail: CHAIN.trail, upto: last, hash, nodes: 0 };
        apply(rows, Timestamp(1), Action::Trail(command));
    }
}

fn extent(rows: &MemoryRows) -> Extent {
    Extent::of(rows, CHAIN).unwrap()
}

/// The first and the last record of each existing block.
fn held(files: &TrailFiles) -> Vec<(u64, u64)> {
    let blocks = files.numbers().unwrap().into_iter().map(|number| files.read(number).unwrap().unwrap());
    blocks.map(|block| (block.first().sequence, block.last().sequence)).collect()
}

#[test]
fn what_is_stored_in_steps_is_one_trail() {
    let (mut rows, files) = (trail(3_000), files());
    assert!(files.missing(&extent(&rows)).unwrap().is_empty());
    for (upto, expected) in [
        (1_500, &[(1, 1_024), (1_025, 1_500)][..]),
        (1_600, &[(1, 1_024), (1_025, 1_600)]),
        (2_600, &[(1, 1_024), (1_025, 2_048), (2_049, 2_600)]),
    ] {
        let last = at(&rows, upto);
        for _ in 0..2 {
            assert_eq!(files.store(&rows, &last).unwrap(), Stored::All);
            assert_eq!(held(&files), expected);
        }
        release(&mut rows, upto);
        assert_eq!(files.store(&rows, &last).unwrap(), Stored::All, "asked again by the next leader");
        assert!(files.missing(&extent(&rows)).unwrap().is_empty());
    }
    let another = Released { hash: [1; 32], ..at(&rows, 2_700) };
    assert!(files.store(&rows, &another).is_err());
    assert_eq!(held(&files).last(), Some(&(2_049, 2_600)));
}

#[test]
fn a_node_that_was_away_copies_what_the_hashes_prove() {
    let (mut rows, whole, torn) = (trail(3_000), files(), files());
    for files in [&whole, &torn] {
        files.store(&rows, &at(&rows, 1_500)).unwrap();
    }
    release(&mut rows, 1_500);
    whole.store(&rows, &at(&rows, 2_600)).unwrap();
    release(&mut rows, 2_600);

    // The file that ends early does not count as complete. This check writes nothing, because the disk may be full.
    let names = torn.names().unwrap();
    assert_eq!(torn.missing(&extent(&rows)).unwrap(), BTreeSet::from([1, 2]));
    assert_eq!(torn.names().unwrap(), names);
    let short = torn.read(1).unwrap().unwrap();
    assert_eq!((short.first().sequence, short.last().sequence), (1_025, 1_500), "nobody else may have it");
    assert_eq!(torn.store(&rows, &at(&rows, 2_700)).unwrap(), Stored::Lacks(2));
    let released = extent(&rows).released;
    assert_eq!(torn.proof_of(1, released).unwrap(), None, "the newest comes first");
    for number in [2, 1] {
        let proof = torn.proof_of(number, released).unwrap().unwrap();
        let sent = |number| whole.bytes(number).unwrap().unwrap();
        assert_eq!(torn.take(number, &sent(0), proof).unwrap(), None, "another block");
        assert_eq!(torn.take(number, b"nothing", proof).unwrap(), None);
        assert_eq!(torn.take(number, &sent(number), proof).unwrap(), Some(number * RECORDS + 1));
    }
    assert!(torn.missing(&extent(&rows)).unwrap().is_empty());
    assert_eq!(torn.names().unwrap().len(), 3, "the short one is gone");
    assert_eq!(torn.store(&rows, &at(&rows, 2_700)).unwrap(), Stored::All);
    // A block that arrives late does not replace one that goes further.
    assert!(torn.take(2, &whole.bytes(2).unwrap().unwrap(), Proof::Has(released)).unwrap().is_some());
    assert_eq!(held(&torn), [(1, 1_024), (1_025, 2_048), (2_049, 2_700)]);
}

#[test]
fn a_request_with_older_rows_takes_nothing_out_of_a_file() {
    let (rows, files) = (trail(2_600), files());
    for upto in [2_600, 2_500] {
        assert_eq!(files.store(&rows, &at(&rows, upto)).unwrap(), Stored::All);
        assert_eq!(held(&files).last(), Some(&(2_049, 2_600)));
    }
}

#[test]
fn what_is_over_is_taken_out_of_the_files() {
    let (rows, files) = (trail(2_500), files());
    files.store(&rows, &at(&rows, 2_500)).unwrap();
    files.forget(1).unwrap();
    files.blobs.put(&files.short_name(0), b"short").unwrap();
    files.forget(1_500).unwrap();
    assert_eq!(files.names().unwrap().len(), 2);
    assert_eq!(held(&files), [(1_500, 2_048), (2_049, 2_500)]);
    files.forget(2_049).unwrap();
    assert_eq!(held(&files), [(2_049, 2_500)]);
    files.forget(2_501).unwrap();
    assert!(held(&files).is_empty());
}

/// The file of a block, as another node sends it.
fn sent(files: &TrailFiles, number: u64) -> Vec<u8> {
    files.bytes(number).unwrap().unwrap()
}

#[test]
fn behind_a_lost_block_one_that_is_whole_is_taken() {
    let (mut rows, others, own) = (trail(3_000), files(), files());
    others.store(&rows, &at(&rows, 3_000)).unwrap();
    release(&mut rows, 3_000);
    let extent = extent(&rows);
    // The caller knows whether the next block is lost.
    assert_eq!(own.proof_of(0, extent.released).unwrap(), None);
    assert_eq!(own.take(0, &sent(&others, 2), Proof::Whole).unwrap(), None);
    assert_eq!(own.take(0, &sent(&others, 0), Proof::Whole).unwrap(), Some(1));
    assert!(own.is_whole(0, &extent).unwrap());
    own.take(2, &sent(&others, 2), Proof::Has(extent.released)).unwrap().unwrap();
    assert_eq!(own.missing(&extent).unwrap(), BTreeSet::from([1]));
    // The lost block comes back.
    let proof = own.proof_of(1, extent.released).unwrap().unwrap();
    own.take(1, &sent(&others, 1), proof).unwrap().unwrap();
    assert!((0..3).all(|number| own.is_whole(number, &extent).unwrap()));
}

#[test]
fn a_file_that_does_not_lead_to_the_next_is_replaced() {
    let (mut rows, files) = (trail(2_500), files());
    files.store(&rows, &at(&rows, 2_500)).unwrap();
    release(&mut rows, 2_500);
    let (extent, right) = (extent(&rows), sent(&files, 1));
    // For example, the file is from before the cluster was recovered.
    let mut parted = files.read(1).unwrap().unwrap();
    let last = parted.records.last_mut().unwrap();
    last.target.push('x');
    last.hash = CHAIN.hash_of(last);
    files.blobs.put(&files.name(1), &parted.encode()).unwrap();
    assert!(files.read(1).unwrap().is_some() && !files.is_whole(1, &extent).unwrap());
    let proof = files.proof_of(1, extent.released).unwrap().unwrap();
    assert_eq!(files.take(1, &parted.encode(), proof).unwrap(), None);
    assert_eq!(files.take(1, &right, proof).unwrap(), Some(1_025));
    assert!(files.is_whole(1, &extent).unwrap());
}

#[test]
fn records_leave_the_rows_also_where_the_newest_file_is_lost() {
    let (mut rows, files, away) = (trail(2_000), files(), files());
    away.store(&rows, &at(&rows, 1_500)).unwrap();
    files.store(&rows, &at(&rows, 1_400)).unwrap();
    release(&mut rows, 1_500);
    assert_eq!(files.store(&rows, &at(&rows, 1_600)).unwrap(), Stored::Lacks(1));
    let files = files.without(BTreeSet::from([1]));
    for upto in [1_600, 1_700] {
        assert_eq!(files.store(&rows, &at(&rows, upto)).unwrap(), Stored::All);
        release(&mut rows, upto);
        let parts: Vec<_> = files.heads(1).unwrap().iter().map(|head| (head.first, head.last)).collect();
        assert_eq!(parts, [(1_501, upto), (1_025, 1_400)], "nobody else may have the older ones");
    }
    let here = |sequence| files.bytes_with(sequence).unwrap().is_some();
    assert!(here(1_400) && !here(1_401) && !here(1_500) && here(1_501) && here(1_700) && !here(1_701));
    let extent = extent(&rows);
    assert_eq!(files.missing(&extent).unwrap(), BTreeSet::from([1]));

    // A node that comes back with the beginning has the whole block, and gives it to the others.
    let proof = Proof::Has(extent.released);
    assert_eq!(away.take(1, &sent(&files, 1), proof).unwrap(), Some(1_025));
    assert_eq!(files.take(1, &sent(&away, 1), proof).unwrap(), Some(1_025));
    for files in [&files, &away] {
        assert!(files.missing(&extent).unwrap().is_empty());
        assert_eq!((held(files), files.names().unwrap().len()), (vec![(1, 1_024), (1_025, 1_700)], 2));
    }
}
