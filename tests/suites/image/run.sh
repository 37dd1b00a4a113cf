#!/usr/bin/env bash
# The container image is signed, loaded and used, alone and in the pods of the Helm chart. Needs root, Docker and gpg.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
: "${BIN:?run this suite with tests/run image}"

COMPRESSION=1 "$here/tests/packages/signing.sh" "$work/packages" image chart
"$here/tests/packages/run.sh" "$work/packages" image helm_image
