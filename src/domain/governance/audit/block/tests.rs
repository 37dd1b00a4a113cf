use super::*;
use crate::audit::search::Pattern;
use crate::{Principal, SessionId, UserId};

const CHAIN: Chain = Chain { account: AccountId::DEFAULT, trail: Trail::Checks };

/// A block of `count` records from number `first` on. Each record has a different target.
fn block(first: u64, count: u64, detail: impl Fn(u64) -> String) -> Block {
    let mut records = Vec::new();
    let mut previous = [7; 32];
    for sequence in first..first + count {
        let principal = Principal::User(UserId::new(uuid::Uuid::from_u128(sequence.into())));
        let mut record = AuditRecord {
            sequence,
            at: Timestamp(sequence * 10),
            revision: sequence + 5,
            by: Actor::SignedIn { principal, session: SessionId::new(uuid::Uuid::nil()) },
            origin: Origin { address: Some("::1".to_owned()), agent: None },
            action: "user.create".to_owned(),
            target: format!("user/{sequence}"),
            success: true,
            detail: detail(sequence),
            count: 1,
            previous,
            hash: [0; 32],
        };
        record.hash = CHAIN.hash_of(&record);
        previous = record.hash;
        records.push(record);
    }
    Block { records }
}

/// Text that compresses badly.
fn noise(seed: u64) -> String {
    let mut hash = CHAIN.hash_of(&AuditRecord { sequence: seed, ..NO_RECORD.clone() });
    let mut text = String::new();
    for _ in 0..50 {
        text.extend(hash.iter().map(|byte| char::from(byte & 0x7f)));
        hash = CHAIN.hash_of(&AuditRecord { hash: [0; 32], previous: hash, ..NO_RECORD.clone() });
    }
    text
}

#[test]
fn a_record_leads_to_its_file() {
    for (sequence, number) in [(1, 0), (1_024, 0), (1_025, 1), (43_009, 42), (44_032, 42), (44_033, 43)] {
        assert_eq!(number_of(sequence), number, "{sequence}");
    }
    let account = AccountId::parse("123456789012").unwrap();
    assert_eq!(name_of(account, Trail::Acts, 42), "123456789012/a/0000002a");
    assert_eq!(name_of(AccountId::CLUSTER, Trail::Checks, 0), "000000000000/c/00000000");
}

#[test]
fn a_file_is_known_by_its_name() {
    for number in [0, 42, 0xffff_ffff, 0x1_0000_0000] {
        for trail in [Trail::Acts, Trail::Checks] {
            let chain = Chain { trail, ..CHAIN };
            assert_eq!(block_of(&name_of(chain.account, trail, number)), Some((chain, number)));
        }
    }
    for other in [
        "",
        "123456789012/a",
        "123456789012/b/0000002a",
        "123456789012/a/2a",
        "123456789012/a/0000002A",
        "123456789012/a/+000002a",
        "123456789012/a/0000002ashort",
        "default/a/0000002a",
        "x/123456789012/a/0000002a",
    ] {
        assert_eq!(block_of(other), None, "{other}");
    }
}

#[test]
fn a_block_is_read_as_it_was_written() {
    let same = |_: u64| "the same for all".to_owned();
    for block in [
        block(1, 1, same),
        block(1_024, 1, same),
        block(1_025, RECORDS, same),
        block(2_000, 10, noise),
        block(2_000, 10, |_| String::new()),
    ] {
        let bytes = block.encode();
        assert_eq!(Block::decode(CHAIN, &bytes).as_ref(), Some(&block));
        let head = BlockHead::read(&bytes[..HEAD_BYTES]).unwrap();
        let (first, last) = (block.first(), block.last());
        assert_eq!((head.first, head.first_at, head.before), (first.sequence, first.at, first.previous));
        assert_eq!((head.last, head.last_at, head.hash), (last.sequence, last.at, last.hash));
    }
}

#[test]
fn what_is_no_block_of_the_trail_is_not_read() {
    let whole = block(5, 4, |sequence| sequence.to_string());
    let bytes = whole.encode();
    for chain in [Chain { trail: Trail::Acts, ..CHAIN }, Chain { account: AccountId::CLUSTER, ..CHAIN }] {
        assert_eq!(Block::decode(chain, &bytes), None);
    }
    for length in 0..bytes.len() {
        assert_eq!(Block::decode(CHAIN, &bytes[..length]), None, "{length} bytes");
    }
    assert_eq!(Block::decode(CHAIN, &[&bytes[..], &[0]].concat()), None);
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 0x11;
        let read = Block::decode(CHAIN, &changed);
        // If the block still decodes, its records must be unchanged, whatever the head says about times and
        // words.
        assert!(read.is_none_or(|read| read == whole), "byte {at}");
    }
    // No file contains records of two blocks, or none.
    assert_eq!(Block::decode(CHAIN, &block(RECORDS, 2, |_| String::new()).encode()), None);
    assert_eq!(Block::decode(CHAIN, &Block { records: Vec::new() }.encode()), None);
}

fn target(text: &str) -> Wanted {
    Wanted { target: Some(Pattern::parse(text)), ..Wanted::default() }
}

#[test]
fn few_full_blocks_seem_to_have_what_they_have_not() {
    let head = BlockHead::read(&block(1, RECORDS, |_| String::new()).encode()).unwrap();
    let seems_there = |number: &u64| head.skips(1, &target(&format!("user/{number}"))).is_none();
    assert_eq!((1..=RECORDS).filter(seems_there).count(), 1_024);
    let in_vain = (RECORDS + 1..=RECORDS + 2_000).filter(seems_there).count();
    assert!(in_vain < 60, "{in_vain}");
}

#[test]
fn a_head_tells_what_is_in_no_record() {
    let head = BlockHead::read(&block(5, 4, |_| String::new()).encode()).unwrap();
    for (sequence, target, skipped) in [
        (5, target("user/7"), None),
        (5, target("user/9"), Some(8)),
        (8, target("user/9"), Some(8)),
        (4, target("user/9"), None),
        (9, target("user/9"), None),
    ] {
        assert_eq!(head.skips(sequence, &target), skipped, "{sequence} {target:?}");
    }
    // The records have times from 50 to 80.
    for (sequence, moment, is_before) in
        [(5, 81, Some(true)), (5, 80, None), (8, 51, None), (8, 50, Some(false)), (4, 99, None), (9, 1, None)]
    {
        assert_eq!(head.is_before(sequence, Timestamp(moment)), is_before, "{sequence} {moment}");
    }
}
