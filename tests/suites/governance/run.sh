#!/usr/bin/env bash
# Access requests and reviews on three nodes, with real SCIM, SMTP, LDAP and Kubernetes servers, Chromium, and killed leaders.
#
#   tests/run governance -- [PART ...]    all by default; `quick` is a selection of the first three
#
#   requests     scim2-server, also slow and with a rate limit; emails; decisions that race
#   reviews      leaders that are killed while a review starts, is due, and closes
#   expiry       the end of a membership, expired requests, and the reminder of a review
#   kubernetes   kube-apiserver and scim2-server follow an approval and its cancellation
#   chromium     an employee and a team lead on their phones, with a group of OpenLDAP
#   stories      what Apache with back-channel logout, and people at Chromium, see when access ends
#   distance     three nodes in three regions, with read leases
#
# PATIENCE_S [120] limits each wait. Requires root: each part has a network namespace of its own, so it uses no port of
# this machine. Nodes restart with a later clock, so the binary must be linked dynamically.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
source "$here/tests/suites/ldap_source/slapd.sh"
use_binary
suites=$here/tests/suites
install_python_packages -r "$suites/provisioning/requirements.txt"

export VENV=$venv WORK=$work PORT=12000 PYTHONDONTWRITEBYTECODE=1
export CONCLAVE_RATE_LIMIT_{LOGIN,REFRESH,SERVICE,REGISTER,API}=off CONCLAVE_OUTBOUND_ALLOW=127.0.0.1
export CONCLAVE_ARGON2_MEMORY_KIB=7168 CONCLAVE_ARGON2_ITERATIONS=1

# run_tests bench|clients PACKAGES TEST...: the first argument chooses the module `cluster`, the second the Python
# packages. The nodes of `bench` can be killed, and those of `clients` are behind TLS.
run_tests() {
  install_python_packages -r "$here/scripts/clients/requirements-$2.txt"
  PYTHONPATH=$suites/governance:$suites/provisioning:$suites/workload:$here/scripts/$1:$here/scripts/faults \
    "$here/scripts/faults/network.sh" run "$venv/bin/python3" -W ignore -m unittest --verbose "${@:3}"
}

part_requests() { run_tests bench mails test_requests; }
part_reviews() { run_tests bench mails test_reviews; }
part_expiry() { run_tests bench mails test_expiry; }
part_distance() { run_tests bench mails test_distance; }

part_kubernetes() {
  use_conda etcd etcd=3.4.16
  use_conda kube-apiserver kubernetes-server=1.34.3
  use_conda kubectl kubernetes-client=1.34.3
  run_tests clients mails test_kubernetes
}

part_chromium() {
  local name
  {
    for name in staff{1..50}; do person "$name" change-me; done
    printf '%s\n' 'dn: cn=Finance,ou=groups,dc=example,dc=com' 'objectClass: groupOfNames'
    printf 'member: uid=%s,ou=people,dc=example,dc=com\n' staff{1..50}
  } | load_slapd "$work"
  run_tests clients walk test_pages
}

part_stories() {
  mkdir "$work/stories"
  person kim change-me | load_slapd "$work/stories"
  run_tests clients stories test_stories
}

part_quick() { run_tests bench mails test_requests.Decisions test_reviews.SmallReview test_expiry.Days; }

[ "$#" -gt 0 ] || set -- requests reviews expiry kubernetes chromium stories distance
for part in "$@"; do
  declare -F "part_$part" > /dev/null || die "there is no part $part"
  begun=$SECONDS
  "part_$part"
  say "governance: $part, $((SECONDS - begun)) s"
done
