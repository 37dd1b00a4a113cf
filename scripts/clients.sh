#!/usr/bin/env bash
exec "$(dirname "$0")/../tests/run" clients -- "$@"
