#!/usr/bin/env bash
# Replays the recorded decisions of every release. `cargo test` replays only those of the last one.
set -euo pipefail
cd "$(dirname "$0")/../../.."

CONCLAVE_DECISIONS=all cargo test --workspace --lib --locked old_and_new_nodes_of_one_cluster_decide_alike
