#!/usr/bin/env bash
# Builds the container image: one static binary, nothing pulled. Needs Docker, the Rust toolchain, a C compiler, make and Python 3.15.
#
#   scripts/image.sh [NAME]     builds the image NAME [conclave], tagged with the version and `latest`
#   scripts/image.sh binary     only the binary, target/release/conclave
#   scripts/image.sh context DIR   with BIN, only the files that the Dockerfile copies
#   BIN=FILE scripts/image.sh   puts a static binary that is there already into the image
#   NOTICES=FILE                with BIN, the output of `scripts/supply.sh notices`: then only Docker is needed
#   CA_BUNDLE=FILE              the CA certificates of the image [Mozilla's, from the package ca-certificates]
#
# It is built as a whole (profile `shipped`), by a record of what a busy node does, which scripts/profile.sh made for
# this version and this compiler. See docs/internals/performance.md.
set -euo pipefail
cd "$(dirname "$0")/.."

die() { printf 'image.sh: %s\n' "$*" >&2; exit 1; }

# Sets host, near and record. Not needed with BIN.
find_record() {
  host=$(rustc --print host-tuple)
  # The record that fits: names of functions differ between versions of the program, of the compiler and of all crates that
  # the program is built from.
  crates=$(cargo tree --locked -p conclave --features jemalloc --edges normal,build --prefix none --format '{p} {f}' |
    sed 's/ (.*)//' | LC_ALL=C sort -u | cksum)
  near=$PWD/scripts/profile/$(cargo pkgid | sed 's/.*[#@]/conclave-/')-rustc-$(rustc --version | cut -d ' ' -f 2)
  record=$near-crates-${crates%% *}.profdata
}

# build FLAG...: flags of the compiler for all crates of the program.
build() {
  local flags; flags=$(printf '%s\x1f' "$@" -C target-feature=+crt-static)
  CARGO_ENCODED_RUSTFLAGS=${flags%$'\x1f'} \
    cargo build --profile shipped --locked -p conclave --bin conclave --features jemalloc --target "$host"
}

build_by_record() {
  find_record
  local made=$record
  if [ ! -f "$made" ]; then
    printf 'image.sh: no %s: the program will take up to half as much processor time again\n' "${record##*/}" >&2
    made=$(compgen -G "$near-*.profdata" | head -n 1 || true)
  fi
  build ${made:+-C "profile-use=$made"}
  install -D "target/$host/shipped/conclave" target/release/conclave
}

# Debian's own bundle also has the private CAs of this machine, which the image must not trust.
print_ca_bundle() {
  local mozilla=/usr/share/ca-certificates/mozilla
  if [ -n "${CA_BUNDLE:-}" ]; then
    cat "$CA_BUNDLE"
  elif [ -d "$mozilla" ]; then
    awk 1 "$mozilla"/*.crt
  else
    printf 'image.sh: the image gets no CA certificates, because %s is missing: set CA_BUNDLE\n' "$mozilla" >&2
  fi
}

# write_context DIRECTORY
write_context() {
  mkdir -p "$1/lib/conclave/data" "$1/licenses" "$1/etc/ssl/certs"
  print_ca_bundle > "$1/etc/ssl/certs/ca-certificates.crt"
  cp /usr/share/doc/ca-certificates/copyright "$1/licenses/CA-CERTIFICATES" 2> /dev/null || true
  cp "$BIN" "$1/conclave"
  cp Dockerfile "$1"
  cp LICENSE "$1/licenses"
  if [ -n "${NOTICES:-}" ]; then cat "$NOTICES"; else scripts/supply.sh notices; fi > "$1/licenses/THIRD-PARTY-NOTICES"

  # The image's user is not the owner, whatever the umask is here.
  chmod -R a+rX "$1/conclave" "$1/etc" "$1/licenses"
  # Any user must be able to reach a volume at `data`.
  chmod 775 "$1/lib/conclave"
  chmod 770 "$1/lib/conclave/data"
}

case "${1:-}" in
  context) write_context "${2:?name a directory}"; exit ;;
  binary) build_by_record; exit ;;
  # These two are for scripts/profile.sh: a binary that counts what it does, and where the record goes.
  counting) find_record; build -C "profile-generate=$PWD/target/profile"; install -D "target/$host/shipped/conclave" "$2"; exit ;;
  record) find_record; printf '%s\n' "$record"; exit ;;
esac

name=${1:-conclave}
command -v docker > /dev/null || die "docker is not installed"
docker version > /dev/null 2>&1 || die "the Docker engine does not answer: is it running, and may you use it (group docker)?"
if [ -z "${BIN:-}" ]; then
  build_by_record
  BIN=target/release/conclave
fi
[ -x "$BIN" ] || die "$BIN is no program"
# An image from scratch has no loader: such a binary would answer "no such file or directory" there.
[[ $(LC_ALL=C ldd "$BIN" 2>&1) =~ statically\ linked|not\ a\ dynamic ]] ||
  die "$BIN is not static: build it with 'scripts/image.sh binary'"

version=$("$BIN" --version | awk '{ print $2 }')
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
write_context "$stage"
labels=(--label "org.opencontainers.image.title=conclave" --label "org.opencontainers.image.version=$version"
        --label "org.opencontainers.image.licenses=MIT")
if revision=$(git rev-parse HEAD 2> /dev/null); then labels+=(--label "org.opencontainers.image.revision=$revision"); fi
said=$(docker build --quiet "${labels[@]}" -t "$name:$version" -t "$name:latest" "$stage" 2>&1) || die "$said"
printf '%s:%s and %s:latest: %s bytes\n' "$name" "$version" "$name" "$(docker image inspect -f '{{.Size}}' "$name:latest")"
