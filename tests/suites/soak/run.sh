#!/usr/bin/env bash
# 110 minutes of a company's life on three nodes in three regions, which are killed, cut off and replaced meanwhile.
# For half an hour, people join, move, leave, request and review access, and sign in by OIDC, SAML and LDAP. After that,
# applications only check access. Then all nodes are destroyed, and restored from MinIO. main.py lists what must hold.
#
#   tests/run soak -- MINUTES [SEED]    another length, of at least 10 minutes. To tell whether memory levels off, it needs 80
#                                       after the changes
#   tests/run soak -- 95 --changes 15   fewer minutes of changes than 30. They take at most half of the run
#   tests/run soak -- --links PROFILE   other links than `regions`: far, lossy, narrow, other values of
#                                       scripts/faults/profiles.py, or '' for no distance
#   tests/run soak -- --no-leases       without read leases
#
# The seed decides the actions and the faults, but not their timing. Samples of rows, memory, disk and open files go to
# target/soak/TIME/resources.csv. A failed run keeps the logs, the bucket and the nodes' data there too.
# Requires root: each node runs in a network namespace of its own.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
suite=$here/tests/suites/soak
install_python_packages -r "$suite/requirements.txt"
use_conda minio minio-server=2025.01.20.14.49.07

export PYTHONDONTWRITEBYTECODE=1
python3 -m unittest discover --quiet --start-directory "$suite"

output=$here/target/soak/$(date +%Y%m%d-%H%M%S)
# The suite backup_target starts MinIO, with the HTTP client of the suite provisioning.
export PYTHONPATH=$here/scripts/faults:$here/tests/suites/backup_target:$here/tests/suites/provisioning
WORK=$output/work PORT=7000 "$here/scripts/faults/network.sh" run "$venv/bin/python" -u "$suite/main.py" "$output" "$@"
rm -r "$output/work"
