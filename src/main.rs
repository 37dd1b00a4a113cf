//! The `conclave` program: runs the command that the command line names.
//!
//! All code is in the library. Here it would be compiled a second time.

use std::process::ExitCode;

#[cfg(feature = "jemalloc")]
#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> ExitCode {
    conclave::run()
}
