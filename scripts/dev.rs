//! The `conclave` binary as an example, which `cargo dev` runs.
//!
//! Cargo builds an example from the same dependencies as the tests. For the binary alone it chooses other features, and
//! would compile most crates a second time. Equal features would put test code, such as Tokio's paused clock, into releases.

#[global_allocator]
static ALLOCATOR: conclave_heap::CountingAllocator = conclave_heap::CountingAllocator;

fn main() -> std::process::ExitCode {
    conclave::run()
}
