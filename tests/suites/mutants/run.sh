#!/usr/bin/env bash
# Changes src/domain and src/backend/auth one small thing at a time, and sees whether a fast test fails.
#
#   tests/run mutants                                        all files: about 1700 mutants, an hour and a half on two cores
#   tests/run mutants -- src/backend/auth/token.rs ...       these files
#   AGAIN=1 tests/run mutants -- src/backend/auth/token.rs   only what survived the last time
#
# Works on copies of the repository, as many at once as JOBS says (default: the cores), and builds only what is mutated.
# The tests of the same folder judge a mutant, and the first that fails ends it. Survivors that change nothing anybody
# could see are listed, each with its reason, in tests/suites/mutants/equivalent.toml; any other needs a test.
#
# Installs cargo-mutants and cargo-nextest where they are missing.
set -euo pipefail
cd "$(dirname "$0")/../../.."

FOLDER=$PWD/target/mutants
JOBS=${JOBS:-$(nproc)}
export CARGO_TERM_COLOR=never
declare -A PACKAGE=([auth]=conclave-backend [domain]=conclave-domain)

cargo mutants --version > /dev/null 2>&1 || cargo install --locked cargo-mutants@27.1.0
cargo nextest --version > /dev/null 2>&1 || cargo install --locked cargo-nextest@0.9.143

domain=() auth=()
for file in "$@"; do
  case $file in
    src/backend/auth/*) auth+=(--file "$file") ;;
    src/domain/*) domain+=(--file "$file") ;;
    *) echo "$file is not in src/backend/auth or src/domain" >&2; exit 2 ;;
  esac
done
if [ $# -eq 0 ]; then auth=(--file 'src/backend/auth/**') domain=(--file 'src/domain/**'); fi

# Copies of one layer, each with its build.
prepare() {
  local layer=$1 job place
  for ((job = 0; job < JOBS; job++)); do
    place=$FOLDER/$layer-$job
    mkdir -p "$place/judge/.config"
    git ls-files -z | xargs -0 cp --parents -t "$place/judge"
    # auth needs none of these, and they would be built for each mutant.
    sed -i -E '/^pub mod (app|leader|replica|telemetry|tenants);/d' "$place/judge/src/backend/lib.rs"
    cp tests/suites/mutants/equivalent.toml "$place/judge/"
    cp tests/suites/mutants/nextest.toml "$place/judge/.config/"
    # What the first has built of others' crates serves all.
    [ -d "$place/target" ] || [ "$job" = 0 ] || cp -a "$FOLDER/$layer-0/target" "$place/target"
    # Must pass as it is, or every mutant would be taken for killed.
    (cd "$place/judge" && CARGO_TARGET_DIR=$place/target cargo nextest run -p "${PACKAGE[$layer]}" --lib --cargo-quiet)
  done
}

# The mutants of one layer that are the share of one job. In place: the copy is ours, and so its build is used again.
# A copy of it for each mutant would be built anew.
judge() {
  local layer=$1 job=$2
  local place=$FOLDER/$layer-$job
  shift 2
  cd "$place/judge"
  CARGO_TARGET_DIR=$place/target cargo mutants --in-place --config equivalent.toml --baseline=skip --timeout 60 \
    --test-tool nextest --cargo-arg=--lib --shard "$job/$JOBS" --sharding round-robin ${AGAIN:+--iterate} --no-times \
    --package "${PACKAGE[$layer]}" --output "$place" "$@"
}

# All mutants of one layer.
layer() {
  local layer=$1 job jobs=() failed=0
  shift
  prepare "$layer"
  for ((job = 0; job < JOBS; job++)); do
    judge "$layer" "$job" "$@" &
    jobs+=($!)
  done
  for job in "${jobs[@]}"; do wait "$job" || failed=$?; done
  return "$failed"
}

failed=0
[ ${#auth[@]} -eq 0 ] || layer auth "${auth[@]}" || failed=$?
[ ${#domain[@]} -eq 0 ] || layer domain "${domain[@]}" || failed=$?
exit "$failed"
