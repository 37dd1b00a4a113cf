#!/usr/bin/env bash
# `cargo install` of the last commit, outside the checkout, gives a node that signs a user in.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"

cd "$work"
cargo install --locked --features jemalloc --git "file://$here" --root . conclave
"$here/tests/packages/run.sh" "$work/bin/conclave" binary
