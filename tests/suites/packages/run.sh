#!/usr/bin/env bash
# Each package is installed and used. Needs root and Docker.
set -euo pipefail
cd "$(dirname "$0")/../../.."
: "${BIN:?run this suite with tests/run packages}"

rm -rf target/packages/test
OUT=target/packages/test COMPRESSION=1 scripts/package.sh
tests/packages/run.sh target/packages/test
