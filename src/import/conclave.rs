//! Our own format: JSON Lines, each with a `type`. The first line has the version, and the last one the number of records.
//!
//! # Why the file names neither account nor time
//! Accounts with the same content give the same bytes, so `diff` shows what has changed between two exports.

mod read;
mod record;
mod write;

pub(crate) use read::{read, recognizes};
pub(crate) use write::Lines;

/// Raise it when an older reader would misunderstand a file. Readers ignore new members, and report new types of records.
const VERSION: u32 = 1;
/// Only for an account with end dates, which a reader of version 1 would drop.
const VERSION_WITH_END_DATES: u32 = 2;
