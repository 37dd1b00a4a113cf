#!/usr/bin/env bash
# Each package is signed, verified, installed and used. Needs root, Docker and gpg.
set -euo pipefail
cd "$(dirname "$0")/../../.."
: "${BIN:?run this suite with tests/run packages}"

rm -rf target/packages/test
COMPRESSION=1 tests/packages/signing.sh target/packages/test
tests/packages/run.sh target/packages/test
