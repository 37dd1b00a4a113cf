#!/usr/bin/env bash
# Generates the SDKs in src/sdk.
#
#   scripts/sdk.sh generate            writes their generated files, from the OpenAPI specification of the binary
#   scripts/sdk.sh generate --check    fails if these files are out of date
#   scripts/sdk.sh [quick]             runs the test suite `sdk`
#
# BIN=FILE selects the binary. PORT [18880] and the port 1000 above must be free.
set -euo pipefail
[ "${1:-}" = generate ] || exec "$(dirname "$0")/../tests/run" sdk -- "$@"
source "$(dirname "$0")/lib.sh"
use_binary

up "${PORT:-18880}" 1
expect 200 GET "${urls[0]}/openapi.json" > "$work/openapi.json"
python3 -B "$here/scripts/sdk/generate.py" "$work/openapi.json" "${@:2}"
