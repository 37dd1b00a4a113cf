#!/usr/bin/env bash
BIN=${NEW:-${BIN:-}} exec "$(dirname "$0")/../tests/run" upgrade -- "$@"
