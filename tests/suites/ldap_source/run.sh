#!/usr/bin/env bash
# Signs in and syncs against real directories, with three nodes and each request to the next.
#
#   tests/run ldap_source -- quick    OpenLDAP: StartTLS, failover, paging, nested groups, ppolicy, hidden attributes, an outage
#   tests/run ldap_source             also Samba as Active Directory, alone and as a forest, in namespaces of their own. This needs root.
#   tests/run ldap_source -- forest   only the forest: two controllers that lag, polls, attributes and a second domain
#
# PORT [18130] to PORT + 5, and the ports 1000 and 2000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
source "$here/tests/suites/ldap_source/slapd.sh"
source "$here/tests/suites/ldap_source/shared.sh"
source "$here/tests/suites/ldap_source/openldap.sh"
source "$here/tests/suites/ldap_source/samba.sh"
source "$here/tests/suites/ldap_source/passwords.sh"
source "$here/tests/suites/ldap_source/forest.sh"
use_binary
PATH=$PATH:/usr/sbin
first_port=${PORT:-18130}
password='Kettle on shelf 9'
# Samba exits with a failure when it is stopped, which must not end the cleanup.
trap 'set +e; down' EXIT

# Starts the cluster, and creates an account with the provider `corp`, from the settings on standard input.
start_conclave() {
  local settings root='{"email":"root@conclave.example","password":"seven kettles on a shelf"}'
  settings=$(jq -c --rawfile ca "$work/ca.pem" '. + {id: "corp", kind: "ldap", name: "Corp", create: true, poll_seconds: 0, ca_certificates: [$ca]}')
  up "$first_port"
  echo 0 > "$work/requests"
  account=$(expect 201 POST "${urls[0]}/iam/v1/SignUpAsRootUser" '' "$root" | member accountId)
  token=$(expect 200 POST "${urls[1]}/v1/sign-in" '' "$root" | member access_token)
  api 201 POST /identity-providers "$settings" > /dev/null
}

# The URL of the account on the next node. Callers are subshells, so the counter is a file.
next_url() {
  local count=$(($(cat "$work/requests") + 1))
  echo "$count" > "$work/requests"
  echo "${urls[count % 3]}/v1/accounts/$account"
}

api() { expect "$1" "$2" "$(next_url)$3" "$token" "${4:-}"; }

# sign_in STATUS LOGIN [PASSWORD]
sign_in() {
  expect "$1" POST "$(next_url)/sign-in" '' "$(jq -cn --arg l "$2" --arg p "${3:-$password}" '{login: $l, password: $p}')"
}

me() { expect "$1" GET "$(next_url)/users/me" "$2"; }

# holds FILTER: fails unless the JSON on standard input passes this jq filter.
holds() {
  local json
  json=$(cat)
  jq -e "$1" <<< "$json" > /dev/null || die "not $1: $json"
}

has_ended() { api 200 GET /identity-providers/corp/sync | jq -e '.state != "running"'; }

# run_sync [OPTIONS]: prints the result.
run_sync() {
  api 202 POST /identity-providers/corp/sync "${1:-}" > /dev/null
  until_ok 120 has_ended || die "the sync does not end"
  api 200 GET /identity-providers/corp/sync
}

is_in() { api 200 GET "/users/$1/groups" | holds "[.items[].name] | sort == $2"; }

has_status() { api 200 GET "/users/$1" | holds ".status == \"$2\""; }

# Runs a check in a subshell, so that its failure does not end the suite.
await() { ("$@"); }

change_provider() { api 200 PATCH /identity-providers/corp "$1" > /dev/null; }

case ${1:-} in
  quick) with_openldap ;;
  # Samba listens on fixed ports.
  samba | forest) unshare --net --mount "$0" in-namespace "$1" ;;
  in-namespace) "with_$2" ;;
  '')
    with_openldap
    "$0" samba
    "$0" forest
    ;;
  *) die "usage: $0 [quick | samba | forest]" ;;
esac
