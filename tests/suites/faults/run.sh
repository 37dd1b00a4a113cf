#!/usr/bin/env bash
# Real faults on real processes: kills, pauses, cut networks, wrong clocks, under load that is written down and judged.
#
#   tests/run faults -- [quick|full|NAME] [--runs N] [--seed N] [--links PROFILE] [--leases]    needs root and Linux
#
# quick: the leader is killed, paused, cut off, made mute; faults overlap; a cluster spans regions. full: everything.
# --links puts distance between the nodes: regions, far, lossy, narrow, or other values of scripts/faults/profiles.py.
# --leases turns read leases on.
# The table is kept in target/faults/report.txt, with the histories and logs of runs that failed.
set -euo pipefail
cd "$(dirname "$0")/../../.."

[ "$(id -u)" = 0 ] || { echo "tests/run faults needs root, for network namespaces" >&2; exit 1; }

: "${BIN:?run this suite with tests/run faults}" "${FAULTS:?run this suite with tests/run faults}"

# A load that is smaller shows nothing. What is not optimised is slower.
floor=20
case $BIN in */release/*) floor=100 ;; esac
exec "$FAULTS" --program "$BIN" --floor "$floor" "$@"
