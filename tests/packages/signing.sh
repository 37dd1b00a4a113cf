#!/usr/bin/env bash
# Builds packages with a throwaway key, and verifies them as the manual says. Then tests wrong keys and changed files.
#
#   BIN=FILE tests/packages/signing.sh DIR [KIND ...]    leaves the signed packages in DIR; the kinds must include `chart`
set -euo pipefail
source "$(dirname "$0")/../../scripts/lib.sh"
: "${BIN:?name a static binary}"
packages=$(realpath -m "${1:?usage: $0 DIR [KIND ...]}")
copy=$work/copy

unset SIGNING_KEY
export GNUPGHOME=$work/gnupg LC_ALL=C
mkdir -m 700 "$GNUPGHOME"
trap 'gpgconf --kill gpg-agent; down' EXIT

package() { "$here/scripts/package.sh" "$@"; }

# create_key NAME: of NAME@example.com, with the public key in $work/NAME.gpg.
create_key() {
  gpg --batch --quiet --passphrase '' --quick-generate-key "$1@example.com" ed25519 sign 1d
  gpg --export "$1@example.com" > "$work/$1.gpg"
}

# verify_packages DIR KEY_NAME
verify_packages() (
  cd "$1" && gpgv --keyring "$work/$2.gpg" SHA256SUMS.asc SHA256SUMS && sha256sum --check --ignore-missing SHA256SUMS
)

# expect_failure TEXT COMMAND...: the output stays in $work/output.
expect_failure() {
  if "${@:2}" > "$work/output" 2>&1; then die "${*:2} succeeded"; fi
  grep -qF -- "$1" "$work/output" || die "${*:2} does not say '$1': $(cat "$work/output")"
}

create_key releases
create_key stranger

say "- a wrong key fails before anything is built"
OUT=$copy SIGNING_KEY=nobody@example.com expect_failure 'cannot sign' package
OUT=$copy SIGNING_KEY='' expect_failure 'is empty' package
OUT=$copy SIGNING_KEY=$(gpg --armor --export-secret-keys stranger@example.com) expect_failure 'not contain it' package
[ "$(wc -l < "$work/output")" = 1 ] || die "the secret key was printed"
[ ! -e "$copy" ] || die "a build started"

say "- the signature covers all packages and the SBOM"
OUT=$packages SIGNING_KEY=releases@example.com package "${@:2}"
verify_packages "$packages" releases
[ "$(awk '{ print $2 }' "$packages/SHA256SUMS")" = "$(cd "$packages" && printf '%s\n' conclave*)" ] || die "SHA256SUMS lacks a file"
sbom=$(realpath -e "$packages"/*.cdx.json)

say "- another key, a changed package and changed checksums are rejected"
expect_failure 'No public key' verify_packages "$packages" stranger
mkdir "$copy"
cp "$packages"/{SHA256SUMS*,conclave-[0-9]*.tgz} "$copy"
verify_packages "$copy" releases > /dev/null 2>&1
printf x >> "$(realpath -e "$copy"/*.tgz)"
expect_failure '.tgz: FAILED' verify_packages "$copy" releases
(cd "$copy" && sha256sum ./*.tgz > SHA256SUMS)
expect_failure 'BAD signature' verify_packages "$copy" releases

say "- a build without Rust uses the given notices and SBOM, and one without a key deletes the old signature"
mkdir "$work/no-rust"
ln -s /bin/false "$work/no-rust/cargo"
ln -s /bin/false "$work/no-rust/rustc"
echo 'Notices' > "$work/notices"
export OUT=$copy NOTICES=$work/notices PATH=$work/no-rust:$PATH
SBOM=$NOTICES expect_failure 'is not an SBOM' package tarball
SBOM=$sbom package tarball > /dev/null
cmp "$sbom" "$copy"/*.cdx.json
[ ! -e "$copy/SHA256SUMS.asc" ] || die "the old signature remains"

say "signing: passed"
