//! `conclave audit verify`: checks whether an exported audit log is unbroken and complete.
//!
//! # What a gap leaves unproven
//! The first record after a gap contains the hash of the last lost record, and nothing connects it to the records before the gap.
//! So a hash that was kept elsewhere proves only the records between the last gap before its record and this record.

use std::fmt;
use std::fs::File;
use std::io::{BufRead, BufReader, ErrorKind};
use std::path::Path;

use super::{FORMAT, FirstLine, Lost, LostLine};
use crate::Failure;
use crate::app::record::{HeadView, RecordView};
use crate::domain::AccountId;
use crate::domain::audit::{Chain, Trail};

/// The result for an unbroken audit log.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Unbroken {
    head: HeadView,
    records: u64,
    /// The records that the cluster has lost, in order.
    lost: Vec<Lost>,
    /// The time of the first and of the last record.
    span: Option<(String, String)>,
    /// The record with the requested hash.
    matching: Option<u64>,
}

/// Why an audit log is broken.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Broken {
    #[error("the first line is not that of an exported audit log: {0}")]
    NoTrail(String),
    #[error("line {line} is not a record: {problem}")]
    NoRecord { line: u64, problem: String },
    /// The record's members or its hash differ from the hashed data.
    #[error("record {0} was changed")]
    Changed(u64),
    /// A record is missing or was moved, or does not contain the hash of the previous record.
    #[error(
        "the hash chain breaks at record {found}: expected record {expected}, with the hash of its predecessor"
    )]
    Gap { found: u64, expected: u64 },
    #[error(
        "the range of lost records {first} to {last} is inconsistent: expected {expected} next, and {end} is \
        the last"
    )]
    NotLost { first: u64, last: u64, expected: u64, end: u64 },
    #[error("record {0} is older than the one before it")]
    Backwards(u64),
    #[error("the audit log ends with record {found} and not with {expected}, or with another hash")]
    WrongEnd { found: u64, expected: u64 },
    #[error("the first and last record in the header line contradict each other")]
    WrongBeginning,
    #[error("no record has the hash {0}")]
    UnknownHash(String),
    #[error("no record has the hash {0}; it may be that of a lost one")]
    MaybeLost(String),
}

const ZEROS: &str = "0000000000000000000000000000000000000000000000000000000000000000";

/// Checks a file; `head` is a hash that one of its records must have.
pub(super) fn file(path: &Path, head: Option<&str>) -> Result<Unbroken, Failure> {
    let file = File::open(path).map_err(|error| format!("cannot read {}: {error}", path.display()))?;
    check(BufReader::new(file), head).map_err(|broken| format!("{}: {broken}", path.display()).into())
}

pub(crate) fn check(lines: impl BufRead, known_hash: Option<&str>) -> Result<Unbroken, Broken> {
    // Editors and shells add blank lines and byte-order marks.
    let mut lines =
        (1..).zip(lines.lines()).filter(|(_, text)| !text.as_ref().is_ok_and(|text| text.trim().is_empty()));
    let head = match lines.next() {
        Some((_, Ok(text))) => first_line(text.trim_start_matches('\u{feff}'))?,
        Some((_, Err(error))) if error.kind() == ErrorKind::InvalidData => {
            return Err(Broken::NoTrail(
                "it is not UTF-8: export it with --out, or save it as UTF-8".to_owned(),
            ));
        }
        Some((_, Err(error))) => return Err(Broken::NoTrail(error.to_string())),
        None => return Err(Broken::NoTrail("the file is empty".to_owned())),
    };
    let account = AccountId::parse(&head.account).map_err(|error| Broken::NoTrail(error.to_string()))?;
    let is_empty = head.first == 0;
    if is_empty != (head.sequence == 0) || (head.first <= 1 && head.anchor != ZEROS) {
        return Err(Broken::WrongBeginning);
    }
    let chain = Chain { account, trail: head.trail.into() };
    let mut last = Last { sequence: head.first.saturating_sub(1), hash: Some(head.anchor.clone()), at: None };
    let mut found = Unbroken { records: 0, lost: Vec::new(), span: None, matching: None, head };
    let mut step_back = None;
    for (line, text) in lines {
        let no_record = |problem: String| Broken::NoRecord { line, problem };
        let text = text.map_err(|error| no_record(error.to_string()))?;
        let record: RecordView = match serde_json::from_str(&text) {
            Ok(record) => record,
            Err(error) => {
                let gap: LostLine = serde_json::from_str(&text).map_err(|_| no_record(error.to_string()))?;
                last = last.without(gap.lost, found.head.sequence)?;
                found.lose(gap.lost);
                // The record of a restore may be among the lost ones.
                step_back = None;
                continue;
            }
        };
        last.is_followed_by(&record, chain)?;
        step_back = last.check_order(&record, chain.trail, step_back)?;
        if known_hash.is_some_and(|hash| hash.eq_ignore_ascii_case(&record.hash)) {
            found.matching = Some(record.sequence);
        }
        found.records += 1;
        let first = found.span.take().map_or_else(|| record.at.clone(), |(first, _)| first);
        found.span = Some((first, record.at.clone()));
        let at = Some((record.at, record.revision));
        last = Last { sequence: record.sequence, hash: Some(record.hash), at };
    }
    if let Some(sequence) = step_back {
        return Err(Broken::Backwards(sequence));
    }
    if last.sequence != found.head.sequence || last.hash.is_some_and(|hash| hash != found.head.hash) {
        return Err(Broken::WrongEnd { found: last.sequence, expected: found.head.sequence });
    }
    match known_hash.filter(|_| found.matching.is_none()) {
        Some(hash) if found.is_whole() => Err(Broken::UnknownHash(hash.to_owned())),
        Some(hash) => Err(Broken::MaybeLost(hash.to_owned())),
        None => Ok(found),
    }
}

fn first_line(text: &str) -> Result<HeadView, Broken> {
    let first: FirstLine = serde_json::from_str(text).map_err(|error| Broken::NoTrail(error.to_string()))?;
    if first.format != FORMAT {
        return Err(Broken::NoTrail(format!("its format is not `{FORMAT}`")));
    }
    Ok(first.head)
}

/// The previous record; at the beginning, the start of the chain.
struct Last {
    sequence: u64,
    /// `None` for a lost record, whose hash is unknown.
    hash: Option<String>,
    /// Its time, which sorts as text, and its revision.
    at: Option<(String, u64)>,
}

impl Last {
    fn is_followed_by(&self, record: &RecordView, chain: Chain) -> Result<(), Broken> {
        // The members must equal the hashed ones exactly, and the hash must be that of these bytes.
        if record.as_hashed(chain).as_ref() != Some(record) {
            return Err(Broken::Changed(record.sequence));
        }
        let expected = self.sequence.saturating_add(1);
        if record.sequence != expected || self.hash.as_ref().is_some_and(|hash| record.previous != *hash) {
            return Err(Broken::Gap { found: record.sequence, expected });
        }
        Ok(())
    }

    /// Returns the record that went back in time or revision, while the record of a restore can still explain it.
    fn check_order(
        &self,
        record: &RecordView,
        trail: Trail,
        step_back: Option<u64>,
    ) -> Result<Option<u64>, Broken> {
        // Records from before a restore may be of a cluster with a later time or revision. The log of checks does not
        // record restores, so there only the hashes prove the order.
        if trail == Trail::Checks || record.action.starts_with("account.restore") {
            return Ok(None);
        }

        let is_older = |(at, revision): &(String, u64)| record.at < *at || record.revision < *revision;
        let goes_back = self.at.as_ref().is_some_and(is_older);

        // A restore records what it cancels before it records itself, and nobody else can act meanwhile.
        let is_by_system = record.by == "system";
        match step_back {
            Some(sequence) if goes_back || !is_by_system => Err(Broken::Backwards(sequence)),
            None if goes_back && !is_by_system => Err(Broken::Backwards(record.sequence)),
            None if goes_back => Ok(Some(record.sequence)),
            unchanged => Ok(unchanged),
        }
    }

    /// Skips the next records as lost, and returns the last of them. `end` is the last record of the audit log.
    fn without(self, lost: Lost, end: u64) -> Result<Self, Broken> {
        let Lost { first, last } = lost;
        let expected = self.sequence.saturating_add(1);
        if first != expected || !(first..=end).contains(&last) {
            return Err(Broken::NotLost { first, last, expected, end });
        }
        Ok(Self { sequence: last, hash: None, at: None })
    }
}

impl Unbroken {
    /// Whether the cluster has lost no records of this audit log.
    pub(super) fn is_whole(&self) -> bool {
        self.lost.is_empty()
    }

    fn lose(&mut self, more: Lost) {
        match self.lost.last_mut() {
            Some(before) if before.last.saturating_add(1) == more.first => before.last = more.last,
            Some(_) | None => self.lost.push(more),
        }
    }
}

impl fmt::Display for Unbroken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { head, records, lost, span, matching } = self;
        write!(f, "{} of {}: {records} records", head.trail.text(), head.account)?;
        if let Some((from, to)) = span {
            write!(f, ", {} to {}, {from} to {to}", head.first, head.sequence)?;
        }
        for Lost { first, last } in lost {
            write!(f, "\nNOT WHOLE: the cluster has lost records {first} to {last}")?;
        }
        let otherwise = if self.is_whole() { "" } else { " otherwise" };
        writeln!(f, "\nunbroken{otherwise}; the last hash is {}", head.hash)?;
        if head.first > 1 {
            writeln!(
                f,
                "records before {} are no longer retained; the previous hash is {}",
                head.first, head.anchor
            )?;
        }
        match matching {
            Some(sequence) => {
                write!(f, "record {sequence} has this hash, so all records ")?;
                match lost.iter().rfind(|gap| gap.last < *sequence) {
                    None => write!(f, "before it are unchanged"),
                    Some(gap) => write!(f, "after record {} up to it are unchanged", gap.last),
                }
            }
            None => write!(
                f,
                "This does not prove that the log was not rewritten as a whole. To check \
                 that, give a hash that you kept with --head"
            ),
        }
    }
}

#[cfg(test)]
#[path = "verify_tests.rs"]
pub(super) mod tests;
