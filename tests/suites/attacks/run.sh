#!/usr/bin/env bash
# Attacks whose figures depend on the machine, against three real nodes on loopback. What can be told without a clock is
# in tests/security.
#
#   tests/run attacks -- [timing|storm|slow|swaps|races|tokens|schema]...    all but schema without arguments; `full` is all
#
# timing   1000 sign-ins of users that exist and 1000 of others, in turns: can the time tell them apart? The same for mails with
#          a new password, and with a code to sign in
# storm    500 sign-ins at once for MINUTES (1): memory, /health, and who leads
# slow     1000 slow connections for SPAN seconds (40): /health, and when each is cut
# swaps    ten thousand requests of one account that name things of another (takes minutes, builds the tests)
# races    ten thousand times nine uses of one refresh token at once, on three nodes (the same)
# tokens   every forged token at every route (the same)
# schema   requests made up from /openapi.json by schemathesis; CASES (20) a route, from SEED (1)
#
# For figures, use an optimized build on an idle machine: tests/run --release attacks
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"

# What is attacked is the work, not the limits on it.
export CONCLAVE_RATE_LIMIT_LOGIN=off CONCLAVE_RATE_LIMIT_REFRESH=off CONCLAVE_RATE_LIMIT_SERVICE=off
export CONCLAVE_RATE_LIMIT_REGISTER=off CONCLAVE_RATE_LIMIT_API=off
export PYTHONDONTWRITEBYTECODE=1

prepare() {
  [ -z "${account:-}" ] || return 0
  use_binary
  up "${PORT:-18230}"
  root='{"email":"root@attacks.test","password":"correct horse battery staple"}'
  account=$(expect 201 POST "${urls[0]}/iam/v1/SignUpAsRootUser" '' "$root" | member accountId)
  token=$(expect 200 POST "${urls[0]}/iam/v1/SignInAsRootUser" '' "$root" | member access_token)
  local user='{"name":"known","password":"correct horse battery staple"}'
  expect 201 POST "${urls[1]}/v1/accounts/$account/users" "$token" "$user" > /dev/null
  # A lock is an answer of its own; here it would only be in the way.
  expect 200 PATCH "${urls[1]}/v1/accounts/$account/settings" "$token" '{"lockout":{"failures":0,"lock_for_s":60}}' > /dev/null
  first=$(leader)
}

attack() { python3 "$here/scripts/attacks/$1.py" "${@:2}"; }

timing() {
  prepare
  local samples=${SAMPLES:-1000} users=${urls[1]}/v1/accounts/$account/users number path
  for ((number = 0; number <= (samples + 20) / 3; number++)); do
    expect 201 POST "$users" "$token" \
      "{\"name\":\"known-$number\",\"email\":\"known-$number@attacks.test\",\"password\":\"correct horse battery staple\"}" > /dev/null
  done
  expect 200 PATCH "${urls[1]}/v1/accounts/$account/settings" "$token" '{"sign_in_by_mail":true}' > /dev/null
  for path in sign-in password-reset sign-in/email; do
    say "  $path"
    attack timing "${urls[0]}" "$account" "$path" "$samples"
  done
}

storm() {
  prepare
  local before; before=$(members 1 | number term)
  attack storm "${urls[0]}" "$account" "$(pid_of 1)" "${MINUTES:-1}"
  local after; after=$(members 1 | number term)
  say "  node $(leader) leads; it was node $first; elections meanwhile: $((after - before))"
  [ "$before" = "$after" ] || die "there was an election"
}

slow() { prepare; attack slow "${urls[0]}" "${SPAN:-40}" "${CONNECTIONS:-1000}"; }

swaps() { (cd "$here" && CONCLAVE_SWAPS=${SWAPS:-10000} cargo test --workspace --locked --test api security::swaps); }

races() { (cd "$here" && CONCLAVE_RACES=${RACES:-10000} cargo test --workspace --locked --test api races::a_rotating); }

tokens() { (cd "$here" && CONCLAVE_ALL_TOKENS=1 cargo test --workspace --locked --test api bad_input::proofs); }

schema() {
  use_binary
  install_python_packages 'schemathesis==4.32.5'
  # Generated requests store arbitrary URLs, which nodes would call. So they get a cluster that has only loopback.
  if [ -z "${IS_ISOLATED:-}" ]; then
    IS_ISOLATED=1 unshare --map-root-user --net "$0" schema
    return
  fi

  ip link set lo up
  prepare
  known
  # Not those that stop a node, change who votes, have no end, or end what this is done with.
  # It leaves what it saw in the folder where it runs.
  cd "$work" && "$venv/bin/python3" -m schemathesis.cli run "${urls[0]}/openapi.json" --url "${urls[0]}" \
    --max-examples "${CASES:-20}" --workers 1 --no-color --seed "${SEED:-1}" \
    --checks not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance \
    --exclude-path-regex '^/v1/cluster/|/events$|/sessions|/auth/(logout|revoke)$|/tokens/revoke$|/keys/rotate$|/signing-keys$|password$' \
    --suppress-health-check=all

  # With a revoked token, the requests would have tested nothing but authentication.
  expect 200 GET "${urls[0]}/v1/accounts/$account" "$token" > /dev/null
}

# What requests that are made up need to get past the front door: things that there are, and who may see them on each
# surface. Only questions and additions name them, or they would soon be gone.
known() {
  local admin key name=boss-of-default password='correct horse battery staple'
  printf '%s\n' "$password" |
    (cd "$work" && "$bin" admin create --username "$name" --password-stdin --config "$work/dev/node-1.toml") > /dev/null
  admin=$(expect 200 POST "${urls[0]}/api/v1/auth/token" '' \
    "{\"username\":\"$name\",\"password\":\"$password\",\"grant_type\":\"password\"}" | member access_token)
  key=$(cat /proc/sys/kernel/random/uuid)
  expect 200 POST "${urls[0]}/api/role/staff" "$key" > /dev/null
  expect 200 POST "${urls[0]}/api/membership/known/staff" "$key" > /dev/null
  expect 201 POST "${urls[0]}/v1/accounts/$account/roles" "$token" '{"name":"staff","permissions":["read:*"]}' > /dev/null
  local request review
  request=$(create_request)
  review=$(create_review)
  cat > "$work/schemathesis.toml" << END
headers = { Authorization = "Bearer $token" }
parameters = { "path.account" = "$account" }
# Its other algorithm crashes if a response repeats a generated text like "http://[".
phases.stateful.inference.algorithms = ["dependency-analysis"]

[[operations]]
include-path-regex = "^/api/(?!v1/)"
headers = { Authorization = "Bearer $key" }

[[operations]]
include-path-regex = "^/api/v1/"
headers = { Authorization = "Bearer $admin" }

[[operations]]
include-method = ["GET", "POST", "PATCH"]
parameters = { "path.account" = "$account", "path.user" = "known", "path.role" = "staff", "path.request" = "$request", "path.review" = "$review" }

# With the root user, who is the example, the account ends.
[[operations]]
include-path-regex = "/users/[{]user[}]$"
include-method = "DELETE"
enabled = false
END
}

create_request() {
  local api=${urls[0]}/v1/accounts/$account user
  expect 201 POST "$api/groups" "$token" '{"name":"requested"}' > /dev/null
  expect 200 PATCH "$api/groups/requested" "$token" '{"requests":{"eligible":"everyone","max_duration_s":3600}}' > /dev/null
  user=$(expect 200 POST "$api/sign-in" '' '{"login":"known","password":"correct horse battery staple"}' | member access_token)
  expect 201 POST "$api/access-requests" "$user" '{"group":"requested","reason":"Incident","duration_s":3600}' | jq -er .id
}

create_review() {
  local api=${urls[0]}/v1/accounts/$account
  expect 201 POST "$api/groups" "$token" '{"name":"reviewed"}' > /dev/null
  expect 200 PUT "$api/groups/reviewed/members/users/known" "$token" > /dev/null
  expect 201 POST "$api/access-reviews" "$token" '{"name":"Q1","groups":["reviewed"],"due_at":"2099-03-31"}' | jq -er .id
}

[ $# -gt 0 ] || set -- timing storm slow swaps races tokens
[ "$*" != full ] || set -- timing storm slow swaps races tokens schema
for what in "$@"; do
  case $what in
    timing | storm | slow | swaps | races | tokens | schema) [ -n "${IS_ISOLATED:-}" ] || say "$what"; "$what" ;;
    *) die "no such attack: $what" ;;
  esac
done
[ -n "${IS_ISOLATED:-}" ] || say "done"
