#!/usr/bin/env bash
# Tests the remote CLI against three real nodes: in pipes and on a terminal, with lost responses and a killed node.
#
#   tests/run cli -- -k TEXT    only the tests with this text in their name
#   tests/run cli -- quick      the commands, and lost responses
#
# PORT [18830] to PORT + 29, and the ports 1000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
[ "$*" != quick ] || set -- -k Commands -k lost_responses

export CONCLAVE_RATE_LIMIT_{LOGIN,REFRESH,SERVICE,REGISTER,API}=off CONCLAVE_OUTBOUND_ALLOW=127.0.0.1
up "${PORT:-18830}"
WORK=$work URLS="${urls[*]}" LAST_NODE_PID=$(pid_of 3) PYTHONDONTWRITEBYTECODE=1 \
  python3 -m unittest discover --start-directory "$here/tests/suites/cli" "$@"
