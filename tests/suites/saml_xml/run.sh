#!/usr/bin/env bash
# Compares XML canonicalization, signatures and encryption of the crate `conclave-saml` with xmlsec1, in both directions, on
# random documents. Also validates all that the crate writes against the OASIS schemas. Needs no cluster.
#
#   scripts/saml_xml.sh          5,000 documents in each direction, from a random seed
#   scripts/saml_xml.sh quick    200, from seed 1
#
# SEED=NUMBER repeats a run, COUNT=NUMBER changes its size. DRIVER=FILE uses that build of scripts/saml/driver.rs.
# Installs its Debian packages with apt.
set -euo pipefail
source "$(dirname "$0")/lib.sh"

case ${1:-} in
  quick) count=${COUNT:-200} seed=${SEED:-1} ;;
  '') count=${COUNT:-5000} seed=${SEED:-$RANDOM} ;;
  *) die "usage: scripts/saml_xml.sh [quick]" ;;
esac

packages=(libxml2-utils opensaml-schemas openssl python3 xmlsec1 xmltooling-schemas)
if ! dpkg -s "${packages[@]}" > /dev/null 2>&1; then
  apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" > /dev/null
fi
# With --workspace, dependencies have the features that they have for the tests, and are not compiled again.
[ -n "${DRIVER:-}" ] || (cd "$here" && cargo build --quiet --locked --workspace --example saml_xml)

files=$(mktemp -d)
python3 -B "$here/scripts/saml/compare.py" "${DRIVER:-$here/target/debug/examples/saml_xml}" "$files" "$count" "$seed" ||
  die "with SEED=$seed COUNT=$count; the documents are in $files"
rm -r "$files"
