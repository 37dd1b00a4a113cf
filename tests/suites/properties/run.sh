#!/usr/bin/env bash
# The property tests with PROPTEST_CASES [256] cases, and more random searches and mutated inputs.
set -euo pipefail
cd "$(dirname "$0")/../../.."

PROPTEST_CASES=${PROPTEST_CASES:-256} cargo test --workspace --lib --locked -- properties any_text_has_a_strength
CONCLAVE_SEARCH_SEEDS=12 cargo test --workspace --lib --locked a_planned_search_equals_a_scan
FUZZ_TIMES=30 cargo test --workspace --lib --locked nothing_that_can_be_read_is_a_surprise
