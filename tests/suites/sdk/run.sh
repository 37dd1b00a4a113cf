#!/usr/bin/env bash
# The SDKs in src/sdk match the OpenAPI specification, and pass their tests.
#
#   tests/run sdk -- quick    the generated files are up to date; lints, types, unit tests and a run on real nodes
#
# PORT [18880] to PORT + 29, and the ports 1000 above, must be free. python.sh and scripts/sdk/typescript.sh test one SDK, and
# say what they need.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
cd "$here"

[[ $* =~ ^(quick)?$ ]] || die "usage: tests/run sdk -- [quick]"
export PORT=${PORT:-18880}

python3 -B scripts/sdk/test_model.py
scripts/sdk.sh generate --check
tests/suites/sdk/python.sh "$@"
scripts/sdk/typescript.sh "$@"
