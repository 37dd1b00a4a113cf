#!/usr/bin/env bash
# Checks and lists what the binary is built from.
#
#   scripts/supply.sh             licenses, bans and sources with cargo-deny, and advisories with cargo-audit
#   scripts/supply.sh advisories  only advisories
#   scripts/supply.sh sbom        prints the SBOM (CycloneDX 1.5, JSON)
#   scripts/supply.sh notices     prints the license notices that the packages carry
#
# The rules are in .deny.toml; tests/repo/supply.rs checks the main ones on every change. A missing tool comes from conda-forge,
# or without micromamba from `cargo install`, which takes minutes.
#
# Advisories require a checkout of github.com/rustsec/advisory-db:
#   ADVISORY_DB=/path/to/advisory-db scripts/supply.sh
# Without one, the script fails unless NO_ADVISORIES=ok. RustSec covers only crates, and lacks some advisories, such as
# CVE-2026-25537 of jsonwebtoken: also give the SBOM to a scanner that reads GitHub's database.
set -euo pipefail
source "$(dirname "$0")/lib.sh"
cd "$here"
export CARGO_TERM_COLOR=never

# fxhash and instant are unmaintained, without a known vulnerability; only sled, which is pinned, depends on them. The timing
# of rsa leaks private keys; only webauthn_rp depends on it, which verifies signatures and has no private key.
ACCEPTED=(--ignore RUSTSEC-2025-0057 --ignore RUSTSEC-2024-0384 --ignore RUSTSEC-2023-0071)

# use_tool NAME VERSION
use_tool() {
  if cargo "${1#cargo-}" --version > /dev/null 2>&1; then
    return
  elif command -v micromamba > /dev/null; then
    from_conda "$1=$2"
  else
    cargo install --locked "$1@$2"
  fi
}

check_rules() {
  use_tool cargo-deny 0.19.0
  cargo deny --all-features --locked check --config .deny.toml licenses bans sources
}

check_advisories() {
  if [ -z "${ADVISORY_DB:-}" ]; then
    printf '\n!! ADVISORIES WERE NOT CHECKED: ADVISORY_DB is not set. Dependencies may have known vulnerabilities.\n\n' >&2
    [ "${NO_ADVISORIES:-}" = ok ]
    return
  fi

  [ -d "$ADVISORY_DB/crates" ] || die "$ADVISORY_DB is not a checkout of the RustSec database"
  say "RustSec database of $(git -C "$ADVISORY_DB" log -1 --format=%cs 2> /dev/null || say 'an unknown date')"
  use_tool cargo-audit 0.22.1
  cargo audit --db "$ADVISORY_DB" --no-fetch --stale --deny warnings "${ACCEPTED[@]}"
}

case ${1:-all} in
  all) check_rules; check_advisories ;;
  advisories) check_advisories ;;
  sbom | notices) python3 -B "scripts/supply/$1.py" ;;
  *) sed -n '2,15s/^# \{0,1\}//p' scripts/supply.sh; exit 2 ;;
esac
