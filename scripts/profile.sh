#!/usr/bin/env bash
# Records what a busy node does, for `scripts/image.sh` to build by: which functions matter, and which way each mostly
# goes. A record fits one version of the program, one of the compiler and one set of crates, as the names of functions do:
# take a new one with each release. What was changed since, in between, is only built without it.
#
# Takes about 70 minutes on two cores. Needs what scripts/bench.sh needs, and llvm-profdata of the compiler's LLVM:
# `rustup component add llvm-tools`, or the package llvm-<version> of a distribution.
set -euo pipefail
cd "$(dirname "$0")/.."

die() { printf 'profile.sh: %s\n' "$*" >&2; exit 1; }

llvm=$(rustc --version --verbose | sed -n 's/^LLVM version: \([0-9]*\).*/\1/p')
merge=$(rustc --print sysroot)/lib/rustlib/$(rustc --print host-tuple)/bin/llvm-profdata
[ -x "$merge" ] || merge=$(command -v "llvm-profdata-$llvm" || command -v llvm-profdata) ||
  die "llvm-profdata is missing: rustup component add llvm-tools"
# Another version would reject the counts, but only after the build and the training.
[[ $("$merge" merge --version) == *"version $llvm."* ]] || die "$merge is not of LLVM $llvm: rustup component add llvm-tools"

into=$(scripts/image.sh record)
work=$PWD/target/profile
scripts/image.sh counting "$work/conclave"
rm -f "$work"/*.profraw

# Code that never runs here is optimized for size, so small runs of these benchmarks join the training.
benchmarks=(company decisions import_rate scim credentials policies)
SPAN=1 ROUNDS=1 SIZES=2000,20000 USERS=30000 BINDINGS=20000 RESOURCES=2000 MEMBERS=2000 LIVE=5000 \
  BIN=$work/conclave LLVM_PROFILE_FILE=$work/%m-%p.profraw scripts/bench.sh training "${benchmarks[@]}"
for name in "${benchmarks[@]}"; do rm "target/bench/$name.json"; done

mkdir -p "${into%/*}"
rm -f "${into%/*}"/*.profdata
"$merge" merge --sparse -o "$into" "$work"/*.profraw
rm -f "$work"/*.profraw
# Cargo does not see that the record is another.
rm -rf "target/$(rustc --print host-tuple)/shipped"
printf '%s: %s bytes\n' "$into" "$(stat -c %s "$into")"
