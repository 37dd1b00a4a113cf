//! A complete audit log is accepted; one that was changed anywhere is refused.

use serde_json::{Value, json};

use super::*;
use crate::app::record::TrailName;
use crate::domain::audit::{AuditHead, AuditRecord, Trail};
use crate::domain::{Actor, Origin, Principal, SecretHash, SessionId, Timestamp, UserId};

const ACCOUNT: &str = "123456789012";

fn account() -> AccountId {
    AccountId::parse(ACCOUNT).unwrap()
}

/// Records after some older ones were removed. Every member has a value in at least one of them.
fn records(first: u64, count: u64) -> (AuditHead, Vec<AuditRecord>) {
    let chain = Chain { account: account(), trail: Trail::Acts };
    let anchor = if first == 1 { [0; 32] } else { [7; 32] };
    let mut previous = anchor;
    let mut records = Vec::new();
    for sequence in first..first + count {
        let uuid = uuid::Uuid::from_u128(sequence.into());
        let by = match sequence % 4 {
            0 => Actor::Anonymous,
            1 => {
                let principal = Principal::User(UserId::new(uuid));
                Actor::SignedIn { principal, session: SessionId::new(uuid) }
            }
            2 => Actor::System,
            _ => Actor::KeyHolder(SecretHash::new([9; 32])),
        };
        let mut record = AuditRecord {
            sequence,
            at: Timestamp(1_800_000_000_000 + sequence * 10),
            revision: 2 * sequence,
            by,
            origin: Origin { address: Some("10.0.0.1".to_owned()), agent: Some("curl".to_owned()) },
            action: "user.create".to_owned(),
            target: format!("user/{sequence}"),
            success: sequence % 2 == 0,
            detail: "a detail".to_owned(),
            count: 3,
            previous,
            hash: [0; 32],
        };
        record.hash = chain.hash_of(&record);
        previous = record.hash;
        records.push(record);
    }
    (AuditHead { sequence: first + count - 1, hash: previous, first, anchor }, records)
}

/// The lines of an exported file.
pub(in crate::audit) fn lines(first: u64, count: u64) -> Vec<Value> {
    let (head, records) = records(first, count);
    let chain = Chain { account: account(), trail: Trail::Acts };
    let head = HeadView::new(account(), TrailName::Acts, &head);
    let first = json!(FirstLine { format: FORMAT.to_owned(), head });
    let records = records.into_iter().map(|record| json!(RecordView::whole(chain, record)));
    std::iter::once(first).chain(records).collect()
}

fn text(lines: &[Value]) -> String {
    lines.iter().map(Value::to_string).collect::<Vec<_>>().join("\n") + "\n"
}

fn verdict(lines: &[Value], known_hash: Option<&str>) -> Result<Unbroken, Broken> {
    let text = text(lines);
    check(text.as_bytes(), known_hash)
}

#[test]
fn a_whole_trail_is_told_of() {
    for (first, count) in [(1, 9), (40, 9)] {
        let lines = lines(first, count);
        let hash = lines[3]["hash"].as_str().unwrap();
        let whole = verdict(&lines, Some(&hash.to_uppercase())).unwrap();
        assert_eq!((whole.records, whole.matching), (count, Some(first + 2)));
        let told = whole.to_string();
        for part in
            ["acts of 123456789012: 9 records", "2027-01-15T08:00:00", "unbroken", "all records before it"]
        {
            assert!(told.contains(part), "{part}: {told}");
        }
        assert_eq!(told.contains("no longer retained"), first > 1);
    }
    let empty = json!({"format": FORMAT, "head": {
        "account": ACCOUNT, "trail": "checks", "sequence": 0, "hash": ZEROS, "first": 0, "anchor": ZEROS}});
    let whole = verdict(&[empty], None).unwrap();
    assert!(whole.to_string().starts_with("checks of 123456789012: 0 records\nunbroken"), "{whole}");
}

/// Different values of the same type.
fn others(value: &Value) -> Vec<Value> {
    match value {
        Value::String(text) => {
            let mut flipped = text.clone();
            let last = flipped.pop().unwrap();
            flipped.push(if last == 'a' { 'b' } else { 'a' });
            vec![
                json!(flipped),
                json!(format!("{text}x")),
                json!(""),
                Value::Null,
                json!(text.to_uppercase()),
            ]
            .into_iter()
            .filter(|other| other != value)
            .collect()
        }
        Value::Number(number) => vec![json!(number.as_u64().unwrap() + 1), json!(0)],
        Value::Bool(truth) => vec![json!(!truth)],
        Value::Null | Value::Array(_) | Value::Object(_) => panic!("no such member"),
    }
}

#[test]
fn a_change_of_any_member_of_any_record_is_found() {
    let lines = lines(1, 8);
    let mut changed = 0;
    for at in 1..lines.len() {
        for (member, value) in lines[at].as_object().unwrap() {
            for other in others(value) {
                let mut tampered = lines.clone();
                tampered[at][member] = other.clone();
                assert!(verdict(&tampered, None).is_err(), "record {at}: {member} as {other}");
                changed += 1;
            }
            let mut tampered = lines.clone();
            tampered[at].as_object_mut().unwrap().remove(member);
            assert!(verdict(&tampered, None).is_err(), "record {at} without {member}");
        }
        let mut tampered = lines.clone();
        tampered[at]["more"] = json!(1);
        assert!(verdict(&tampered, None).is_err(), "record {at} with more");
    }
    assert!(changed > 200, "{changed}");
}

#[test]
fn a_change_of_any_member_of_the_first_line_is_found() {
    for first in [1, 40] {
        let lines = lines(first, 5);
        for (member, value) in lines[0]["head"].as_object().unwrap() {
            for other in others(value) {
                let mut tampered = lines.clone();
                tampered[0]["head"][member] = other.clone();
                assert!(verdict(&tampered, None).is_err(), "{member} as {other}");
            }
        }
        let mut tampered = lines.clone();
        tampered[0]["head"]["trail"] = json!("checks");
        assert!(matches!(verdict(&tampered, None), Err(Broken::Changed(_))), "records of another trail");
        tampered = lines.clone();
        tampered[0]["format"] = json!("conclave audit 2");
        assert!(matches!(verdict(&tampered, None), Err(Broken::NoTrail(_))));
    }
}

#[test]
fn what_is_missing_moved_or_twice_is_found() {
    let lines = lines(1, 6);
    for at in 1..lines.len() {
        let mut without = lines.clone();
        without.remove(at);
        assert!(verdict(&without, None).is_err(), "without record {at}");
        let mut twice = lines.clone();
        twice.insert(at, lines[at].clone());
        assert!(matches!(verdict(&twice, None), Err(Broken::Gap { .. })), "record {at} twice");
        let mut short = lines.clone();
        short.truncate(at);
        assert!(matches!(verdict(&short, None), Err(Broken::WrongEnd { expected: 6, .. })), "cut at {at}");
    }
    for at in 1..lines.len() - 1 {
        let mut swapped = lines.clone();
        swapped.swap(at, at + 1);
        assert!(matches!(verdict(&swapped, None), Err(Broken::Gap { .. })));
    }
    assert!(matches!(check(&b""[..], None), Err(Broken::NoTrail(_))));
    assert!(matches!(check(&b"{}\n"[..], None), Err(Broken::NoTrail(_))));
    let text = text(&lines);
    assert!(check(&text.as_bytes()[..text.len() - 10], None).is_err(), "a torn last line");
}

/// The lines with these records lost, in the format of an export.
fn without(lines: &[Value], lost: &[(usize, usize)]) -> Vec<Value> {
    let mut lines = lines.to_vec();
    for (first, last) in lost.iter().rev() {
        lines.splice(first..=last, [json!({"lost": {"first": first, "last": last}})]);
    }
    lines
}

#[test]
fn a_trail_with_lost_records_is_unbroken_and_not_whole() {
    let lines = lines(1, 9);
    for (lost, told) in [
        (&[(1, 2)][..], &["records 1 to 2"][..]),
        (&[(4, 4)], &["records 4 to 4"]),
        (&[(8, 9)], &["records 8 to 9"]),
        (&[(2, 3), (4, 6)], &["records 2 to 6"]),
        (&[(2, 3), (5, 5), (9, 9)], &["records 2 to 3", "records 5 to 5", "records 9 to 9"]),
        (&[(1, 9)], &["records 1 to 9"]),
    ] {
        let found = verdict(&without(&lines, lost), None).unwrap();
        assert!(!found.is_whole());
        let text = found.to_string();
        let gaps = text.lines().filter_map(|line| line.strip_prefix("NOT WHOLE: the cluster has lost "));
        assert_eq!(gaps.collect::<Vec<_>>(), told, "{text}");
        assert!(text.contains("\nunbroken otherwise"), "{text}");
    }
}

#[test]
fn a_gap_that_does_not_fit_its_records_is_found() {
    let lines = lines(1, 9);
    let gap = |first: u64, last: u64| json!({"lost": {"first": first, "last": last}});
    let mut torn = without(&lines, &[(4, 6)]);
    for (first, last) in [(3, 6), (5, 6), (4, 5), (4, 7), (4, 3), (4, 10), (0, 6), (4, 0), (4, u64::MAX)] {
        torn[4] = gap(first, last);
        let verdict = verdict(&torn, None);
        assert!(matches!(verdict, Err(Broken::NotLost { .. } | Broken::Gap { .. })), "{first} to {last}");
    }
    for no_gap in [json!({"lost": {"first": 4}}), json!({"lost": {"first": 4, "last": 6}, "more": 1})] {
        torn[4] = no_gap;
        assert!(matches!(verdict(&torn, None), Err(Broken::NoRecord { line: 5, .. })));
    }
    // At these positions no record is missing.
    for (at, line) in [(1, gap(1, 1)), (5, gap(5, 5)), (10, gap(9, 9)), (10, gap(10, 10))] {
        let mut wrong = lines.clone();
        wrong.insert(at, line);
        assert!(verdict(&wrong, None).is_err(), "{at}");
    }
}

#[test]
fn a_hash_kept_elsewhere_proves_the_records_back_to_the_last_gap() {
    let lines = lines(1, 9);
    let torn = without(&lines, &[(4, 6)]);
    for (record, proved) in [(2, "all records before it"), (8, "all records after record 6 up to it")] {
        let found = verdict(&torn, lines[record]["hash"].as_str()).unwrap().to_string();
        assert!(found.ends_with(&format!("{proved} are unchanged")), "{found}");
    }
    assert!(matches!(verdict(&torn, lines[5]["hash"].as_str()), Err(Broken::MaybeLost(_))));
}

#[test]
fn a_chain_made_anew_is_found_by_a_hash_kept_elsewhere() {
    let (old, new) = (lines(1, 5), lines(1, 6));
    // The longer chain contains the shorter one, so it has the hash.
    let hash = old[5]["hash"].as_str().unwrap();
    assert_eq!(verdict(&new, Some(hash)).unwrap().matching, Some(5));
    // Another history, with valid hashes in all records.
    let (mut head, mut forged) = records(1, 5);
    let chain = Chain { account: account(), trail: Trail::Acts };
    let mut previous = [0; 32];
    for record in &mut forged {
        record.target = "user/somebody else".to_owned();
        record.previous = previous;
        record.hash = chain.hash_of(record);
        previous = record.hash;
    }
    head.hash = previous;
    let head = HeadView::new(account(), crate::app::record::TrailName::Acts, &head);
    let mut lines = vec![json!(FirstLine { format: FORMAT.to_owned(), head })];
    lines.extend(forged.into_iter().map(|record| json!(RecordView::whole(chain, record))));
    assert!(verdict(&lines, None).is_ok());
    assert!(matches!(verdict(&lines, Some(hash)), Err(Broken::UnknownHash(_))));
}

#[test]
fn time_runs_backwards_only_after_a_restore() {
    let verdict_on = |trail: TrailName, action: &str| {
        let (mut head, mut records) = records(1, 2);
        let chain = Chain { account: account(), trail: trail.into() };
        records[0].hash = chain.hash_of(&records[0]);
        (records[1].at, records[1].revision, records[1].previous) = (Timestamp(1), 1, records[0].hash);
        action.clone_into(&mut records[1].action);
        records[1].hash = chain.hash_of(&records[1]);
        head.hash = records[1].hash;
        let head = HeadView::new(account(), trail, &head);
        let mut lines = vec![json!(FirstLine { format: FORMAT.to_owned(), head })];
        lines.extend(records.into_iter().map(|record| json!(RecordView::whole(chain, record))));
        verdict(&lines, None)
    };
    assert!(matches!(verdict_on(TrailName::Acts, "role.create"), Err(Broken::Backwards(2))));
    // An account that was restored from a cluster with a later time and revision.
    assert!(verdict_on(TrailName::Acts, "account.restore").is_ok());
    assert!(verdict_on(TrailName::Checks, "check.permission").is_ok());
}

/// Four records. The second goes back in revision; it and the third are by `actors`.
fn lines_with_step_back(actors: [Actor; 2], last_action: &str) -> Vec<Value> {
    let (mut head, mut records) = records(1, 4);
    records[0].revision = 789;
    for (record, by) in records[1..].iter_mut().zip(actors) {
        record.by = by;
    }
    last_action.clone_into(&mut records[3].action);

    let chain = Chain { account: account(), trail: Trail::Acts };
    head.hash = head.anchor;
    for record in &mut records {
        record.previous = head.hash;
        record.hash = chain.hash_of(record);
        head.hash = record.hash;
    }

    let head = HeadView::new(account(), TrailName::Acts, &head);
    let mut lines = vec![json!(FirstLine { format: FORMAT.to_owned(), head })];
    lines.extend(records.into_iter().map(|record| json!(RecordView::whole(chain, record))));
    lines
}

#[test]
fn the_record_of_a_restore_may_be_lost() {
    let lines = lines_with_step_back([Actor::System, Actor::System], "role.create");
    for lost in [(2, 2), (3, 3), (3, 4)] {
        assert!(!verdict(&without(&lines, &[lost]), None).unwrap().is_whole(), "{lost:?}");
    }
}

#[test]
fn only_records_of_the_system_may_precede_that_of_their_restore() {
    let verdict_on = |actors, last_action: &str| verdict(&lines_with_step_back(actors, last_action), None);

    assert!(verdict_on([Actor::System, Actor::System], "account.restore").is_ok());
    for (actors, last_action) in [
        ([Actor::System, Actor::System], "role.create"),
        ([Actor::System, Actor::Anonymous], "account.restore"),
        ([Actor::Anonymous, Actor::System], "account.restore"),
    ] {
        assert!(matches!(verdict_on(actors, last_action), Err(Broken::Backwards(2))));
    }
}

#[test]
fn a_file_is_read_as_editors_save_it() {
    let clean = text(&lines(1, 3));
    let expected = check(clean.as_bytes(), None).unwrap();
    for saved in [format!("{clean}\n"), clean.replace('\n', "\r\n \r\n"), format!("\u{feff}{clean}")] {
        assert_eq!(check(saved.as_bytes(), None).unwrap(), expected);
    }
    let utf16: Vec<u8> = format!("\u{feff}{clean}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert!(check(utf16.as_slice(), None).unwrap_err().to_string().contains("save it as UTF-8"));
}
