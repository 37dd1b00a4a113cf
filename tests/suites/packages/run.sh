#!/usr/bin/env bash
# The Debian package, the tarball and the SDKs are signed, verified, installed and used. Needs root and gpg.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
: "${BIN:?run this suite with tests/run packages}"

COMPRESSION=1 "$here/tests/packages/signing.sh" "$work/packages" tarball deb wheel npm chart
"$here/tests/packages/run.sh" "$work/packages" deb tarball wheel git npm
