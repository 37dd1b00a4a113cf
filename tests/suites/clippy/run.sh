#!/usr/bin/env bash
# Clippy has no warning for any target, tests and benchmarks included.
set -euo pipefail
cd "$(dirname "$0")/../../.."

cargo clippy --workspace --all-targets --features bench --locked -- -D warnings
