#!/usr/bin/env bash
# Foreign SAML service providers, unpatched, sign users in and out at a new cluster of three nodes. Each request goes to the
# next node.
#
#   scripts/saml.sh [NAME ...]    all by default; `quick` is pysaml2
#
#   pysaml2    signed requests, error statuses, encryption, key rotation and logout; xmllint and xmlsec1 check the responses
#   apache     mod_auth_mellon and Shibboleth SP; needs root
#   chromium   the same two in a browser, on another site than the cluster; needs root
#
# Installs its Debian packages with apt, and Playwright from PyPI into target/clients. BIN=FILE selects the binary.
set -euo pipefail
source "$(dirname "$0")/lib.sh"
[ -x "$bin" ] || (cd "$here" && cargo build --release)
BIN=$(realpath "$bin")
export BIN PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$here/scripts/saml:$here/scripts:$here/scripts/clients

install() {
  dpkg -s "$@" > /dev/null 2>&1 && return
  apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" > /dev/null
}
servers=(apache2 libapache2-mod-auth-mellon libapache2-mod-shib shibboleth-sp-utils)

run_pysaml2() {
  install libxml2-utils opensaml-schemas python3-pysaml2 xmlsec1 xmltooling-schemas
  # Debian's packages are for Debian's Python.
  /usr/bin/python3 -W ignore -m unittest test_pysaml2
}

run_apache() {
  install "${servers[@]}"
  python3 "$here/scripts/saml/test_apache.py"
}

run_chromium() {
  install "${servers[@]}" chromium
  local wanted=$here/scripts/clients/requirements-pages.txt site
  site=$here/target/clients/$(cksum < "$wanted" | cut -d ' ' -f 1)
  if [ ! -x "$site/bin/ready" ]; then
    python3 -m venv "$site"
    "$site/bin/pip" install --quiet --disable-pip-version-check -r "$wanted"
    ln -s python3 "$site/bin/ready"
  fi
  "$site/bin/python3" "$here/scripts/saml/test_chromium.py"
}

case $* in
  '') set -- pysaml2 apache chromium ;;
  quick) set -- pysaml2 ;;
esac
install haproxy openssl
for name in "$@"; do
  declare -F "run_$name" > /dev/null || die "there is no service provider $name"
  begun=$SECONDS
  "run_$name"
  say "saml: $name, $((SECONDS - begun)) s"
done
