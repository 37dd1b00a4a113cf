#!/usr/bin/env bash
# Unit tests of tests/run, and the consistency of tests/suites/list.
set -euo pipefail
cd "$(dirname "$0")/../../.."

python3 -B tests/suites/runner/test_runner.py "$@"
