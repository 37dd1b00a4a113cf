#!/usr/bin/env bash
# The property tests of the domain, with PROPTEST_CASES [256] cases.
set -euo pipefail
cd "$(dirname "$0")/../../.."

PROPTEST_CASES=${PROPTEST_CASES:-256} cargo test --workspace --lib --locked properties
