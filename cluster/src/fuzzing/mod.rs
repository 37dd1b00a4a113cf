//! Targets of fuzzing: every decoder of this crate as a function over bytes that must not panic.
//!
//! Each target also checks what must always hold: a decoded value is the same after it was encoded and decoded
//! again, sealed data that was altered does not open, and no value is longer than its bytes.
//!
//! This module is compiled only for tests and with the feature `fuzzing`, which no build of the program has.
//! `src/fuzzing/tests.rs` runs the targets over their seeds with mutations, and `tests/run fuzz` runs them
//! guided by coverage.

mod certificates;
mod disk;
mod files;
mod wire;

/// A target and its name. Its seeds are stored under that name.
pub type Target = (&'static str, fn(&[u8]));

/// All targets of this crate.
pub const TARGETS: [Target; 17] = [
    ("frame", wire::frame),
    ("greeting", wire::greeting),
    ("request", wire::request),
    ("response", wire::response),
    ("enrolment", wire::enrolment),
    ("log_record", disk::log_record),
    ("log_entry", disk::log_entry),
    ("state_meta", disk::state_meta),
    ("snapshot", disk::snapshot),
    ("pack", disk::pack),
    ("seal_header", files::seal_header),
    ("sealed", files::sealed),
    ("archive", files::archive),
    ("backup_object", files::backup_object),
    ("identity", files::identity),
    ("certificate", certificates::certificate),
    ("certificate_request", certificates::certificate_request),
];

/// Fails the target.
///
/// # Panics
/// Always.
#[expect(clippy::panic, reason = "so a target says that it has found something")]
#[track_caller]
pub fn found(what: &str) -> ! {
    panic!("{what}")
}

/// Unwraps a result that must be `Ok` for any input.
///
/// # Panics
/// When it fails.
#[track_caller]
pub fn must<T, E: std::fmt::Debug>(outcome: Result<T, E>, what: &str) -> T {
    outcome.unwrap_or_else(|error| found(&format!("{what}: {error:?}")))
}
