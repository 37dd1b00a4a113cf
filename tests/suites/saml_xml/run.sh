#!/usr/bin/env bash
# Compares XML canonicalization, signatures and encryption of the crate `conclave-saml` with xmlsec1, in both directions, on
# random documents. Also validates all that the crate writes against the OASIS schemas. Needs no cluster.
#
#   tests/run saml_xml             5,000 documents in each direction, from a random seed
#   tests/run saml_xml -- quick    200, from seed 1
#
# SEED=NUMBER repeats a run, COUNT=NUMBER changes its size. DRIVER=FILE uses that build of driver.rs.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"

case ${1:-} in
  quick) count=${COUNT:-200} seed=${SEED:-1} ;;
  '') count=${COUNT:-5000} seed=${SEED:-$RANDOM} ;;
  *) die "usage: tests/run saml_xml -- [quick]" ;;
esac

: "${DRIVER:?run this suite with tests/run saml_xml}"
# For tools.py.
export PYTHONPATH=$here/tests/suites/saml

files=$(mktemp -d)
python3 -B "$here/tests/suites/saml_xml/compare.py" "$DRIVER" "$files" "$count" "$seed" ||
  die "with SEED=$seed COUNT=$count; the documents are in $files"
rm -r "$files"
