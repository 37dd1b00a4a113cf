#!/usr/bin/env bash
# The commands of the page on containers. Needs Docker.
set -euo pipefail
cd "$(dirname "$0")/../../.."
: "${BIN:?run this suite with tests/run containers}"

tests/suites/guide/pages.sh docs/operate/containers.md
