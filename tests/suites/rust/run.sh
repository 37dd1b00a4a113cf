#!/usr/bin/env bash
# The Rust tests, by the command of the README.
#
#   tests/run rust -- ARG ...    further arguments of `cargo test`
#
# DELETE_TEST_BINARIES=1 frees their disk space afterwards.
set -euo pipefail
cd "$(dirname "$0")/../../.."

# What cargo or the runner has linked elsewhere stays.
delete_test_binaries() { find target/debug/deps -type f -executable -links 1 ! -name '*.so' -delete; }
[ -z "${DELETE_TEST_BINARIES:-}" ] || trap delete_test_binaries EXIT

# Tests also wait for disks and elections, so twice as many of them run at once as there are processors.
RUST_TEST_THREADS=$((2 * $(nproc))) cargo test --workspace --locked "$@"
