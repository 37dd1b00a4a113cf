#!/usr/bin/env bash
# Access policies hold for real proxies, applications and browsers at several IPv4 and IPv6 addresses, and on distant nodes.
#
#   tests/run policies -- [PART ...]    all by default; `quick` is nginx, HAProxy, pysaml2, ldapsearch, and distance with leases
#
#   proxies        nginx, Caddy, Traefik and HAProxy, each with the configuration that the console shows
#   applications   pysaml2, ldapsearch, client credentials and mod_auth_openidc
#   chromium       MFA outside the office, the first factor, and the pages of a denial
#   distance       three nodes in three regions, with and without read leases
#
# Requires root: each part has a network namespace of its own, so it uses no port of this machine.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
suite=$here/tests/suites/policies
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$suite:$here/tests/suites/saml:$here/scripts/clients:$here/scripts

# run_tests PYTHON TEST...
run_tests() { "$here/scripts/faults/network.sh" run "$1" -W ignore -m unittest --verbose "${@:2}"; }

# Debian's packages are for Debian's Python.
part_applications() { run_tests /usr/bin/python3 test_applications; }

part_proxies() {
  use_conda traefik traefik
  run_tests /usr/bin/python3 test_proxies
}

part_chromium() {
  install_python_packages -r "$here/scripts/clients/requirements-walk.txt"
  run_tests "$venv/bin/python3" test_pages
}

part_distance() { PYTHONPATH=$suite:$here/scripts/bench:$here/scripts/faults run_tests python3 "${1:-test_distance}"; }

part_quick() {
  run_tests /usr/bin/python3 test_proxies.{Nginx,HAProxy} test_applications.{Saml,Ldap,Machines}
  part_distance test_distance.WithLeases
}

[ "$#" -gt 0 ] || set -- proxies applications chromium distance
for part in "$@"; do
  declare -F "part_$part" > /dev/null || die "there is no part $part"
  begun=$SECONDS
  "part_$part"
  say "policies: $part, $((SECONDS - begun)) s"
done
