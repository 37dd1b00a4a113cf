#!/usr/bin/env bash
# Licenses, sources and advisories of dependencies. Needs ADVISORY_DB, or NO_ADVISORIES=ok: see scripts/supply.sh.
#
#   tests/run supply -- quick    only the tests of the license notices
set -euo pipefail
cd "$(dirname "$0")/../../.."

if [ "$*" != quick ]; then
  scripts/supply.sh
  scripts/supply.sh sbom > target/sbom.json
fi
python3 -B scripts/supply/test_notices.py
