use super::*;
use crate::audit::in_files::Files;
use crate::audit::{Chain, Observation, head};
use crate::rows::tables;
use crate::testing::MemoryRows;
use crate::{Action, Command, Origin, UserId};

const ACCOUNT: AccountId = AccountId::CLUSTER;
const CHAIN: Chain = Chain { account: ACCOUNT, trail: Trail::Checks };

/// Whether a record matches, by its number.
type IsWanted = fn(u64) -> bool;

fn user(n: u8) -> Principal {
    Principal::User(UserId::new(uuid::Uuid::from_bytes([n; 16])))
}

/// A trail of checks, with `in_a_second` records in each second.
fn trail(records: u64, in_a_second: usize) -> MemoryRows {
    let mut rows = MemoryRows::default();
    let numbers: Vec<u64> = (1..=records).collect();
    for (second, numbers) in (1..).zip(numbers.chunks(in_a_second)) {
        let command = Command {
            account: ACCOUNT,
            by: Actor::System,
            origin: Origin::default(),
            expect: Vec::new(),
            action: Action::Observe(numbers.iter().map(|n| seen(*n)).collect()),
        };
        rows.apply(Timestamp(second * 1_000), &command).unwrap();
    }
    rows
}

fn seen(n: u64) -> Observation {
    let session = crate::SessionId::new(uuid::Uuid::nil());
    let by = match n % 4 {
        0 => Actor::Anonymous,
        1 => Actor::SignedIn { principal: user(1), session },
        2 => Actor::SignedIn { principal: user(2), session },
        _ => Actor::KeyHolder(crate::SecretHash::new([0; 32])),
    };
    Observation {
        trail: Trail::Checks,
        by,
        origin: Origin { address: n.is_multiple_of(6).then(|| "::1".to_owned()), agent: None },
        action: if n.is_multiple_of(5) { "role.assign" } else { "user.create" }.to_owned(),
        target: format!("thing/{n}"),
        success: !n.is_multiple_of(7),
        detail: String::new(),
        count: 1,
        used: None,
    }
}

fn in_rows(rows: &MemoryRows) -> InRows<'_> {
    InRows { rows, account: ACCOUNT, trail: Trail::Checks }
}

fn ends(rows: &MemoryRows) -> AuditHead {
    head(rows, ACCOUNT, Trail::Checks).unwrap()
}

/// The same trail, with the records up to `upto` in files.
fn partly_in_files(whole: &MemoryRows, upto: u64) -> (MemoryRows, Files) {
    let (mut rows, mut files) = (whole.clone(), Files::default());
    files.release(&mut rows, CHAIN, upto);
    assert_eq!(ends(&rows), ends(whole));
    (rows, files)
}

/// The numbers of all matching records, and the number of pages.
fn all(
    records: &mut dyn Records,
    head: &AuditHead,
    wanted: &Wanted,
    order: Order,
    limit: usize,
) -> (Vec<u64>, usize) {
    let (mut numbers, mut after, mut pages) = (Vec::new(), None, 0);
    loop {
        let found = page(records, head, wanted, (order, after), limit).unwrap();
        assert!(found.records.len() <= limit);
        numbers.extend(found.records.iter().map(|record| record.sequence));
        pages += 1;
        match found.next {
            Some(next) => after = Some(next),
            None => return (numbers, pages),
        }
    }
}

/// Search criteria, each with the expected records of a trail with three records per second.
fn filters() -> Vec<(Wanted, IsWanted)> {
    let (ten, twenty) = (Some(Timestamp(10_000)), Some(Timestamp(20_000)));
    vec![
        (Wanted::default(), |_| true),
        (Wanted { action: Some(Pattern::parse("role.*")), ..Wanted::default() }, |n| n % 5 == 0),
        (Wanted { action: Some(Pattern::parse("role.")), ..Wanted::default() }, |_| false),
        (Wanted { action: Some(Pattern::parse("us*")), ..Wanted::default() }, |n| n % 5 != 0),
        (Wanted { action: Some(Pattern::parse("group.*")), ..Wanted::default() }, |_| false),
        (Wanted { action: Some(Pattern::parse("user.create")), ..Wanted::default() }, |n| n % 5 != 0),
        (Wanted { target: Some(Pattern::parse("thing/1*")), ..Wanted::default() }, |n| n == 1 || n / 10 == 1),
        (Wanted { target: Some(Pattern::parse("thing/41")), ..Wanted::default() }, |n| n == 41),
        (Wanted { about: Some("thing/4".to_owned()), ..Wanted::default() }, |n| n == 4),
        (Wanted { address: Some("::1".to_owned()), ..Wanted::default() }, |n| n % 6 == 0),
        (Wanted { success: Some(false), ..Wanted::default() }, |n| n % 7 == 0),
        (Wanted { by: Some(By::Anonymous), ..Wanted::default() }, |n| n % 4 == 0),
        (Wanted { by: Some(By::KeyHolder), ..Wanted::default() }, |n| n % 4 == 3),
        (Wanted { by: Some(By::System), ..Wanted::default() }, |_| false),
        (Wanted { by: Some(By::Principals(vec![user(2)])), ..Wanted::default() }, |n| n % 4 == 2),
        (Wanted { by: Some(By::Principals(vec![user(3), user(1)])), ..Wanted::default() }, |n| n % 4 == 1),
        (Wanted { by: Some(By::Principals(Vec::new())), ..Wanted::default() }, |_| false),
        (Wanted { since: ten, until: twenty, ..Wanted::default() }, |n| (28..=57).contains(&n)),
        (Wanted { since: twenty, until: ten, ..Wanted::default() }, |_| false),
        (Wanted { since: Some(Timestamp(20_001)), ..Wanted::default() }, |_| false),
        (Wanted { until: Some(Timestamp(1_000)), ..Wanted::default() }, |_| false),
        (Wanted { until: Some(Timestamp(1_001)), ..Wanted::default() }, |n| n <= 3),
    ]
}

#[test]
fn an_id_is_found_as_a_whole() {
    for (target, id, is_there) in [
        ("role/clerk to user/7", "role/clerk", true),
        ("role/clerks to user/7", "role/clerk", false),
        ("role/chief,clerk,... to user/7", "role/clerk", true),
        ("group/3 user/7,service-account/8", "service-account/8", true),
        ("service-account/8/9", "9", true),
        ("remove node/10", "node/1", false),
        ("client/https://app.example/a", "client/https://app.example/a", true),
        ("", "7", false),
    ] {
        assert_eq!(names(target, id), is_there, "{target} {id}");
    }
}

#[test]
fn what_a_target_lists_is_told_apart() {
    for (target, expected) in [
        ("role/chief,clerk,... to user/7", &["role/chief", "role/clerk", "...", "to", "user/7"][..]),
        ("client/a openid,notes/read", &["client/a", "openid", "notes/read"]),
        ("mail/1 sent,mail/2 refused", &["mail/1", "sent", "mail/2", "refused"]),
    ] {
        assert_eq!(things(target).collect::<Vec<_>>(), expected, "{target}");
    }
}

#[test]
fn no_time_holds_no_record() {
    let rows = trail(6, 2);
    let within = |since: u64, until: u64| {
        let (since, until) = (Some(Timestamp(since)), Some(Timestamp(until)));
        let wanted = Wanted { since, until, ..Wanted::default() };
        super::within(&mut in_rows(&rows), &ends(&rows), &wanted).unwrap()
    };
    assert_eq!(within(2_000, 2_001), Some((3, 4)));
    for (since, until) in [(2_000, 2_000), (2_001, 3_000), (9_000, 9_999), (3_000, 2_000)] {
        assert_eq!(within(since, until), None, "{since} {until}");
    }
}

#[test]
fn every_page_size_finds_the_same_from_both_ends_in_rows_and_in_files() {
    let whole = trail(60, 3);
    let (rows, files) = partly_in_files(&whole, 40);
    let head = ends(&rows);
    let mut in_both = files.and(in_rows(&rows));
    for (wanted, is_wanted) in filters() {
        let mut expected: Vec<u64> = (1..=60).filter(|n| is_wanted(*n)).collect();
        for order in [Order::OldestFirst, Order::NewestFirst] {
            for limit in [1, 2, 3, 7, 60, 200] {
                let found = all(&mut in_rows(&whole), &head, &wanted, order, limit);
                assert_eq!(found.0, expected, "{wanted:?} {order:?} {limit}");
                let found = all(&mut in_both, &head, &wanted, order, limit);
                assert_eq!(found.0, expected, "in files: {wanted:?} {order:?} {limit}");
            }
            expected.reverse();
        }
    }
}

#[test]
fn pages_are_the_same_from_many_files() {
    let whole = trail(2 * RECORDS + 100, 256);
    let (rows, files) = partly_in_files(&whole, 2 * RECORDS + 50);
    let head = ends(&rows);
    let mut in_both = files.and(in_rows(&rows));
    for (wanted, _) in filters() {
        for order in [Order::OldestFirst, Order::NewestFirst] {
            let expected = all(&mut in_rows(&whole), &head, &wanted, order, 200).0;
            assert_eq!(all(&mut in_both, &head, &wanted, order, 200).0, expected, "{wanted:?} {order:?}");
        }
    }
}

/// If the head of a block shows enough, the block is not read, and it counts like a few records.
#[test]
fn blocks_without_what_is_wanted_are_passed_over() {
    let whole = trail(2 * RECORDS + 100, 256);
    let (rows, files) = partly_in_files(&whole, 2 * RECORDS + 50);
    let head = ends(&rows);
    let target = |n: u64| Wanted { target: Some(Pattern::Exact(format!("thing/{n}"))), ..Wanted::default() };
    for (number, block) in [(1, 0_u64), (RECORDS, 0), (RECORDS + 1, 1), (2 * RECORDS + 1, 2)] {
        for order in [Order::OldestFirst, Order::NewestFirst] {
            let mut in_both = files.and(in_rows(&rows));
            let found = all(&mut in_both, &head, &target(number), order, 9);
            assert_eq!(found, (vec![number], 1), "{order:?}");
            assert_eq!(in_both.read.keys().collect::<Vec<_>>(), [&block], "{number} {order:?}");
        }
    }
    // The first second has 256 records, so its end is in the first block.
    let mut in_both = files.and(in_rows(&rows));
    let wanted = Wanted { until: Some(Timestamp(1_001)), ..target(0) };
    assert_eq!(super::within(&mut in_both, &head, &wanted), Ok(Some((1, 256))));
    assert_eq!(in_both.read.keys().collect::<Vec<_>>(), [&0_u64]);
}

#[test]
fn a_page_looks_at_so_many_and_the_next_goes_on() {
    let records = 2 * MAX_LOOKED_AT + 1;
    let rows = trail(records, 200);
    let found = |wanted: &Wanted, order| all(&mut in_rows(&rows), &ends(&rows), wanted, order, 10);
    let last = Wanted { target: Some(Pattern::parse(&format!("thing/{records}"))), ..Wanted::default() };
    assert_eq!(found(&last, Order::OldestFirst), (vec![records], 3));
    assert_eq!(found(&last, Order::NewestFirst), (vec![records], 3));
    let none = Wanted { success: Some(true), action: Some(Pattern::parse("x")), ..Wanted::default() };
    assert_eq!(found(&none, Order::NewestFirst), (Vec::new(), 3));
}

#[test]
fn a_hole_is_damage_and_no_trail_is_empty() {
    let mut rows = trail(9, 3);
    let wanted = Wanted::default();
    let at = (Order::OldestFirst, None);
    let find = |rows: &MemoryRows, at| page(&mut in_rows(rows), &ends(rows), &wanted, at, 9);
    assert_eq!(page(&mut in_rows(&rows), &AuditHead::default(), &wanted, at, 5), Ok(Found::default()));
    for after in [9, 10, u64::MAX] {
        assert_eq!(find(&rows, (Order::OldestFirst, Some(after))), Ok(Found::default()));
    }
    for before in [0, 1] {
        assert_eq!(find(&rows, (Order::NewestFirst, Some(before))), Ok(Found::default()));
    }
    let records = tables::AUDIT.key(ACCOUNT, &[]);
    let key = rows.rows.keys().filter(|key| key.starts_with(&records)).nth(4).unwrap().clone();
    rows.rows.remove(&key);
    assert_eq!(find(&rows, at), Err(NotHere::Rejected(Rejection::Damaged)));
}

/// A trail with lost records, given by the first and the last record of each gap.
struct Torn<'r> {
    rows: InRows<'r>,
    lost: &'static [(u64, u64)],
}

impl Torn<'_> {
    fn gap(&self, sequence: u64) -> Option<(u64, u64)> {
        self.lost.iter().copied().find(|(first, last)| (*first..=*last).contains(&sequence))
    }
}

impl Records for Torn<'_> {
    fn at(&mut self, sequence: u64) -> Result<AuditRecord, NotHere> {
        match self.gap(sequence) {
            Some((first, last)) => Err(NotHere::Lost { first, last }),
            None => self.rows.at(sequence),
        }
    }

    /// Acts as if one file contained all records up to the next gap.
    fn skips(&mut self, sequence: u64, wanted: &Wanted) -> Option<u64> {
        let last = (sequence..=60).take_while(|n| self.gap(*n).is_none()).last()?;
        let is_wanted = |n| self.rows.at(n).is_ok_and(|record| wanted.takes(&record));
        (!(sequence..=last).any(is_wanted)).then_some(last)
    }
}

/// All matching records and all lost records, found by continuing after each gap.
fn all_of_torn(torn: &mut Torn<'_>, head: &AuditHead, wanted: &Wanted, order: Order) -> [Vec<u64>; 2] {
    let (mut found, mut lost, mut after) = (Vec::new(), Vec::new(), None);
    loop {
        match page(torn, head, wanted, (order, after), 7) {
            Ok(page) => {
                found.extend(page.records.iter().map(|record| record.sequence));
                after = page.next;
                if after.is_none() {
                    return [found, lost];
                }
            }
            Err(NotHere::Lost { first, last }) => {
                lost.extend(first..=last);
                after = Some(if order == Order::OldestFirst { last } else { first });
            }
            Err(not_here) => panic!("{not_here}"),
        }
    }
}

#[test]
fn lost_records_are_never_passed_over_in_silence() {
    let rows = trail(60, 3);
    let head = ends(&rows);
    let gaps: [&[(u64, u64)]; 7] = [
        &[(1, 4)],
        &[(57, 60)],
        &[(20, 30)],
        &[(5, 5), (7, 9), (30, 30)],
        &[(28, 40), (41, 57)],
        &[(2, 29), (30, 31), (32, 59)],
        &[(1, 60)],
    ];
    for lost in gaps {
        let mut torn = Torn { rows: in_rows(&rows), lost };
        for (wanted, is_wanted) in filters() {
            let is_lost = |n: &u64| lost.iter().any(|(first, last)| (*first..=*last).contains(n));
            let (missing, mut expected): (Vec<u64>, Vec<u64>) =
                (1..=60).filter(|n| is_wanted(*n)).partition(is_lost);
            for order in [Order::OldestFirst, Order::NewestFirst] {
                let [found, told] = all_of_torn(&mut torn, &head, &wanted, order);
                assert_eq!(found, expected, "{lost:?} {wanted:?} {order:?}");
                assert!(missing.iter().all(|n| told.contains(n)), "{lost:?} {wanted:?} {order:?}: {told:?}");
                expected.reverse();
            }
        }
    }
}

/// Gaps outside the time range must not affect the result.
#[test]
fn a_time_is_found_beside_lost_records() {
    let rows = trail(60, 3);
    let mut torn = Torn { rows: in_rows(&rows), lost: &[(29, 33)] };
    let head = ends(&rows);
    for (since, until, expected) in [
        (2_000, 4_000, (4, 9)),
        (13_000, 15_000, (37, 42)),
        (9_000, 10_000, (25, 27)),
        (10_001, 12_000, (29, 33)),
        (12_000, 12_001, (29, 36)),
        (12_001, 13_001, (37, 39)),
    ] {
        let (since, until) = (Some(Timestamp(since)), Some(Timestamp(until)));
        let wanted = Wanted { since, until, ..Wanted::default() };
        assert_eq!(super::within(&mut torn, &head, &wanted), Ok(Some(expected)), "{since:?}");
    }
}

#[test]
fn a_record_that_has_left_the_rows_is_in_the_file_of_its_block() {
    let whole = trail(RECORDS + 9, 256);
    let (rows, _) = partly_in_files(&whole, RECORDS + 2);
    for (sequence, block) in [(1, 0), (RECORDS, 0), (RECORDS + 1, 1), (RECORDS + 2, 1)] {
        assert_eq!(in_rows(&rows).at(sequence), Err(NotHere::Block(block)), "{sequence}");
    }
    assert_eq!(in_rows(&rows).at(RECORDS + 3), in_rows(&whole).at(RECORDS + 3));
    // A view of an older revision has the old value of `released`, but no more rows than the current one.
    let mut older = rows;
    older.rows.retain(|key, _| !key.starts_with(&tables::AUDIT_RELEASED.key(ACCOUNT, &[])));
    assert_eq!(in_rows(&older).at(1), Err(NotHere::Block(0)));
}
