#!/usr/bin/env bash
# Signs in through foreign SAML identity providers, unpatched, at a new cluster of three nodes: over TLS, and each request at
# another node than the one before.
#
#   tests/run saml_providers -- [quick]    pysaml2 and SimpleSAMLphp; `quick` is pysaml2 alone
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary

scripts=(with_pysaml2)
case ${1:-} in
  quick) ;;
  '') scripts+=(with_simplesamlphp) ;;
  *) die "usage: tests/run saml_providers -- [quick]" ;;
esac

export PYTHONPATH=$here/scripts PYTHONDONTWRITEBYTECODE=1
for script in "${scripts[@]}"; do
  # Debian's own Python, which has its packages.
  /usr/bin/python3 "$here/tests/suites/saml_providers/$script.py" || die "$script"
done
