//! Collects the archived audit records of a replay: the files of the full backup, and the rows that commands release.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use conclave_cluster::KeyWrapper;
use conclave_cluster::archive::{ArchivedFile, open_object, seal_object};
use conclave_cluster::state::View;

use crate::auth::mint::Mint;
use crate::domain::audit::block::{BlockHead, block_of, name_of, number_of};
use crate::domain::audit::{self, Block, Chain, Trail};
use crate::domain::rows::Ungated;
use crate::domain::{AccountId, Rejection, account};

/// Sealed files in a temporary directory, because they may be larger than the memory. All methods block.
#[derive(Debug)]
pub struct AuditFiles {
    /// `None` if the files are not wanted.
    directory: Option<PathBuf>,
    keys: Arc<dyn KeyWrapper>,
    names: BTreeSet<String>,
}

impl AuditFiles {
    pub(super) fn create(scratch: Option<&Path>, keys: Arc<dyn KeyWrapper>) -> io::Result<Self> {
        let id = Mint::random().uuid().map_err(io::Error::other)?;
        let directory = scratch.map(|scratch| scratch.join(format!("conclave-replay-{id}")));
        if let Some(directory) = &directory {
            fs::create_dir(directory).map_err(|error| with_path(directory, &error))?;
        }
        Ok(Self { directory, keys, names: BTreeSet::new() })
    }

    /// The files that go with these rows, of one account or of all, in the order of a backup.
    pub fn read<'a>(
        &'a self,
        rows: &'a View,
        account: Option<AccountId>,
    ) -> impl Iterator<Item = io::Result<ArchivedFile>> + 'a {
        self.names.iter().filter_map(move |name| {
            let (chain, _) =
                block_of(name).filter(|(chain, _)| account.is_none_or(|id| id == chain.account))?;
            self.read_kept(rows, chain, name).transpose()
        })
    }

    /// Counts the files that these rows refer to, but that neither the full backup nor the log has. The restore of an
    /// account brings such files, and only the next full backup stores them.
    pub fn count_missing(&self, rows: &View) -> Result<u64, Rejection> {
        let mut missing = 0;
        let mut previous = None;
        while let Some(account) = account::next(rows, previous) {
            for trail in [Trail::Acts, Trail::Checks] {
                let (first, last) = find_archived(rows, Chain { account, trail })?;
                if first <= last {
                    let names =
                        (number_of(first)..=number_of(last)).map(|number| name_of(account, trail, number));
                    missing += names.filter(|name| !self.names.contains(name)).count() as u64;
                }
            }
            previous = Some(account);
        }
        Ok(missing)
    }

    pub(super) fn put(&mut self, name: String, bytes: &[u8]) -> io::Result<()> {
        let Some(path) = self.path_of(&name) else { return Ok(()) };
        fs::write(&path, seal_object(&name, bytes, &*self.keys)?)
            .map_err(|error| with_path(&path, &error))?;
        self.names.insert(name);
        Ok(())
    }

    /// Archives the records up to `upto`, which are about to leave these rows.
    pub(super) fn archive(&mut self, rows: &View, chain: Chain, upto: u64) -> io::Result<()> {
        if self.directory.is_none() {
            return Ok(());
        }
        let Chain { account, trail } = chain;
        let (first, last) = find_archived(rows, chain).map_err(io::Error::other)?;
        let after = last.max(first - 1);
        let count = usize::try_from(upto.saturating_sub(after)).map_err(io::Error::other)?;
        let released = audit::list(&Ungated(rows), account, trail, after, count).map_err(io::Error::other)?;

        for added in released.chunk_by(|one, next| number_of(one.sequence) == number_of(next.sequence)) {
            let Some(next) = added.first() else { continue };
            let name = name_of(account, trail, number_of(next.sequence));
            let block =
                Block::decode(chain, &self.get(&name)?).filter(|block| block.last().hash == next.previous);
            let mut records = block.map_or_default(|block| block.records);
            records.extend_from_slice(added);
            self.put(name, &Block { records }.encode())?;
        }
        Ok(())
    }

    /// A file without the records that have expired, or are in the rows.
    fn read_kept(&self, rows: &View, chain: Chain, name: &str) -> io::Result<Option<ArchivedFile>> {
        let (first, last) = find_archived(rows, chain).map_err(io::Error::other)?;
        let mut bytes = self.get(name)?;
        if BlockHead::read(&bytes).is_none_or(|head| head.first < first || head.last > last) {
            let mut block = Block::decode(chain, &bytes)
                .ok_or_else(|| io::Error::other(format!("the audit archive file {name} is damaged")))?;
            block.records.retain(|record| (first..=last).contains(&record.sequence));
            if block.records.is_empty() {
                return Ok(None);
            }
            bytes = block.encode();
        }
        Ok(Some(ArchivedFile { name: name.to_owned(), bytes }))
    }

    /// Empty if there is no such file.
    fn get(&self, name: &str) -> io::Result<Vec<u8>> {
        let Some(path) = self.path_of(name).filter(|_| self.names.contains(name)) else {
            return Ok(Vec::new());
        };
        let sealed = fs::read(&path).map_err(|error| with_path(&path, &error))?;
        open_object(name, &sealed, &*self.keys).map_err(io::Error::other)
    }

    fn path_of(&self, name: &str) -> Option<PathBuf> {
        self.directory.as_ref().map(|directory| directory.join(name.replace('/', "-")))
    }
}

impl Drop for AuditFiles {
    fn drop(&mut self) {
        if let Some(directory) = &self.directory {
            // Files that remain are sealed.
            drop(fs::remove_dir_all(directory));
        }
    }
}

/// The first and the last record of a trail that belong into files. If there is none, the first is greater.
fn find_archived(rows: &View, Chain { account, trail }: Chain) -> Result<(u64, u64), Rejection> {
    let rows = &Ungated(rows);
    Ok((audit::head(rows, account, trail)?.first.max(1), audit::released(rows, account, trail)?.sequence))
}

fn with_path(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}
