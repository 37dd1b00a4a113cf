//! Counts the rows that a thread reads, for tests of what a request costs. Other builds count nothing.

#[cfg(any(test, feature = "testing"))]
thread_local! {
    static ROWS: std::cell::Cell<usize> = const { std::cell::Cell::new(0) };
}

/// The number of rows that `read` looks up or scans, in key sets and through [`conclave_rows::Read`].
#[cfg(any(test, feature = "testing"))]
pub fn count_rows_read(read: impl FnOnce()) -> usize {
    let before = ROWS.get();
    read();
    ROWS.get() - before
}

#[inline]
pub(super) fn add_row() {
    #[cfg(any(test, feature = "testing"))]
    ROWS.set(ROWS.get() + 1);
}
