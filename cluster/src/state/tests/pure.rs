//! Tests the guarantees of applying entries, with random logs.

use std::collections::BTreeMap;
use std::ops::Bound;

use proptest::prelude::*;

use super::super::loader::Loader;
use super::super::meta::Meta;
use super::super::requests::Remembered;
use super::super::rows::Rows;
use super::super::{AsOfError, Limits, Record, Row, RowRef, Space, State, View, snapshot};
use super::*;

fn all(view: &View) -> Vec<Row> {
    view.scan(b"", None).map(RowRef::to_row).collect()
}

/// Checks that the records, meta and groups are equal.
fn assert_same(left: &State, right: &State) {
    assert_eq!(left.meta(), right.meta());
    assert_eq!(left.records().collect::<Vec<_>>(), right.records().collect::<Vec<_>>());
    assert_eq!(left.groups, right.groups);
}

fn reloaded(state: &State) -> Option<State> {
    let mut loader = Loader::new(&Toy, state.limits);
    for record in state.records() {
        loader.add(record)?;
    }
    loader.finish(state.meta().clone())
}

proptest! {
    #[test]
    fn the_changed_keys_are_those_of_a_comparison_of_all_rows(
        keys in prop::collection::vec("[a-d]{1,3}", 1..120),
        prefixes in prop::collection::btree_set("[a-d]{2}".prop_map(String::into_bytes), 0..4),
        split in any::<prop::sample::Index>(),
    ) {
        let mut state = State::default();
        let mut views = Vec::new();
        for (number, key) in (1..).zip(&keys) {
            let proposal = if number % 3 == 0 {
                proposal(number, &Command { ops: vec![Op::Delete(key.clone().into_bytes())], keep: true })
            } else {
                put(number, key, b"value")
            };
            state.apply_entry(&Toy, at_index(number), LogTime(1), &[proposal]);
            views.push(state.view());
        }

        let (earlier, later) = (split.get(&views), state.view());
        let mut expected: Vec<&[u8]> = keys.iter().map(String::as_bytes).collect();
        expected.retain(|key| earlier.get(key) != later.get(key) && prefixes.iter().any(|prefix| key.starts_with(prefix)));
        expected.sort_unstable();
        expected.dedup();
        prop_assert_eq!(&later.changed_keys(earlier, &prefixes), &expected);
        prop_assert_eq!(&earlier.changed_keys(&later, &prefixes), &expected);
    }

    #[test]
    fn rows_in_leaves_are_those_of_a_plain_map(
        begun in prop::collection::btree_map(any::<u8>(), 0..100_usize, 0..60),
        writes in prop::collection::vec((any::<u8>(), prop::option::weighted(0.6, 0..100_usize)), 1..150),
    ) {
        // Some rows are longer than a leaf.
        let row = |revision, key: u8, bytes| Row::new(revision, &[key], &vec![0; bytes]);
        let mut model: BTreeMap<u8, Row> = begun.iter().map(|(&key, &bytes)| (key, row(0, key, bytes))).collect();
        let mut rows = Rows::from_sorted(model.values().cloned());
        let (first, first_model) = (rows.clone(), model.clone());
        for (revision, (key, bytes)) in (1..).zip(writes) {
            let new = bytes.map(|bytes| row(revision, key, bytes));
            prop_assert_eq!(rows.put(&[key], new.as_ref()), model.remove(&key));
            model.extend(new.map(|new| (key, new)));
            prop_assert_eq!(rows.len(), model.len());
            prop_assert!(rows.iter().eq(model.values().map(Row::get)));
            prop_assert_eq!(rows.get(&[key]), model.get(&key).map(Row::get));
            prop_assert!(rows.range(Bound::Included(&[key])).eq(model.range(key..).map(|(_, row)| row.get())));
            let behind = model.range((Bound::Excluded(key), Bound::Unbounded));
            prop_assert!(rows.range(Bound::Excluded(&[key])).eq(behind.map(|(_, row)| row.get())));
        }
        let unchanged: BTreeMap<u64, _> = first.leaves_with(&[]).map(|leaf| (leaf.id(), leaf)).collect();
        for leaf in rows.leaves_with(&[]) {
            prop_assert!(unchanged.get(&leaf.id()).is_none_or(|before| *before == leaf));
        }

        let differs = |key: &u8| model.get(key) != first_model.get(key);
        let since: Vec<_> = rows.since(&first).map(|(key, row)| (key[0], row)).collect();
        let wanted = (0..=u8::MAX).filter(differs).map(|key| (key, model.get(&key).map(Row::get)));
        prop_assert_eq!(since, wanted.collect::<Vec<_>>());
    }

    #[test]
    fn a_count_by_leaves_is_that_of_a_scan(
        keys in prop::collection::btree_set((252..=u8::MAX, 230..=u8::MAX), 0..80),
        prefix in prop::collection::vec(251..=u8::MAX, 0..3),
        most in prop_oneof![Just(1), 0..90_usize],
    ) {
        let rows = Rows::from_sorted(keys.iter().map(|&key| Row::new(0, &<[u8; 2]>::from(key), b"")));
        let scanned = rows.iter().filter(|row| row.key().starts_with(&prefix));
        prop_assert_eq!(rows.count(&prefix, most), scanned.take(most).count());
    }

    #[test]
    fn rows_that_are_written_together_are_those_that_are_written_one_by_one(
        begun in prop::collection::btree_map(0..60_u8, 0..20_usize, 0..60),
        rounds in prop::collection::vec(
            prop::collection::btree_map(0..60_u8, prop::option::weighted(0.7, prop_oneof![0..8_usize, 0..70_usize]), 0..60),
            1..4,
        ),
    ) {
        let row = |revision, key: u8, bytes| Row::new(revision, &[key], &vec![key; bytes]);
        let mut together = Rows::from_sorted(begun.iter().map(|(&key, &bytes)| row(0, key, bytes)));
        let mut single = together.clone();
        for (revision, writes) in (1..).zip(rounds) {
            let writes: Vec<_> =
                writes.into_iter().map(|(key, bytes)| ([key], bytes.map(|bytes| row(revision, key, bytes)))).collect();
            let changes: Vec<_> = writes.iter().map(|(key, row)| (&key[..], row.as_ref())).collect();
            let replaced: Vec<_> = changes.iter().filter_map(|(key, row)| single.put(key, *row)).collect();

            prop_assert_eq!(together.put_all(&changes), replaced);
            prop_assert_eq!((together.len(), together.bytes()), (single.len(), single.bytes()));
            prop_assert!(together.iter().eq(single.iter()));
            prop_assert!((0..60).all(|key| together.get(&[key]) == single.get(&[key])));
        }
    }

    #[test]
    fn rows_that_are_deleted_together_are_those_that_are_deleted_one_by_one(
        begun in prop::collection::btree_set(0..60_u8, 0..60),
        keys in prop::collection::btree_set(0..60_u8, 0..60),
    ) {
        let mut together = Rows::from_sorted(begun.iter().map(|&key| Row::new(0, &[key], &[])));
        let mut single = together.clone();
        let deleted: Vec<_> = keys.iter().filter_map(|&key| single.put(&[key], None)).collect();
        prop_assert_eq!(together.delete_all(keys.iter().map(std::slice::from_ref)), deleted);
        prop_assert_eq!(together.len(), single.len());
        prop_assert!(together.iter().eq(single.iter()));
        prop_assert!((0..60).all(|key| together.get(&[key]) == single.get(&[key])));
    }

    #[test]
    fn replicas_end_equal_and_what_came_since_tells_everything(log in any_log(), step in 1..9_u64) {
        let (mut left, mut right) = (State::empty(small_limits()), State::empty(small_limits()));
        let (mut copy, mut copied) = (BTreeMap::new(), left.clone());
        for (index, line) in (0..).zip(&log) {
            prop_assert_eq!(apply(&mut left, index, line), apply(&mut right, index, line));
            if index.is_multiple_of(step) || index + 1 == log.len() as u64 {
                for record in left.records_since(&copied) {
                    copy.insert((record.space, record.key().to_vec()), record);
                }
                copied = left.clone();
            }
        }
        assert_same(&left, &right);
        let forgotten = BTreeMap::from(left.forgotten_requests());
        let stands = |record: &Record| match record.space {
            Space::Rows => !record.value().is_empty(),
            Space::History => record.came_with() > Some(left.meta().oldest),
            space @ (Space::Requests | Space::BriefRequests) => record.came_with() > Some(forgotten[&space]),
        };
        let standing: Vec<Record> = copy.into_values().filter(stands).collect();
        prop_assert_eq!(left.records().collect::<Vec<_>>(), standing);
    }

    #[test]
    fn the_digest_kept_is_the_digest_computed(log in any_log()) {
        let mut state = State::empty(small_limits());
        for (index, line) in (0..).zip(&log) {
            apply(&mut state, index, line);
            let again = reloaded(&state).expect("the digest must be that of the records");
            assert_same(&state, &again);
            let mut sums: BTreeMap<Vec<u8>, u128> = BTreeMap::new();
            for record in state.records().filter(|it| it.space == Space::Rows) {
                if let Some(group) = Toy.group(record.key()) {
                    let sum = sums.entry(group.to_vec()).or_default();
                    *sum = sum.wrapping_add(record.hash());
                }
            }
            prop_assert_eq!(sums.len(), state.groups.len());
            for (group, sum) in sums {
                prop_assert_eq!(state.group_digest(&group), sum);
            }
        }
    }

    #[test]
    fn snapshot_and_tail_equal_full_replay(log in any_log(), cut in any::<prop::sample::Index>()) {
        let cut = cut.index(log.len());
        let (mut full, mut early) = (State::empty(small_limits()), State::empty(small_limits()));
        for (index, line) in (0..).zip(&log) {
            apply(&mut full, index, line);
            if index < cut as u64 {
                apply(&mut early, index, line);
            }
        }
        let mut bytes = Vec::new();
        snapshot::write(early.clone(), &mut bytes).unwrap();
        let mut late = snapshot::read(&bytes[..], &Toy, small_limits()).unwrap();
        for (index, line) in (0..).zip(&log).skip(cut) {
            apply(&mut late, index, line);
        }
        assert_same(&full, &late);
    }

    #[test]
    fn a_repeated_request_changes_nothing(log in any_log()) {
        let limits = huge_limits();
        let mut state = State::empty(limits);
        let mut first = BTreeMap::new();
        for (index, line) in (0..).zip(&log) {
            let Line::Commands(at, proposals) = line else { continue };
            for (number, proposal) in proposals.iter().enumerate() {
                let before = state.clone();
                let one = std::slice::from_ref(proposal);
                let position = at_index(index * 10 + number as u64);
                let said = state.apply_entry(&Toy, position, LogTime(*at), one);
                let seen = first.get(&proposal.request).cloned();
                match (&said[0], seen) {
                    (Applied::Done { replayed: false, .. }, None) => {
                        first.insert(proposal.request, (proposal.fingerprint, said[0].clone()));
                        prop_assert_eq!(state.revision(), before.revision() + 1);
                        continue;
                    }
                    (Applied::Done { revision, at, reply, replayed: true }, Some((fingerprint, then))) => {
                        let (revision, at, reply) = (*revision, *at, reply.clone());
                        prop_assert_eq!(fingerprint, proposal.fingerprint);
                        prop_assert_eq!(Applied::Done { revision, at, reply, replayed: false }, then);
                    }
                    (Applied::Mismatch, Some((fingerprint, _))) => {
                        prop_assert_ne!(fingerprint, proposal.fingerprint);
                    }
                    (said, seen) => prop_assert!(false, "{:?} after {:?}", said, seen),
                }
                prop_assert_eq!(state.digest(), before.digest());
                prop_assert_eq!(state.revision(), before.revision());
                prop_assert_eq!(state.records().collect::<Vec<_>>(), before.records().collect::<Vec<_>>());
            }
        }
    }

    #[test]
    fn as_of_shows_what_was(
        log in log_of(any_remembered_op()),
        limits in prop::sample::select(vec![small_limits(), huge_limits()]),
    ) {
        let mut state = State::empty(limits);
        let mut then = vec![all(&state.view())];
        // One command in each entry, so that each revision can be recorded.
        let mut index = 0;
        for line in &log {
            let Line::Commands(at, proposals) = line else { continue };
            for proposal in proposals {
                let before = state.revision();
                state.apply_entry(&Toy, at_index(index), LogTime(*at), std::slice::from_ref(proposal));
                index += 1;
                if state.revision() > before {
                    then.push(all(&state.view()));
                }
            }
        }
        let view = state.view();
        prop_assert!(limits != huge_limits() || view.oldest() == 0);
        for (revision, rows) in (0..).zip(&then) {
            if revision < view.oldest() {
                let too_old = AsOfError::TooOld { oldest: view.oldest() };
                prop_assert_eq!(view.as_of(revision).unwrap_err(), too_old);
                continue;
            }
            let past = view.as_of(revision).unwrap();
            prop_assert_eq!(past.revision(), revision);
            prop_assert_eq!(&all(&past), rows);
            for row in rows {
                prop_assert_eq!(past.get(row.key()), Some(row.get()));
                let is_behind = |it: &&Row| it.key() > row.key() && it.key().starts_with(b"a");
                let behind: Vec<_> = rows.iter().filter(is_behind).map(Row::get).collect();
                prop_assert_eq!(past.scan(b"a", Some(row.key())).collect::<Vec<_>>(), behind);
            }
            for now in all(&view) {
                prop_assert_eq!(past.get(now.key()), rows.iter().find(|row| row.key() == now.key()).map(Row::get));
            }
        }
        let newest = view.revision();
        prop_assert_eq!(view.as_of(newest + 1).unwrap_err(), AsOfError::NotYet { newest });
    }

    #[test]
    fn a_transaction_reads_as_its_own_writes_were_there(
        standing in prop::collection::vec((any_key(), any::<u8>()), 0..20),
        ops in prop::collection::vec(any_op(), 0..20),
        prefix in any_key(),
        after in prop::option::of(any_key()),
    ) {
        let mut state = State::empty(huge_limits());
        let puts = standing.into_iter().map(|(key, byte)| Op::Put(key, vec![byte])).collect();
        state.apply_entry(&Toy, at_index(0), LogTime(1), &[proposal(1, &Command { ops: puts, keep: true })]);
        let view = state.view();
        let mut model: BTreeMap<Vec<u8>, Row> =
            all(&view).into_iter().map(|row| (row.key().to_vec(), row)).collect();
        let mut rows = view.trial();
        for op in ops {
            match op {
                Op::Put(key, value) => {
                    rows.put(&key, &value);
                    model.insert(key.clone(), Row::new(2, &key, &value));
                }
                Op::Delete(key) => {
                    rows.delete(&key);
                    model.remove(&key);
                }
                Op::Forget(key) => {
                    rows.forget(&key);
                    model.remove(&key);
                }
                Op::Count(_, key) => prop_assert_eq!(rows.get(&key), model.get(&key).map(Row::get)),
            }
            let seen: Vec<_> = rows.scan(&prefix, after.as_deref()).collect();
            let is_wanted = |row: &&Row| {
                row.key().starts_with(&prefix) && after.as_deref().is_none_or(|after| row.key() > after)
            };
            let wanted: Vec<_> = model.values().filter(is_wanted).map(Row::get).collect();
            prop_assert_eq!(seen, wanted);
        }
    }
}

#[test]
fn a_key_with_two_rows_is_refused_though_the_digest_is_right() {
    let mut state = State::empty(huge_limits());
    state.apply_entry(&Toy, at_index(0), LogTime(1), &[put(0, "a", &[1]), put(1, "a", &[2])]);
    let another = [
        Record::row(&Row::new(1, b"a", &[1])),
        Record::past(2, LogTime(1), Row::new(0, b"a", &[0]).get()),
        Record::request(
            Space::Requests,
            request(0),
            Remembered { fingerprint: 0, revision: 1, at: LogTime(1), reply: &[] },
        ),
    ];
    for one in another {
        let mut loader = Loader::new(&Toy, state.limits);
        let digest = state.digest().wrapping_add(one.hash());
        state.records().chain([one]).try_for_each(|record| loader.add(record)).unwrap();
        assert!(loader.finish(Meta { digest, ..state.meta().clone() }).is_none());
    }
}

#[test]
fn forgetting_is_bounded_and_by_log_time() {
    let limits = Limits { history_ms: 10, requests_ms: 10, forget_per_command: 3, ..Limits::default() };
    let mut state = State::empty(limits);
    for number in 0..20 {
        state.apply_entry(&Toy, at_index(number), LogTime(1), &[put(number, "a", &[1])]);
    }
    assert_eq!((state.history.len(), state.requests.len()), (19, 20));
    state.apply_entry(&Toy, at_index(20), LogTime(11), &[put(20, "b", &[1])]);
    assert_eq!((state.history.len(), state.requests.len()), (19, 21), "nothing is over yet");
    state.apply_entry(&Toy, at_index(21), LogTime(12), &[put(21, "c", &[1])]);
    assert_eq!((state.history.len(), state.requests.len()), (16, 18));
    assert_eq!(state.view().oldest(), 4, "revisions 2, 3 and 4 ended what is forgotten");
    let said = state.apply_entry(&Toy, at_index(22), LogTime(12), &[put(0, "d", &[1])]);
    assert!(matches!(said[0], Applied::Done { revision: 23, replayed: false, .. }), "{said:?}");
}

#[test]
fn entries_without_commands_forget_what_a_burst_has_left() {
    for (key, revisions) in [("idle", 2), ("other", 0)] {
        let mut state = State::empty(Limits { history_ms: 10, requests_ms: 10, ..Limits::default() });
        let burst: Vec<_> = (0..5_000).map(|number| put(number, key, &[1])).collect();
        state.apply_entry(&Toy, at_index(0), LogTime(1), &burst);
        let full = state.clone();
        state.apply_entry(&Toy, at_index(1), LogTime(60_011), &[]);
        assert_eq!((state.revision(), state.digest()), (5_000, full.digest()), "a command may still come");
        for index in 2..6 {
            state.apply_entry(&Toy, at_index(index), LogTime(60_012), &[]);
            assert_same(&reloaded(&state).unwrap(), &state);
        }
        assert_eq!(state.revision(), 5_000 + revisions, "{key}");
        assert!(!state.is_overdue(&Toy));
        if revisions == 0 {
            assert_eq!(state.digest(), full.digest());
        } else {
            assert_eq!((state.len(), state.bytes()), (1, state.rows.bytes() as u64));
        }
    }
}

#[test]
fn requests_without_a_fingerprint_are_forgotten_early_once_the_rows_say_so() {
    let limits = Limits { requests_ms: 100, brief_requests_ms: 10, ..Limits::default() };
    let mut state = State::empty(limits);
    let brief = |number| Proposal { fingerprint: 0, ..put(number, "b", &[1]) };
    let counts = |state: &State| (state.requests.len(), state.brief_requests.len());
    // The row `a` has its effect from the next entry on.
    state.apply_entry(&Toy, at_index(0), LogTime(1), &[put(0, "a", &[1]), brief(1)]);
    state.apply_entry(&Toy, at_index(1), LogTime(1), &[brief(2), put(3, "b", &[1])]);
    state.apply_entry(&Toy, at_index(2), LogTime(11), &[put(4, "b", &[1])]);
    assert_eq!(counts(&state), (4, 1), "nothing is over yet");
    assert_same(&reloaded(&state).unwrap(), &state);
    state.apply_entry(&Toy, at_index(3), LogTime(12), &[put(5, "b", &[1])]);
    assert_eq!(counts(&state), (5, 0));
    let said = state.apply_entry(&Toy, at_index(4), LogTime(12), &[brief(1), brief(2)]);
    let is_replayed = |said: &Applied| matches!(said, Applied::Done { replayed: true, .. });
    assert_eq!(said.iter().map(is_replayed).collect::<Vec<_>>(), [true, false]);
}

#[test]
fn a_row_that_is_forgotten_leaves_no_past() {
    let mut state = State::empty(huge_limits());
    let rows = [put(0, "a", &[1]), put(1, "a", &[2]), put(2, "b", &[1])];
    state.apply_entry(&Toy, at_index(0), LogTime(1), &rows);
    let forget = |number, keep| proposal(number, &Command { ops: vec![Op::Forget(b"a".to_vec())], keep });
    state.apply_entry(&Toy, at_index(1), LogTime(2), &[forget(3, false)]);
    assert_eq!(all(&state.view()).len(), 2, "a refusal forgets nothing");
    state.apply_entry(&Toy, at_index(2), LogTime(3), &[forget(4, true), forget(5, true), put(6, "b", &[2])]);
    let view = state.view();
    assert_eq!(all(&view), [Row::new(7, b"b", &[2])]);
    // The versions that this row had replaced itself are kept as usual.
    let seen = |revision| all(&view.as_of(revision).unwrap());
    assert_eq!(seen(1), [Row::new(1, b"a", &[1])]);
    assert_eq!((seen(2), seen(4)), (vec![], vec![Row::new(3, b"b", &[1])]));
    assert_eq!((state.history.len(), view.oldest()), (2, 0));
    assert_same(&reloaded(&state).unwrap(), &state);
}

#[test]
fn log_time_does_not_run_backwards() {
    let mut state = State::empty(Limits::default());
    state.apply_entry(&Toy, at_index(0), LogTime(9), &[put(0, "a", &[1])]);
    let said = state.apply_entry(&Toy, at_index(1), LogTime(5), &[put(1, "a", &[2])]);
    assert!(matches!(said[0], Applied::Done { at: LogTime(9), .. }), "{said:?}");
    assert_eq!(state.at(), LogTime(9));
}

#[test]
fn a_refusal_writes_nothing_and_is_remembered() {
    let mut state = State::empty(Limits::default());
    let refused = proposal(1, &Command { ops: vec![Op::Put(b"a".to_vec(), vec![1])], keep: false });
    state.apply_entry(&Toy, at_index(0), LogTime(1), std::slice::from_ref(&refused));
    assert_eq!(all(&state.view()), []);
    let said = state.apply_entry(&Toy, at_index(1), LogTime(2), &[refused]);
    let first = Applied::Done { revision: 1, at: LogTime(1), reply: "1 false".into(), replayed: true };
    assert_eq!(said, [first]);
}

#[test]
fn any_damaged_byte_of_a_snapshot_is_refused() {
    let mut state = State::empty(Limits::default());
    for number in 0..40 {
        let key = format!("{number}");
        state.apply_entry(&Toy, at_index(number), LogTime(1), &[put(number, &key, &[9; 30])]);
    }
    let mut good = Vec::new();
    let info = snapshot::write(state.clone(), &mut good).unwrap();
    assert_eq!(info.bytes, good.len() as u64);
    assert_same(&snapshot::read(&good[..], &Toy, Limits::default()).unwrap(), &state);
    for at in 0..good.len() {
        let mut bad = good.clone();
        bad[at] ^= 1 << (at % 8);
        assert!(snapshot::verify(&bad[..]).is_err(), "byte {at}");
        assert!(snapshot::read(&bad[..], &Toy, Limits::default()).is_err(), "byte {at}");
        assert!(snapshot::verify(&good[..at]).is_err(), "cut at {at}");
    }
    good.push(0);
    assert!(snapshot::verify(&good[..]).is_err());
}

#[test]
fn of_an_idempotent_command_only_a_refusal_is_remembered() {
    struct Idempotent;

    impl Machine for Idempotent {
        fn apply(&self, at: LogTime, revision: u64, rows: &mut Transaction<'_>, command: &[u8]) -> Verdict {
            Verdict { is_idempotent: true, ..Toy.apply(at, revision, rows, command) }
        }

        fn group<'k>(&self, key: &'k [u8]) -> Option<&'k [u8]> {
            Toy.group(key)
        }
    }

    let mut state = State::empty(huge_limits());
    let refused = proposal(2, &Command { ops: Vec::new(), keep: false });
    state.apply_entry(&Idempotent, at_index(1), LogTime(1), &[put(1, "key", b"value"), refused]);

    let view = state.view();
    assert!(view.get(b"key").is_some());
    assert_eq!([1, 2].map(|number| view.decided_at(request(number))), [None, Some(2)]);
}
