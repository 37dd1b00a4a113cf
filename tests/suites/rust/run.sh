#!/usr/bin/env bash
# The Rust tests, by the command of the README. Also prints the times of each test binary, and of the slowest tests.
#
#   tests/run rust -- ARG ...    further arguments of `cargo test`
set -euo pipefail
cd "$(dirname "$0")/../../.."

output=$(mktemp)
# Failures come last, because the runner shows only the end of a log.
print_summary() {
  sed -n 's/^test \(.*\) \.\.\. .* <\([0-9.]*\)s>$/\2 \1/p' "$output" | sort -rn |
    awk 'NR <= 20 { printf "time: %4.0f s  %s\n", $1, $2 }'
  sed -n '/^failures:$/,/^test result:/p' "$output"
  rm "$output"
}
trap print_summary EXIT

# Tests also wait for disks and elections, so twice as many of them run at once as there are processors.
export RUST_TEST_THREADS=$((2 * $(nproc)))
runner="target.'cfg(unix)'.runner = ['$PWD/tests/suites/rust/time_binary.sh']"
# Without `env`, a background command would ignore Ctrl-C.
env --default-signal cargo test --workspace --locked --no-fail-fast --config "$runner" "$@" > "$output" 2>&1 &

# Not a pipe, which a node that a crashed test has left would keep open.
tail --lines=+1 --follow --pid="$!" "$output"
wait "$!"
