#!/usr/bin/env bash
# `scripts/sdk/typescript.sh pack DIR` writes the package of the TypeScript SDK into DIR. Builds that follow the manual of 0.5.0 call it.
set -euo pipefail
[ "${1:-}" = pack ] || exec "$(dirname "$0")/../sdk.sh" "$@"

destination=$(realpath -m "${2:?name a directory}")
mkdir -p "$destination"
cd "$(dirname "$0")/../../src/sdk/typescript"
npm ci
npm pack --pack-destination "$destination"
