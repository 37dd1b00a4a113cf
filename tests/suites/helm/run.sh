#!/usr/bin/env bash
# The Helm chart on kube-apiserver, with its pods in Docker. Needs root.
set -euo pipefail
cd "$(dirname "$0")/../../.."
: "${BIN:?run this suite with tests/run helm}"

rm -rf target/packages/test
OUT=target/packages/test COMPRESSION=1 scripts/package.sh image chart
tests/packages/run.sh target/packages/test helm
