#!/usr/bin/env bash
# Foreign SAML service providers, unpatched, sign users in and out at a new cluster of three nodes. Each request goes to the
# next node.
#
#   tests/run saml -- [NAME ...]    all by default; `quick` is pysaml2
#
#   pysaml2    signed requests, error statuses, encryption, key rotation and logout; xmllint and xmlsec1 check the responses
#   apache     mod_auth_mellon and Shibboleth SP; needs root
#   chromium   the same two in a browser, on another site than the cluster; needs root
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$here/tests/suites/saml:$here/scripts:$here/scripts/clients

run_pysaml2() {
  # Debian's packages are for Debian's Python.
  /usr/bin/python3 -W ignore -m unittest test_pysaml2
}

run_apache() {
  python3 "$here/tests/suites/saml/test_apache.py"
}

run_chromium() {
  install_python_packages -r "$here/scripts/clients/requirements-pages.txt"
  "$venv/bin/python3" "$here/tests/suites/saml/test_chromium.py"
}

case $* in
  '') set -- pysaml2 apache chromium ;;
  quick) set -- pysaml2 ;;
esac
for name in "$@"; do
  declare -F "run_$name" > /dev/null || die "there is no service provider $name"
  begun=$SECONDS
  "run_$name"
  say "saml: $name, $((SECONDS - begun)) s"
done
