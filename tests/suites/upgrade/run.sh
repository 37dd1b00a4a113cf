#!/usr/bin/env bash
# Rolling upgrades from earlier releases.
#
#   tests/run upgrade         from each release since 0.2.0, and from the last one also with 20 ms between the nodes
#   tests/run upgrade --      only from the last release, or from OLD=FILE
#
# rolling.sh says when to set SAME_LEVEL, and how LINKS=rtt=20 adds distance.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
cd "$here"

if [ "$*" = full ]; then
  oldest=$(scripts/build_release.sh 0.2.0)
  second=$(scripts/build_release.sh 0.3.0)
  third=$(scripts/build_release.sh 0.4.0)
  fourth=$(scripts/build_release.sh 0.5.0)
  last=$(scripts/build_release.sh last)

  OLD=$oldest NEW=$BIN SAME_LEVEL='' tests/suites/upgrade/rolling.sh
  OLD=$oldest tests/formats/clusters.py "$BIN"
  OLD=$second NEW=$BIN SAME_LEVEL='' tests/suites/upgrade/rolling.sh
  OLD=$third NEW=$BIN SAME_LEVEL='' tests/suites/upgrade/rolling.sh
  OLD=$fourth NEW=$BIN SAME_LEVEL='' tests/suites/upgrade/rolling.sh
  tests/formats/check_order.py "$last" "$BIN"
  OLD=$last NEW=$BIN tests/suites/upgrade/rolling.sh
  OLD=$last NEW=$BIN LINKS=rtt=20 tests/suites/upgrade/rolling.sh
else
  tests/suites/upgrade/rolling.sh
fi
