//! The program of `src/main.rs` as an example, which `.ci/run` links statically for its images.
//!
//! Cargo builds an example from the same dependencies as the tests. For the binary alone it chooses other features, and
//! would compile most crates a second time.

#[global_allocator]
static ALLOCATOR: tikv_jemallocator::Jemalloc = tikv_jemallocator::Jemalloc;

fn main() -> std::process::ExitCode {
    conclave::run()
}
