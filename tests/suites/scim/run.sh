#!/usr/bin/env bash
# Runs scim2-tester, a foreign conformance check of SCIM 2.0, against a follower of a new three-node cluster: once with a
# directory that ignores passwords, once with one that sets them. Fails unless every check succeeds.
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

for passwords in false true; do
  settings="{\"name\":\"passwords-$passwords\",\"passwords\":$passwords}"
  key=$(expect 201 POST "$url/v1/accounts/$account/directories" "$token" "$settings" | member api_key)
  # Its exit status is 1 for every result but SUCCESS, so also for ERROR and DEVIATION.
  if ! SCIM_CLI_HEADERS="Authorization: Bearer $key" "$venv/bin/scim2" --url "$url/scim/v2" test > "$work/report" 2>&1; then
    awk '/^[^ ]/ { is_shown = $1 != "SUCCESS" } is_shown' "$work/report"
    die "scim2-tester, with passwords=$passwords"
  fi
  [ -z "${VERBOSE:-}" ] || cat "$work/report"
  for check in object_creation object_replacement check_add_attribute check_remove_attribute object_deletion; do
    grep -q "^SUCCESS $check" "$work/report" || die "scim2-tester has not run $check"
  done
  say "scim2-tester, with passwords=$passwords: all $(grep -c '^SUCCESS' "$work/report") checks succeed"
done
