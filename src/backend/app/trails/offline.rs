//! Counts the old audit records that a stopped node lacks, before a new cluster is made of this node alone.

use std::sync::Arc;

use conclave_cluster::Blobs;
use serde::Serialize;

use super::files::{Extent, TrailFiles};
use crate::domain::audit::block::{RECORDS, number_of};
use crate::domain::audit::{Chain, Trail};
use crate::domain::rows::Ungated;
use crate::domain::{Read, Rejection, account};

/// Old audit records that a node has neither in its rows nor in files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Lacking {
    /// Number of files that are missing or end too early.
    pub files: u64,
    /// Number of records that should be in them.
    pub records: u64,
    /// Number of accounts with such records. The cluster has a trail of its own, and counts as one.
    pub accounts: u64,
}

/// Counts what a node with these rows and files lacks. A file that cannot be read counts as missing: a broken disk must not
/// stop an operator from continuing with the rows.
pub fn lacking(rows: &dyn Read, blobs: &Blobs) -> Result<Lacking, Rejection> {
    // The node may have stopped in the middle of a restore.
    let rows = &Ungated(rows);
    let (mut all, mut last) = (Lacking::default(), None);
    while let Some(account) = account::next(rows, last) {
        let before = all.files;
        for trail in [Trail::Acts, Trail::Checks] {
            let chain = Chain { account, trail };
            let extent = Extent::of(rows, chain)?;
            if extent.has_files() {
                all.count(&TrailFiles::new(blobs.clone(), chain, Arc::default()), &extent);
            }
        }
        all.accounts += u64::from(all.files > before);
        last = Some(account);
    }
    Ok(all)
}

impl Lacking {
    fn count(&mut self, files: &TrailFiles, extent: &Extent) {
        let (first, last) = (extent.head.first, extent.released.sequence);
        let mut whole = files.numbers().unwrap_or_default();
        // Only the newest file may end early.
        whole.pop_last();
        for number in (number_of(first)..=number_of(last)).filter(|number| !whole.contains(number)) {
            let block = files.read(number).ok().flatten();
            let here = block.map(|block| block.first().sequence..=block.last().sequence);
            let lacks = |sequence: &u64| here.as_ref().is_none_or(|here| !here.contains(sequence));
            let wanted = first.max(number * RECORDS + 1)..=last.min((number + 1) * RECORDS);
            let records = wanted.filter(lacks).count() as u64;
            self.files += u64::from(records > 0);
            self.records += records;
        }
    }
}

#[cfg(test)]
mod tests {
    use conclave_cluster::testing::files_in_memory;

    use super::*;
    use crate::domain::audit::block::name_of;
    use crate::domain::audit::{self, Observation, Released, TrailCommand};
    use crate::domain::testing::MemoryRows;
    use crate::domain::{AccountId, Action, Actor, Command, Origin, SecretHash, Timestamp};

    const TRAIL: Trail = Trail::Checks;

    fn apply(rows: &mut MemoryRows, account: AccountId, action: Action) {
        let (by, origin) = (Actor::System, Origin::default());
        rows.apply(Timestamp(1), &Command { account, by, origin, expect: Vec::new(), action }).unwrap();
    }

    /// Writes this many quarters of a block, which leave the rows at once: into `blobs`, if the node is available.
    fn pass(rows: &mut MemoryRows, account: AccountId, quarters: u64, blobs: Option<&Blobs>) {
        let seen = Observation::seen(TRAIL);
        for _ in 0..quarters {
            apply(rows, account, Action::Observe(vec![seen.clone(); 256]));
            let head = audit::head(rows, account, TRAIL).unwrap();
            let (upto, hash) = (head.sequence, head.hash);
            if let Some(blobs) = blobs {
                let files = TrailFiles::new(blobs.clone(), Chain { account, trail: TRAIL }, Arc::default());
                files.store(rows, &Released { sequence: upto, hash }).unwrap();
            }
            apply(rows, account, Action::Trail(TrailCommand::Release { trail: TRAIL, upto, hash, nodes: 0 }));
        }
    }

    #[test]
    fn files_that_are_missing_or_end_early_are_counted_with_their_records() {
        let (mut rows, blobs) = (MemoryRows::default(), files_in_memory());
        let (cluster, other) = (AccountId::CLUSTER, AccountId::parse("123456789012").unwrap());
        apply(&mut rows, other, Action::OpenKeyAccount { key: SecretHash::new([1; 32]) });
        let lacks = |rows: &MemoryRows| {
            let Lacking { files, records, accounts } = lacking(rows, &blobs).unwrap();
            (files, records, accounts)
        };
        pass(&mut rows, cluster, 6, Some(&blobs));
        assert_eq!(lacks(&rows), (0, 0, 0));
        // The node was away: the second file ends in the middle of its block, and the third is missing.
        pass(&mut rows, cluster, 3, None);
        assert_eq!(lacks(&rows), (2, 512 + 256, 1));
        pass(&mut rows, other, 1, None);
        assert_eq!(lacks(&rows), (3, 512 + 256 + 256, 2));
        blobs.remove(&name_of(cluster, TRAIL, 0)).unwrap();
        assert_eq!(lacks(&rows), (4, 512 + 256 + 256 + 1_024, 2));
    }
}
