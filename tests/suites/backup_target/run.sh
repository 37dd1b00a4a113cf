#!/usr/bin/env bash
# Clusters back up to MinIO and SeaweedFS, through outages and leader changes, and are destroyed and restored.
#
#   tests/run backup_target -- quick      a lost cluster on MinIO, without time limits, and a wrong secret
#   tests/run backup_target -- -k TEXT    only the tests with this text in their name
#
# Both servers come from conda-forge, and listen on loopback. OLD=FILE, 0.5.0 or later, adds a replay across an upgrade.
# PATIENCE_S [120] limits each wait. PORT [14100] to PORT + 39, and the ports 1000 and 2000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
[ -z "${OLD:-}" ] || OLD=$(realpath -e "$OLD")

use_conda minio minio-server=2025.01.20.14.49.07
if [ "$*" = quick ]; then
  set -- -k OnMinio.test_a_lost_cluster -k OnMinio.test_a_wrong_secret
else
  use_conda weed seaweedfs=4.18
fi

# That suite has the API client and the browser.
WORK=$work PORT=${PORT:-14100} PYTHONPATH=$here/tests/suites/provisioning \
  python3 -B -m unittest discover --verbose --buffer --start-directory "$here/tests/suites/backup_target" "$@"
