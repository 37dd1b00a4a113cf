//! The `conclave` program: runs the command that the command line names.
//!
//! All code is in the library. Here it would be compiled a second time.

use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: conclave_heap::CountingAllocator = conclave_heap::CountingAllocator;

fn main() -> ExitCode {
    conclave::run()
}
