#!/usr/bin/env bash
# Builds an earlier release from its commit, and prints the path of the binary. For the upgrade tests.
#
#   scripts/build_release.sh VERSION|last
#
# The binary is kept as target/releases/VERSION/conclave, so each release is built once. It is linked dynamically, so
# libfaketime can change its clock.
set -euo pipefail
cd "$(dirname "$0")/.."

die() { printf 'build_release.sh: %s\n' "$*" >&2; exit 1; }

version=${1:-}
case $version in
  0.2.0) commit=96b28eb2aebff7b2a36c451954ee2814475af088 ;;
  0.3.0) commit=6b2a7620bb9cc1d4c6dff1d2807a82841f71bc70 ;;
  0.4.0) commit=a045d72adb7c5f03084f2df46f65a7fcdb10e616 ;;
  0.5.0) commit=f3c2e571d9b2d6a23e2df47875cfd0ea713659ac ;;
  0.6.0 | last) version=0.6.0 commit=7d36e3fffb4e93039c87ae02a211f4de15612c41 ;;
  *) die "unknown release '$version'" ;;
esac

binary=$PWD/target/releases/$version/conclave
if [ ! -x "$binary" ]; then
  git cat-file -e "$commit" 2> /dev/null || die "this clone lacks commit $commit: run 'git fetch --unshallow'"
  # Outside of this tree, or cargo would apply today's .cargo/config.toml.
  sources=$(mktemp -d)
  trap 'rm -rf "$sources"' EXIT
  git archive "$commit" | tar -x -C "$sources"
  (cd "$sources" && cargo build --release --locked --bin conclave --target-dir target >&2)
  install -D "$sources/target/release/conclave" "$binary.new"
  mv "$binary.new" "$binary"
fi
printf '%s\n' "$binary"
