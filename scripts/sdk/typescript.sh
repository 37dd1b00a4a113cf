#!/usr/bin/env bash
# Builds and tests the TypeScript SDK. The tests use the npm tarball, installed outside the checkout.
#
#   scripts/sdk/typescript.sh            all: `quick`, three nodes of which the leader is killed, and Chromium
#   scripts/sdk/typescript.sh quick      tsc, Biome and the unit tests
#   scripts/sdk/typescript.sh pack DIR   writes DIR/conclave-iam-VERSION.tgz
#   scripts/sdk/typescript.sh format     formats the sources
#   scripts/sdk/typescript.sh modules    prints the directory with TypeScript, jose and ws
#
# Needs apt and OpenSSL. It unpacks Debian's TypeScript, jose and ws into target/, and gets Biome (not for `pack`) and a missing
# Node 20 with micromamba. BIN=FILE selects the binary. PORT [18780] to PORT + 2, and the ports 1000 above, must be free.
set -euo pipefail
# shellcheck source=scripts/lib.sh
source "$(dirname "$0")/../lib.sh"
sdk=$here/src/sdk/typescript
modules=$here/target/typescript-modules
app=$work/app

# Installing these packages could replace the system's Node with Debian's.
unpack_modules() (
  [ ! -d "$modules" ] || return 0
  cd "$work"
  download() { apt-get download -qq -o APT::Sandbox::User=root node-typescript node-jose node-ws; }
  download || { apt-get update -qq && download; }
  for package in *.deb; do dpkg -x "$package" debian; done
  mkdir -p "$here/target"
  mv debian/usr/share/nodejs "$modules"
)

tsc() { node "$modules/typescript/bin/tsc" "$@"; }

run_biome() {
  from_conda biome=2.4.10
  (cd "$sdk" && biome check --error-on-warnings "$@")
}

# pack DIR: sets $tarball.
pack() {
  node -e 'process.exit(parseInt(process.versions.node) < 20 ? 1 : 0)' 2> /dev/null || from_conda nodejs=20
  unpack_modules
  local version
  version=$(sed -n 's/^version = "\(.*\)"/\1/p' "$here/Cargo.toml" | head -n 1)
  grep -qF "\"version\": \"$version\"" "$sdk/package.json" || die "set the version in $sdk/package.json to $version"
  mkdir -p "$1" "$work/package"
  tarball=$(realpath "$1")/conclave-iam-$version.tgz
  cp -r "$sdk"/{package.json,README.md,sample} "$here/LICENSE" "$work/package"
  tsc -p "$sdk" --outDir "$work/package/dist"
  (cd "$work/package" && npm pack --offline --loglevel error --pack-destination "${tarball%/*}" > /dev/null)
}

quick() {
  run_biome
  pack "$work"
  mkdir "$app"
  cd "$app"
  echo '{"type": "module"}' > package.json
  npm install --offline --no-audit --no-fund --loglevel error "$tarball"
  cp -r "$modules"/{jose,ws} node_modules
  cp -r "$sdk/tests" node_modules/conclave-iam/sample .
  tsc --strict --target ES2020 --module Node16 --skipDefaultLibCheck sample/notes.ts tests/types.ts
  run_tests tests/unit/*.test.js
}

run_tests() { node --no-warnings --experimental-vm-modules --test --test-reporter spec --test-timeout 600000 "$@"; }

on_cluster() {
  command -v chromium-headless-shell > /dev/null || die "this needs the Debian package chromium-headless-shell"
  PORT=${PORT:-18780} CERTIFICATES=$here/scripts/sdk/certificates.sh \
    run_tests --test-concurrency 1 tests/cluster/*.test.js
}

case ${1:-all} in
  all)
    use_binary
    quick
    on_cluster
    ;;
  quick) quick ;;
  pack) pack "${2:?usage: $0 pack DIR}"; say "$tarball" ;;
  format) run_biome --write ;;
  modules) unpack_modules >&2; say "$modules" ;;
  *) die "usage: $0 [quick | pack DIR | format | modules]" ;;
esac
