//! Compares the decisions of this release with those of the earlier ones, command by command.
//!
//! Nodes of two releases apply the same log. As long as the cluster has the feature level of the older release, the newer
//! one must give the same replies and write exactly the same rows, or the nodes fence each other.
//!
//! `decisions/VERSION.bin.gz` contains histories of commands of every kind, and for each command a hash of the reply and the
//! rows of that release. Each release adds its file: `CONCLAVE_GOLDEN=release cargo test --lib decisions`.
//! `decisions/changed.txt` lists the intended differences from the next level on. After a change of a rule,
//! `CONCLAVE_GOLDEN=write cargo test --lib decisions` writes it again, and its difference shows the effect on all other
//! commands.

pub(crate) mod recorder;
mod recording;

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use crate::rows::{TableTag, split_key, tables};
use crate::testing::{Before, MemoryRows};
use crate::{Command, Rejection, Reply, Timestamp, level};
use recording::{History, Recording, list_releases};

type Decision = Result<Reply, Rejection>;

/// Applies the next command. Undoes the changes of a rejected one.
fn decide(rows: &mut MemoryRows, at: Timestamp, command: &Command) -> (Decision, Before) {
    let revision = rows.revision;
    let (decision, mut before) = rows.record_changes(|rows| crate::apply(rows, at, revision, command));
    if decision.is_err() {
        rows.undo_changes(std::mem::take(&mut before));
    }
    before.retain(|key, row| rows.rows.get(key) != row.as_ref());
    (decision, before)
}

fn hash(decision: &Decision, changed: &Before, rows: &MemoryRows) -> u32 {
    let mut hash = Sha256::new();
    hash.update(postcard::to_vec(decision).unwrap());
    for key in changed.keys() {
        let row = rows.rows.get(key).map(|row| (row.revision, &row.value));
        hash.update(postcard::to_vec(&(key, row)).unwrap());
    }
    u32::from_be_bytes(hash.finalize()[..4].try_into().unwrap())
}

/// The rows of a new cluster at this feature level.
fn rows_at(level: u32) -> MemoryRows {
    let mut rows = MemoryRows::of_the_first_release();
    if level > level::FIRST {
        tables::LEVEL.put(&mut rows, &[], &level).unwrap();
    }
    rows
}

fn command_of(history: &History, number: usize) -> Command {
    postcard::from_bytes(&history.commands[number].command).unwrap_or_else(|error| {
        panic!(
            "command {number} of {} is in the logs of clusters, and does not decode: {error}",
            history.name
        )
    })
}

/// Replays the last release, or with `CONCLAVE_DECISIONS=all` each one.
#[test]
fn old_and_new_nodes_of_one_cluster_decide_alike() {
    let has_all = std::env::var("CONCLAVE_DECISIONS").is_ok_and(|which| which == "all");
    let releases = list_releases();

    for release in if has_all { &releases[..] } else { &releases[..1] } {
        replay(release);
    }
}

fn replay(release: &str) {
    let released = Recording::read(release);
    for history in &released.histories {
        for (place, level) in released.levels.into_iter().enumerate() {
            let mut rows = rows_at(level);
            for (number, recorded) in history.commands.iter().enumerate() {
                let command = command_of(history, number);
                rows.revision += 1;
                let (decision, changed) = decide(&mut rows, recorded.at, &command);
                assert_eq!(
                    hash(&decision, &changed, &rows),
                    recorded.decided[place],
                    "at level {level} release {release} decides command {number} of {} otherwise. A changed rule or \
                     text takes effect from level {} on: see domain/engine/level.rs.\n{command:?}\ngives {decision:?} and \
                     writes {}",
                    history.name,
                    level::LEVEL,
                    tables_of(changed.keys()),
                );
            }
        }
    }
}

/// The hashes show that the stored cursor has the bytes that 0.6.0 gave it. From `0x80` on, a tag as a number would have others.
#[test]
fn a_restore_that_was_stopped_at_a_high_tag_by_0_6_0_finishes() {
    let recording = Recording::read("0.6.0");
    let mut restores = recording.histories.iter().filter(|history| history.name.contains("restore"));

    assert!(restores.any(|history| {
        let mut rows = rows_at(recording.levels[1]);
        let mut has_stopped = false;
        history.commands.iter().enumerate().any(|(number, recorded)| {
            rows.revision += 1;
            let (decision, changed) = decide(&mut rows, recorded.at, &command_of(history, number));
            assert_eq!(hash(&decision, &changed, &rows), recorded.decided[1]);

            let running = tables::RESTORE_PROGRESS.scan(&rows, &[]).unwrap();
            let high_tags = tables::GROUP.tag()..TableTag::END;
            has_stopped |= running.iter().any(|(_, row)| high_tags.contains(&row.value.next.table));
            has_stopped && running.is_empty()
        })
    }));
}

/// Records the decisions of this release, if `CONCLAVE_GOLDEN` is `release`. Otherwise it only checks that recording
/// works.
#[test]
fn a_release_records_its_decisions() {
    let is_released = golden() == "release";
    let mut histories = recorder::histories(if is_released { "" } else { "script::transactions" });
    assert!(histories.iter().any(|history| history.name == "script-transactions"));
    let last = Recording::read_last();
    let [before, newest] = last.levels;
    let levels = [if newest == level::LEVEL { before } else { newest }, level::LEVEL];
    if is_released {
        // Old logs may also contain commands that no test uses any more.
        let is_gone = |old: &History| histories.iter().all(|history| history.name != old.name);
        let gone: Vec<History> = last.histories.into_iter().filter(is_gone).collect();
        histories.extend(gone);
    }
    for history in &mut histories {
        for (place, level) in levels.into_iter().enumerate() {
            let mut rows = rows_at(level);
            for recorded in &mut history.commands {
                let command = postcard::from_bytes(&recorded.command).unwrap();
                rows.revision += 1;
                let (decision, changed) = decide(&mut rows, recorded.at, &command);
                recorded.decided[place] = hash(&decision, &changed, &rows);
            }
        }
    }
    if is_released {
        Recording { levels, histories }.write();
        write_changes(&heading(level::LEVEL));
    }
}

/// The value of `CONCLAVE_GOLDEN`, which selects the file to write.
fn golden() -> String {
    std::env::var("CONCLAVE_GOLDEN").unwrap_or_default()
}

fn write_changes(text: &str) {
    std::fs::write(recording::directory().join("changed.txt"), text).unwrap();
}

/// The first line of `changed.txt`.
fn heading(released: u32) -> String {
    format!("The last release has feature level {released}, this program {}.\n", level::LEVEL)
}

/// Each command is applied at both levels to the same rows, so that one difference does not cause others.
#[test]
fn what_the_new_level_decides_otherwise_is_listed() {
    let mut differences = BTreeMap::<String, usize>::new();
    let Recording { levels: [_, released], histories } = Recording::read_last();
    for history in histories {
        let mut rows = rows_at(released);
        for (number, recorded) in history.commands.iter().enumerate() {
            let command = command_of(&history, number);
            rows.revision += 1;
            let is_about_levels = format!("{:?}", command.action).contains("RaiseLevel");
            let next = (!is_about_levels).then(|| decided_at(level::LEVEL, &mut rows, recorded.at, &command));
            let (decision, before) = decide(&mut rows, recorded.at, &command);
            let Some((next, written)) = next else { continue };
            let now = written_by(&before, &rows);
            if (&next, &written) != (&decision, &now) {
                let others =
                    written.iter().filter(|(key, row)| now.get(*key) != Some(row)).map(|(key, _)| key);
                let gone = now.keys().filter(|key| !written.contains_key(*key));
                let rows = if next.is_ok() { tables_of(others.chain(gone)) } else { String::new() };
                *differences.entry(described(&command, &decision, &next, &rows)).or_default() += 1;
            }
        }
    }
    let actual: String =
        differences.iter().fold(heading(released), |text, (line, count)| format!("{text}{count} x {line}\n"));
    if golden() == "write" {
        write_changes(&actual);
        return;
    }
    assert_eq!(
        super::golden::read("tests/decisions/changed.txt"),
        actual,
        "level {} decides otherwise than the list says. If that is meant: CONCLAVE_GOLDEN=write cargo test --lib \
         decisions",
        level::LEVEL,
    );
}

/// The decision and the changes of a cluster at this level. The rows stay unchanged.
fn decided_at(level: u32, rows: &mut MemoryRows, at: Timestamp, command: &Command) -> (Decision, Before) {
    let revision = std::mem::take(&mut rows.revision);
    let ((), old_level) = rows.record_changes(|rows| tables::LEVEL.put(rows, &[], &level).unwrap());
    rows.revision = revision;
    let (decision, before) = decide(rows, at, command);
    let written = written_by(&before, rows);
    rows.undo_changes(before);
    rows.undo_changes(old_level);
    (decision, written)
}

/// The current values of the rows that were changed.
fn written_by(before: &Before, rows: &MemoryRows) -> Before {
    before.keys().map(|key| (key.clone(), rows.rows.get(key).cloned())).collect()
}

fn described(command: &Command, then: &Decision, next: &Decision, rows: &str) -> String {
    let action = format!("{:?}", command.action);
    let words =
        action.split(|c: char| !c.is_alphanumeric()).take(if action.starts_with("Node(") { 2 } else { 1 });
    let name = words.collect::<Vec<_>>().join(" ");
    let said = |decision: &Decision| match decision {
        Ok(reply) => format!("{reply:?}").split([' ', '{']).next().unwrap_or_default().to_owned(),
        Err(rejection) => format!("refused ({rejection})"),
    };
    match (said(then), said(next)) {
        (then, next) if then == next => format!("{name}: {then}, and writes otherwise {rows}"),
        (then, next) if rows.is_empty() => format!("{name}: {then} -> {next}"),
        (then, next) => format!("{name}: {then} -> {next}, and writes otherwise {rows}"),
    }
}

/// The tables of the keys, by their tags in `rows/tables.rs`.
fn tables_of<'k>(keys: impl Iterator<Item = &'k Vec<u8>>) -> String {
    let tags = keys.map(|key| match key.as_slice() {
        [b'g', tag, ..] => format!("g{tag:02x}"),
        _ => split_key(key).map_or_else(|| "?".to_owned(), |(_, tag, _)| format!("a{tag:02x}")),
    });
    tags.collect::<std::collections::BTreeSet<_>>().into_iter().collect::<Vec<_>>().join(" ")
}
