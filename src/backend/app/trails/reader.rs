//! Reads audit records from rows, from files of this node, and from files of other nodes. If no node has them any more, the
//! caller gets an error.
//!
//! # Why `read` runs again
//! It asks for one record after the other, and cannot wait for another node in between. So a block that this node lacks is
//! fetched, and `read` runs again: with the same rows, it asks for the same records and gets further.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use conclave_cluster::Unavailable;
use conclave_cluster::state::View;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep, timeout_at};

use super::files::{TrailFiles, has_record};
use super::known::AGAIN_AFTER;
use super::{App, Failure};
use crate::app::record::LogName;
use crate::app::scans::run_unqueued;
use crate::domain::audit::block::{BlockHead, RECORDS, Unpacked, number_of};
use crate::domain::audit::denials::Denials;
use crate::domain::audit::search::{InRows, NotHere, Records, Wanted};
use crate::domain::audit::{self, AuditRecord, Chain, Trail};
use crate::domain::{AccountId, Actor, Rejection, Timestamp};

/// The records of one trail.
struct Anywhere {
    rows: View,
    files: TrailFiles,
    /// The oldest record that is kept.
    first: u64,
    /// Newer records are in the rows. Older ones may be there too, if the rows are old.
    last_in_files: u64,
    /// The heads of blocks, which answer some questions without the records.
    heads: BTreeMap<u64, BlockHead>,
    /// Files that other nodes have sent, and blocks of which records were read.
    sent: BTreeMap<u64, Bytes>,
    opened: BTreeSet<u64>,
    /// The block that was opened last: usually it contains the next record too.
    last: Option<Unpacked>,
    /// The last requested record that was not available.
    wanted: u64,
    /// Blocks that were lost when the reading began.
    were_lost: BTreeSet<u64>,
    /// Blocks that are still lost, according to all members.
    lost: BTreeSet<u64>,
}

/// Both trails of an account, to be moved to a thread that may wait for the disk.
struct Both {
    acts: Anywhere,
    checks: Anywhere,
    /// Released after the last read, and while another node is asked.
    place: Option<OwnedSemaphorePermit>,
}

impl App {
    /// Runs `read` over the records of a trail, wherever they are. It may run several times, and must then ask for the same
    /// records.
    ///
    /// # Errors
    /// The error of `read`; [`Failure::Unavailable`] if a record cannot be fetched in time, and [`Failure::RecordsLost`] if no
    /// node has it.
    pub async fn read_trail<T: Send + 'static>(
        &self,
        view: &View,
        account: AccountId,
        trail: Trail,
        deadline: Instant,
        read: impl Fn(&mut dyn Records) -> Result<T, NotHere> + Send + Sync + 'static,
    ) -> Result<T, Failure> {
        // Usually all records are in the rows, and this needs no other thread.
        let in_rows = read(&mut InRows { rows: view, account, trail });
        match in_rows {
            Ok(found) => return Ok(found),
            // In old rows, the records that are in files leave a gap after older ones that had expired.
            Err(NotHere::Rejected(Rejection::Damaged) | NotHere::Block(_) | NotHere::Lost { .. }) => {}
            Err(NotHere::Rejected(rejection)) => return Err(rejection.into()),
        }
        let read_one = move |acts: &mut dyn Records, checks: &mut dyn Records| {
            let found = match trail {
                Trail::Acts => read(acts),
                Trail::Checks => read(checks),
            };
            found.map_err(|not_here| (trail, not_here))
        };
        self.read_trails(view, account, deadline, read_one).await
    }

    /// Like [`App::read_trail`], also for the log of denials.
    pub async fn read_log<T: Send + 'static>(
        &self,
        view: &View,
        account: AccountId,
        log: LogName,
        deadline: Instant,
        read: impl Fn(&mut dyn Records) -> Result<T, NotHere> + Send + Sync + 'static,
    ) -> Result<T, Failure> {
        if let Some(trail) = log.trail() {
            return self.read_trail(view, account, trail, deadline, read).await;
        }

        read(&mut Denials { rows: view, account }).map_err(|not_here| match not_here {
            NotHere::Rejected(rejection) => Failure::from(rejection),
            NotHere::Block(_) | NotHere::Lost { .. } => Failure::from(Rejection::Damaged),
        })
    }

    /// Like [`App::read_trail`], for both trails of an account, acts first. If a record is not available, `read` returns its
    /// trail too. It runs as a scan, so it may read many records.
    pub async fn read_trails<T: Send + 'static>(
        &self,
        view: &View,
        account: AccountId,
        deadline: Instant,
        read: impl Fn(&mut dyn Records, &mut dyn Records) -> Result<T, (Trail, NotHere)> + Send + Sync + 'static,
    ) -> Result<T, Failure> {
        let late = |_| Failure::from(Unavailable::Timeout { outcome_unknown: false });
        let place = Some(self.place_to_read(account, deadline).await?);
        let open = |trail| {
            let chain = Chain { account, trail };
            let lost = self.trails.lost(chain);
            Anywhere::new(view.clone(), &self.cluster.view(), self.files_of(chain), lost)
        };
        let mut both = Both { acts: open(Trail::Acts)?, checks: open(Trail::Checks)?, place };
        let read = Arc::new(read);
        loop {
            let read = Arc::clone(&read);
            let reading = run_unqueued(move || {
                let found = read(&mut both.acts, &mut both.checks);
                (found, both)
            });
            let (found, back) = timeout_at(deadline, reading).await.map_err(late)??;
            both = back;
            let (trail, number) = match found {
                Ok(found) => return Ok(found),
                Err((_, NotHere::Rejected(rejection))) => return Err(rejection.into()),
                Err((_, NotHere::Lost { first, last })) => return Err(Failure::RecordsLost { first, last }),
                Err((trail, NotHere::Block(number))) => (trail, number),
            };
            let records = match trail {
                Trail::Acts => &mut both.acts,
                Trail::Checks => &mut both.checks,
            };
            drop(both.place.take());
            self.fetch(records, number, deadline).await?;
            both.place = Some(self.place_to_read(account, deadline).await?);
        }
    }

    async fn place_to_read(
        &self,
        account: AccountId,
        deadline: Instant,
    ) -> Result<OwnedSemaphorePermit, Failure> {
        let place = timeout_at(deadline, self.trails.readers.wait(account)).await;
        let place = place.map_err(|_| Unavailable::Timeout { outcome_unknown: false })?;
        place.ok_or(Failure::NotReady)
    }

    /// Fetches a block from another member, if this node lacks it or the wanted record in it.
    async fn fetch(&self, records: &mut Anywhere, number: u64, deadline: Instant) -> Result<(), Failure> {
        let (chain, wanted) = (records.files.chain(), records.wanted);
        self.trails.doubt(chain);
        if records.sent.get(&number).is_some_and(|sent| has_record(sent, wanted)) {
            return Err(Failure::Internal("a node has sent audit records that cannot be read"));
        }
        loop {
            match self.seek(chain, wanted, deadline).await? {
                Some(bytes) => {
                    records.heads.remove(&number);
                    records.sent.insert(number, bytes);
                    self.trails.found_elsewhere(chain, number);
                    return Ok(());
                }
                None if self.trails.nobody_has(chain, number) => {
                    records.lost.insert(number);
                    return Ok(());
                }
                None => sleep(AGAIN_AFTER).await,
            }
        }
    }

    /// Asks the other members for the file with that record; `None` if all say that they have none.
    async fn seek(&self, chain: Chain, sequence: u64, deadline: Instant) -> Result<Option<Bytes>, Failure> {
        let members = self.other_members();
        let mut lacking = 0;
        for member in &members {
            match self.ask_block(*member, chain, sequence, deadline).await {
                Ok(Some(bytes)) if has_record(&bytes, sequence) => return Ok(Some(bytes)),
                Ok(None) => lacking += 1,
                Ok(Some(_)) | Err(_) => {}
            }
        }
        if lacking == members.len() {
            return Ok(None);
        }
        tracing::warn!(account = %chain.account, sequence, "no reachable node has this archived audit record");
        Err(Unavailable::Timeout { outcome_unknown: false }.into())
    }
}

impl Anywhere {
    /// `now` are the latest rows. Records that have left these are also read from files for old rows, which do not know about
    /// it.
    fn new(rows: View, now: &View, files: TrailFiles, were_lost: BTreeSet<u64>) -> Result<Self, Rejection> {
        let Chain { account, trail } = files.chain();
        let released = audit::released(now, account, trail)?.sequence;
        let head = audit::head(&rows, account, trail)?;
        Ok(Self {
            rows,
            files,
            first: head.first,
            last_in_files: released.min(head.sequence),
            heads: BTreeMap::new(),
            sent: BTreeMap::new(),
            opened: BTreeSet::new(),
            last: None,
            wanted: 0,
            were_lost,
            lost: BTreeSet::new(),
        })
    }

    /// The file with that record, if it is on this node or was sent by another one.
    fn bytes(&self, sequence: u64) -> Option<Bytes> {
        let sent = self.sent.get(&number_of(sequence)).filter(|sent| has_record(sent, sequence));
        if sent.is_some() {
            return sent.cloned();
        }
        match self.files.bytes_with(sequence) {
            Ok(bytes) => bytes.map(Bytes::from),
            Err(error) => {
                tracing::debug!(%error, sequence, "an audit archive file cannot be read");
                None
            }
        }
    }

    /// The block that was opened last, unless the record is in the rows. A file may end with records from which the cluster
    /// has diverged.
    fn last_for(&self, sequence: u64) -> Option<&Unpacked> {
        self.last.as_ref().filter(|_| sequence <= self.last_in_files)
    }

    /// The error for a lost record. It names the whole range of lost records around it, within its block.
    fn lost_with(&self, sequence: u64) -> NotHere {
        let number = number_of(sequence);
        let mut first = self.first.max(number * RECORDS + 1);
        let mut last = self.last_in_files.min((number + 1) * RECORDS);
        let sent = self.sent.get(&number).and_then(|sent| BlockHead::read(sent));
        for head in self.files.heads(number).unwrap_or_default().into_iter().chain(sent) {
            if head.last < sequence {
                first = first.max(head.last + 1);
            } else if head.first > sequence {
                last = last.min(head.first - 1);
            }
        }
        NotHere::Lost { first, last }
    }

    /// Answers `ask` by the head of the block with that record, if its file is available.
    fn told<T>(&mut self, sequence: u64, ask: impl Fn(&BlockHead) -> Option<T>) -> Option<T> {
        if sequence > self.last_in_files {
            return None;
        }
        let number = number_of(sequence);
        if let Some(head) = self.heads.get(&number) {
            return ask(head);
        }
        let head = BlockHead::read(&self.bytes(sequence)?)?;
        let answer = ask(&head);
        self.heads.insert(number, head);
        answer
    }
}

impl Records for Anywhere {
    fn at(&mut self, sequence: u64) -> Result<AuditRecord, NotHere> {
        let chain @ Chain { account, trail } = self.files.chain();
        if let Some(record) = self.last_for(sequence).and_then(|block| block.record(sequence)) {
            return Ok(record);
        }
        if let Some(record) = audit::get(&self.rows, account, trail, sequence)? {
            return Ok(record);
        }
        if sequence > self.last_in_files {
            return Err(Rejection::Damaged.into());
        }
        let number = number_of(sequence);
        let block = self.bytes(sequence).and_then(|bytes| Unpacked::of(chain, &bytes));
        let Some(record) = block.as_ref().and_then(|block| block.record(sequence)) else {
            self.wanted = sequence;
            let is_lost = self.lost.contains(&number);
            return Err(if is_lost { self.lost_with(sequence) } else { NotHere::Block(number) });
        };
        self.opened.insert(number);
        self.last = block;
        Ok(record)
    }

    fn room(&self) -> u64 {
        IN_FILES
    }

    fn skips(&mut self, sequence: u64, wanted: &Wanted) -> Option<u64> {
        // The block was opened because it may contain wanted records.
        let number = number_of(sequence);
        if self.last.as_ref().is_some_and(|block| block.number() == number) {
            return None;
        }
        let last = self.told(sequence, |head| head.skips(sequence, wanted))?;
        // The head is enough, unless the records were needed for their time.
        if !self.opened.contains(&number) {
            self.sent.remove(&number);
        }
        Some(last)
    }

    fn actor(&self, sequence: u64) -> Option<&Actor> {
        self.last_for(sequence)?.actor(sequence)
    }

    fn is_before(&mut self, sequence: u64, moment: Timestamp) -> Result<bool, NotHere> {
        match self.told(sequence, |head| head.is_before(sequence, moment)) {
            Some(is_before) => Ok(is_before),
            None => match self.at(sequence) {
                Ok(record) => Ok(record.at < moment),
                // The blocks beside it are enough, and there may be thousands of lost ones. So the other nodes are not asked
                // again.
                Err(NotHere::Block(number)) if self.were_lost.contains(&number) => {
                    Err(self.lost_with(sequence))
                }
                Err(not_here) => Err(not_here),
            },
        }
    }
}

/// The maximum number of records that one page reads: those of about fifty files.
const IN_FILES: u64 = 50_000;

#[cfg(test)]
mod tests {
    use conclave_cluster::state::{Limits, State};
    use conclave_cluster::testing::files_in_memory;

    use super::*;
    use crate::app::trails::files::mark;
    use crate::app::trails::files::tests::CHAIN;
    use crate::domain::Action;
    use crate::domain::audit::block::name_of;
    use crate::domain::audit::{Observation, TrailCommand};
    use crate::domain::level::HISTORY;
    use crate::replica::testing::apply;

    #[test]
    fn rows_count_where_a_file_goes_on_otherwise() {
        let mut state = State::empty(Limits::default());
        apply(&mut state, CHAIN.account, Action::RaiseLevel { to: HISTORY });
        for _ in 0..6 {
            apply(&mut state, CHAIN.account, Action::Observe(vec![Observation::seen(CHAIN.trail); 250]));
        }
        let (before, blobs) = (state.view(), files_in_memory());
        let record = |sequence| audit::get(&before, CHAIN.account, CHAIN.trail, sequence).unwrap().unwrap();
        let files = TrailFiles::new(blobs.clone(), CHAIN, Arc::default());
        files.store(&before, &mark(&record(1_300))).unwrap();
        // As if the cluster had continued from a node without the last record of the file.
        let mut parted = files.read(1).unwrap().unwrap();
        let last = parted.records.last_mut().unwrap();
        last.target.push('x');
        last.hash = CHAIN.hash_of(last);
        blobs.put(&name_of(CHAIN.account, CHAIN.trail, 1), &parted.encode()).unwrap();
        for upto in [1_024, 1_200] {
            let (trail, hash) = (CHAIN.trail, record(upto).hash);
            apply(
                &mut state,
                CHAIN.account,
                Action::Trail(TrailCommand::Release { trail, upto, hash, nodes: 0 }),
            );
        }
        let now = state.view();
        let mut records = Anywhere::new(now.clone(), &now, files, BTreeSet::new()).unwrap();
        for sequence in 1_100..=1_400 {
            assert_eq!(records.at(sequence).unwrap(), record(sequence));
            assert_eq!(records.actor(sequence).is_some(), sequence <= 1_200);
        }
    }
}
