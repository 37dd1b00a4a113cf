#!/usr/bin/env bash
# Users go through every hosted flow in a browser. In a release, this has the shipped binary, and `clients` a dynamic one.
set -euo pipefail
cd "$(dirname "$0")/../../.."

tests/suites/clients/run.sh walk
