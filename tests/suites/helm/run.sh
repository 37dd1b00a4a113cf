#!/usr/bin/env bash
# The Helm chart on kube-apiserver, with its pods in network namespaces. Needs root.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
: "${BIN:?run this suite with tests/run helm}"

OUT=$work/packages COMPRESSION=1 "$here/scripts/package.sh" tarball chart
"$here/tests/packages/run.sh" "$work/packages" helm
