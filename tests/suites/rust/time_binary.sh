#!/usr/bin/env bash
# Runs a test binary for cargo, and prints its wall and CPU time, and the wall time of each test.

# Doctests accept no options.
[[ $1 == */build/*/out/* ]] || exec "$@"

name=${1##*/}
TIMEFORMAT="time: %0R s, with %0U + %0S s of CPU time (user + system): ${name%-*}"
# The option is unstable. Set for cargo itself, the variable would cause a second build.
time RUSTC_BOOTSTRAP=1 "$@" -Z unstable-options --report-time
