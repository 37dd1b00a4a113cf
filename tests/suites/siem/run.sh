#!/usr/bin/env bash
# The sample company's events reach a SIEM through rsyslog across a leader change, and are valid OCSF.
#
# The receiver, the webhook and rsyslog's configuration are those of docs/administer/siem.md.
# PORT [19330] to PORT + 20, and the ports 1000 and 2000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
suite=$here/tests/suites/siem
first_port=${PORT:-19330}
install_python_packages -r "$suite/requirements.txt"

export CONCLAVE_RATE_LIMIT_{LOGIN,API}=off
"$bin" dev --sample --port "$first_port" --data-dir "$work/dev" > "$work/dev.log" 2>&1 < /dev/null &
dev_pid=$!
until_ok 300 grep -q 'Ctrl-C' "$work/dev.log" || { cat "$work/dev.log"; die "the cluster did not start"; }

WORK=$work PORT=$first_port NODE_PIDS="$(pid_of 1) $(pid_of 2) $(pid_of 3)" PATH=$PATH:/usr/sbin \
  PYTHONDONTWRITEBYTECODE=1 "$venv/bin/python3" -m unittest discover --verbose --start-directory "$suite" "$@"
