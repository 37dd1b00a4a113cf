#!/usr/bin/env bash
# Checks the decisions of three nodes with a foreign client, the AuthZEN working group's cases, Cedar, and a history under leases.
#
#   tests/run authzen [-- vectors | certification | cedar | history]...    the client, apparitor, always runs
#
# AUTHZEN_VECTORS names the directory with the working group's vectors. Without it, that part is NOT RUN, and says where to get them.
# SEED [1] chooses the random conditions and the order of changes. PORT [19030] is the first port.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary

install_python_packages -r "$here/tests/suites/authzen/requirements.txt"

# The history signs users in all the time.
export CONCLAVE_ARGON2_MEMORY_KIB=7168 CONCLAVE_ARGON2_ITERATIONS=1 CONCLAVE_RATE_LIMIT_LOGIN=off CONCLAVE_RATE_LIMIT_SERVICE=off
up "${PORT:-19030}"
url=${urls[$(leader) % 3]}
password='seven kettles on a shelf'
root="{\"email\":\"root@example.com\",\"password\":\"$password\"}"
account=$(expect 201 POST "$url/iam/v1/SignUpAsRootUser" '' "$root" | member accountId)
token=$(expect 200 POST "$url/v1/sign-in" '' "$root" | member access_token)
api=$url/v1/accounts/$account

create() { expect 201 POST "$api/$1" "$token" "$2"; }
{
  create roles '{"name":"reader","permissions":["record:read"]}'
  create roles '{"name":"asker","permissions":["iam:checks:read"]}'
  create users "{\"name\":\"alice\",\"password\":\"$password\"}"
  create bindings '{"principal":"users/alice","role":"reader","on":"folder/7"}'
  expect 200 PUT "$api/resources/record/inside" "$token" '{"parents":[{"type":"folder","id":"7"}]}'
} > /dev/null
gateway=$(create service-accounts '{"name":"gateway","roles":["asker"]}')
key=$account.$(member api_key <<< "$gateway")

drive() { TOKEN=$1 "$venv/bin/python3" -B "$here/tests/suites/authzen/client.py" "$url" "$2" || die "apparitor: $3"; }
drive "$token" accepted 'with an access token'
drive "$key" accepted 'with an API key'
expect 204 DELETE "$api/service-accounts/gateway/keys/$(member key_id <<< "$gateway")" "$token"
drive "$key" rejected 'with a revoked API key'
say 'apparitor: gets the expected decisions with an access token and an API key, and 401 after a revocation'

pids=("$(pid_of 1)" "$(pid_of 2)" "$(pid_of 3)")
# A paused node would never end.
trap 'kill -CONT "${pids[@]}" || true; down' EXIT
"$venv/bin/python3" -B "$here/tests/suites/authzen/main.py" --urls "${urls[@]}" --pids "${pids[@]}" --config "$work/dev/node-1.toml" "$@"
