#!/usr/bin/env bash
# Spin finds no stale read in the design of read leases, and one for each planted bug.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
cp "$here/tests/suites/lease_model/leases.pml" "$work"
cd "$work"

check_model() {
  spin -a "-DBUG=$1" leases.pml
  gcc -O1 -w -DSAFETY -o pan pan.c
  ./pan -m1000000 > result.txt
}

check_model NONE
if ! grep -q 'errors: 0$' result.txt || grep -q 'too small\|not completed' result.txt; then
  die "$(cat result.txt)"
fi
say "no stale read in $(awk '/states, stored/ { print $1 }' result.txt) states"

for bug in NO_WAIT LEASE_FROM_END READ_BEFORE_ENTRY REMOVED_HOLDER_FORGOTTEN DROPPED_EARLY RETRY_WITHOUT_WAIT STOPPED_CLOCK; do
  check_model "$bug"
  grep -q 'assertion violated.*is_acknowledged' result.txt || die "$bug was not found"
  say "$bug is found"
done
