#!/usr/bin/env bash
# Runs plans of the OpenID Foundation's conformance suite against three nodes behind HAProxy. The suite must already run on
# this machine in dev mode, with SUITE_URL as its base URL and a self-signed certificate for localhost (CA:FALSE).
#
#   SUITE_URL=https://localhost:8443 tests/run conformance -- [PLAN[:PART_OF_MODULE_NAME,...] ...]
#
# The plans are config, basic, ownpage, formpost, logout, backchannel, thirdparty and fapi2; by default all. ownpage is basic
# through an application's own sign-in page, and a module fails there if the hosted form appears. A failed module fails the
# run, and so does a warning in fapi2. LOGS [target/suites/conformance] gets the log of each module, and as HTML each page
# that the suite keeps for review: read them.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
[ -n "${SUITE_URL:-}" ] || die 'NOT RUN: set SUITE_URL to the URL of a running conformance suite'
use_binary

export PYTHONPATH=$here/scripts PYTHONDONTWRITEBYTECODE=1 LOGS=${LOGS:-$here/target/suites/conformance}
python3 "$here/tests/suites/conformance/main.py" "$@"
