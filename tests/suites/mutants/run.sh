#!/usr/bin/env bash
# Mutation tests: changes the central guards in one small place at a time, and expects a unit test to fail.
#
#   tests/run mutants                                 the guards
#   tests/run mutants -- src/scim/filter.rs ...       other files of one crate
#   AGAIN=1 tests/run mutants                         only the mutants that survived the last time
#   QUICK=1 tests/run mutants                         only with tests of under half a second, so more mutants survive
#
# A mutant that survives needs a test, or a reason in equivalent.toml. cargo-mutants lists the mutants, and is installed if it
# is missing. It would build the tests once for each, which takes minutes, so weave.py compiles them all into one binary.
set -euo pipefail
cd "$(dirname "$0")/../../.."

GUARDS=(
  src/domain/authorization/{authority,authority/*,decision,delegation}.rs
  src/domain/authentication/{credential,credential/{machine,origin,promotion}}/*.rs
  src/domain/engine/{guard,guard/*}.rs
  src/domain/authorization/access_policy/{administration,evaluation,lifting,lockout,sessions}.rs
  src/domain/governance/access_request/{decision,eligibility,guard}.rs
  src/domain/governance/access_review/{kept_out,reviewer}.rs
  src/domain/authentication/factor/{first,gate,provider_mfa,recent,required,sensitive,step_up}.rs
  src/domain/operations/lease/{exemptions,waiting}.rs
  src/domain/operations/restore/revoked.rs
  src/domain/authorization/decision/{case,inputs}.rs
  src/domain/authorization/condition/{evaluation,value}.rs
  src/domain/authentication/hook/lifting.rs
  src/domain/governance/independence.rs
  src/domain/identity/organization/{access,authority,confinement,leaving,roles}.rs
  src/domain/protocols/openid/{claimed,own_page,revocation/impact,shared_session}.rs
)
suite=$PWD/tests/suites/mutants
work=$PWD/target/mutants
export CARGO_TERM_COLOR=never

cargo mutants --version > /dev/null 2>&1 || cargo install --debug --locked cargo-mutants@27.1.0

[ $# -gt 0 ] || set -- "${GUARDS[@]}"
mkdir -p "$work/sources"
cargo mutants --workspace --list --json "${@/#/--file=}" > "$work/mutants.json"
git ls-files -z | xargs -0 cp --preserve=timestamps --parents -t "$work/sources"

CARGO_TARGET_DIR=$work/target exec python3 -B "$suite/judge.py" "$work"
