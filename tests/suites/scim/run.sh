#!/usr/bin/env bash
# Runs scim2-tester, a foreign conformance check of SCIM 2.0, against a follower of a new three-node cluster: with a
# directory that ignores passwords, one that sets them, and that of an organization. Fails unless every check succeeds.
#
# PORT [18580] is the first port. VERBOSE=1 prints every check.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary

install_python_packages -r "$here/tests/suites/scim/requirements.txt"

up "${PORT:-18580}"
url=${urls[$(leader) % 3]}
root='{"email":"alice@example.com","password":"seven kettles on a shelf"}'
account=$(expect 201 POST "$url/iam/v1/SignUpAsRootUser" '' "$root" | member accountId)
token=$(expect 200 POST "$url/v1/sign-in" '' "$root" | member access_token)

api=$url/v1/accounts/$account

# check_directory DESCRIPTION KEY COMMAND ...
check_directory() {
  local description=$1 key=$2
  shift 2
  # Its exit status is 1 for every result but SUCCESS, so also for ERROR and DEVIATION.
  if ! SCIM_CLI_HEADERS="Authorization: Bearer $key" "$@" --url "$url/scim/v2" test > "$work/report" 2>&1; then
    awk '/^[^ ]/ { is_shown = $1 != "SUCCESS" } is_shown' "$work/report"
    die "scim2-tester, $description"
  fi
  [ -z "${VERBOSE:-}" ] || cat "$work/report"
  for check in object_creation object_replacement check_add_attribute check_remove_attribute object_deletion; do
    grep -q "^SUCCESS $check" "$work/report" || die "scim2-tester has not run $check"
  done
  say "scim2-tester, $description: all $(grep -c '^SUCCESS' "$work/report") checks succeed"
}

for passwords in false true; do
  settings="{\"name\":\"passwords-$passwords\",\"passwords\":$passwords}"
  key=$(expect 201 POST "$api/directories" "$token" "$settings" | member api_key)
  check_directory "with passwords=$passwords" "$key" "$venv/bin/scim2"
done

expect 201 POST "$api/organizations" "$token" '{"slug":"acme","name":"Acme"}' > /dev/null
expect 201 POST "$api/organizations/acme/domains" "$token" '{"domain":"acme.test"}' > /dev/null
expect 200 POST "$api/organizations/acme/domains/acme.test/verify" "$token" '{"skip_dns":true}' > /dev/null
key=$(expect 201 POST "$api/organizations/acme/directories" "$token" '{"name":"scim"}' | member api_key)
check_directory "for an organization" "$key" "$venv/bin/python3" "$here/tests/suites/scim/at_domain.py" acme.test
