#!/usr/bin/env bash
# Builds the program as it is released, optimised, and tries it: before a release, or at night. .ci/run leaves this out,
# because it takes half an hour.
#
# scripts/upgrade.sh says when to set SAME_LEVEL.
set -euo pipefail
cd "$(dirname "$0")/.."

scripts/image.sh binary
export BIN=$PWD/target/release/conclave NEW=$PWD/target/release/conclave
scripts/smoke.sh
SAME_LEVEL='' scripts/upgrade.sh
# The repository has no binary of the last release, 0.3.0, so it is built from its commit.
last=6b2a7620bb9cc1d4c6dff1d2807a82841f71bc70
old=target/release-$last
if [ ! -x "$old/target/debug/conclave" ]; then
  mkdir -p "$old"
  git archive "$last" | tar -x -C "$old"
  (cd "$old" && cargo build --locked --bin conclave --target-dir target)
fi
OLD=$PWD/$old/target/debug/conclave scripts/upgrade.sh
scripts/clients.sh walk
scripts/guide.sh README.md
# What the README says to those who have no checkout.
cargo install --locked --git "file://$PWD" --root target/installed conclave
target/installed/bin/conclave --version
