//! Reports how much a thread reads from views, so that the application can stop a request that reads too much.
//!
//! The meter belongs to the thread and not to a view: caches and background jobs keep views beyond a request. Transactions are never
//! metered.

use std::cell::Cell;

/// Gets the key or prefix that is being read, and the rows since its last report. It may block or unwind. If it returns `false`, it
/// gets these rows again with the next read.
pub type ReadMeter = fn(key: &[u8], rows: usize) -> bool;

const REPORT_EVERY_ROWS: usize = 64;
/// Decoding this much takes about as long as finding a row.
const BYTES_PER_ROW: usize = 256;

thread_local! {
    static METER: Cell<Option<ReadMeter>> = const { Cell::new(None) };
    static UNREPORTED_ROWS: Cell<usize> = const { Cell::new(0) };
}

/// Sets the meter for all that this thread reads from any view through [`conclave_rows::Read`].
pub fn set_read_meter(meter: Option<ReadMeter>) {
    METER.set(meter);
    UNREPORTED_ROWS.set(0);
}

pub(super) fn count_read(key: &[u8], value_bytes: usize) {
    let Some(meter) = METER.get() else { return };

    let rows = UNREPORTED_ROWS.get() + 1 + value_bytes / BYTES_PER_ROW;
    let is_reported = rows >= REPORT_EVERY_ROWS && meter(key, rows);
    UNREPORTED_ROWS.set(if is_reported { 0 } else { rows });
}
