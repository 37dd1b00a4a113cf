#!/usr/bin/env bash
# The data of earlier releases stays readable, and recorded requests get the same responses.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
cd "$here"

# At the time when none of the data had expired, and then at today's time.
tests/formats/check.py --clock-of-then "$BIN"
tests/formats/check.py "$BIN"
tests/formats/replay.py "$BIN"
