#!/usr/bin/env bash
# An hour of a company's life on three nodes, which are killed, cut off and replaced meanwhile.
# People join, move, leave, request and review access, and sign in by OIDC, SAML and LDAP. main.py lists what must hold.
#
#   tests/run soak -- MINUTES [SEED]    another length, of at least 4 minutes
#   tests/run soak -- --links PROFILE   with distance between the nodes: regions, far, lossy, narrow, or other values of
#                                       scripts/faults/profiles.py
#   tests/run soak -- --leases          with read leases
#
# The seed decides the actions and the faults, but not their timing. Samples of memory, disk and open files go to
# target/soak/TIME/resources.csv. A failed run keeps the nodes' logs and data there too.
# Requires root: each node runs in a network namespace of its own.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
suite=$here/tests/suites/soak
install_python_packages -r "$suite/requirements.txt"

output=$here/target/soak/$(date +%Y%m%d-%H%M%S)
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$here/scripts/faults
"$here/scripts/faults/network.sh" run "$venv/bin/python" -u "$suite/main.py" "$output" "$@"
