#!/usr/bin/env bash
# What disks do to nodes: power cuts, full, slow, hung and failing disks, on real processes whose data lies on file
# systems of their own. Needs root and loop devices.
#
#   tests/run power -- quick              a few cycles of each (CI)
#   tests/run power -- full               as many as the figures in docs/internals/guarantees.md come from
#   tests/run power -- NAME[,NAME] [N]    one kind, N cycles; the names are in scripts/power/main.py
#
# SEED is what chance begins with, PORT where the ports begin (12000).
set -euo pipefail
cd "$(dirname "$0")/../../.."
die() { printf 'FAILED: %s\n' "$*" >&2; exit 1; }

[ "$#" -ge 1 ] || { sed -n '2,9s/^# \{0,1\}//p' "$0"; exit 2; }
: "${BIN:?run this suite with tests/run power}"
[ "$(id -u)" = 0 ] || die "needs root, to mount file systems"
export PORT=${PORT:-12000}

# Nobody else sees these mounts. A container that starts meanwhile would hold them for a moment, and a disk that is still
# held comes back as it was: without power.
exec unshare --mount python3 -B scripts/power/main.py "$1" "${2:-0}"
