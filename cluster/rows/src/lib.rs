//! Access to the rows of a replicated state. Rules are written against these traits, and the cluster's state implements
//! them, so that neither needs to know the other.

use std::ops::ControlFlow;

/// A stored row: its encoded value, and the revision of the command that wrote it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RawRow<'r> {
    pub revision: u64,
    pub value: &'r [u8],
}

/// Read access to the rows at one revision.
pub trait Read {
    /// The row with that key.
    fn get(&self, key: &[u8]) -> Option<RawRow<'_>>;

    /// Calls `visit` for the rows whose key starts with `prefix` and is greater than `after`, in order,
    /// until it breaks.
    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut dyn FnMut(&[u8], RawRow<'_>) -> ControlFlow<()>,
    );

    /// The number of rows whose key starts with `prefix`, counted up to `most`.
    fn count(&self, prefix: &[u8], most: usize) -> usize {
        let mut count = 0;
        self.scan(prefix, None, &mut |_, _| {
            count += 1;
            if count < most { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        count.min(most)
    }

    /// Calls `visit` for the blocks that may have rows whose key starts with `prefix`, in order. Returns false, without a
    /// call, if these rows are not stored in blocks.
    fn visit_blocks(&self, _prefix: &[u8], _visit: &mut dyn FnMut(&dyn Block)) -> bool {
        false
    }
}

/// Neighbouring rows that are stored together. Blocks differ between nodes, so no command may depend on them.
pub trait Block {
    /// Within one process, blocks with the same ID have the same rows. Reads no row.
    fn id(&self) -> u64;

    /// The rows with their keys, in order. The first and the last block of a prefix can have rows with other prefixes.
    fn rows(&self) -> Vec<(&[u8], RawRow<'_>)>;
}

/// Write access to the rows, within one command.
pub trait Rows: Read {
    /// Writes a row and replaces the old one, if there is one.
    fn put(&mut self, key: &[u8], value: &[u8]);
    /// Deletes a row, if it exists.
    fn delete(&mut self, key: &[u8]);
    /// Deletes a row that is now stored elsewhere. Reads of older revisions no longer find it either.
    fn forget(&mut self, key: &[u8]);
}
