#!/usr/bin/env bash
# A rolling upgrade of three real nodes under load, from the released program to this one: mixed versions serve and decide
# alike, what is acknowledged stays, a node may go back until all are new, what is new is refused until then and works right
# after, old audit records go into files and the log stays whole, and the old program does not start on what the new one
# wrote.
#
# OLD and NEW are two binaries. By default NEW is BIN, and OLD from the commit of the last release
# (scripts/build_release.sh). If OLD is 0.3.0 or later, users also sign in with OIDC, MFA and email links at every stage.
# SAME_LEVEL=1 if both have the same feature level: then nothing is new to OLD. Needs bash, curl and Python 3.
#
# LINKS=PROFILE, such as rtt=20, puts distance between the nodes (scripts/faults/profiles.py). That requires root, and an OLD
# of 0.5.0 or later.
set -euo pipefail
faults=$(realpath "$(dirname "$0")/../../../scripts/faults")
[ -z "${LINKS:-}" ] || [ -n "${IS_IN_HUB:-}" ] || IS_IN_HUB=1 exec "$faults/network.sh" run "$0"
source "$(dirname "$0")/../../../scripts/lib.sh"

if [ -z "${NEW:-}" ]; then
  use_binary
  NEW=$bin
fi
[ -n "${OLD:-}" ] || OLD=$("$here/scripts/build_release.sh" last)
# The nodes run in another directory.
OLD=$(realpath "$OLD") NEW=$(realpath "$NEW")
for program in "$OLD" "$NEW"; do "$program" --version > /dev/null || die "$program does not run here"; done
bin=$NEW
# Hundreds of passwords are checked.
export CONCLAVE_ARGON2_MEMORY_KIB=7168 CONCLAVE_ARGON2_ITERATIONS=1
level=$(sed -n 's/^pub const LEVEL: u32 = \(.*\);/\1/p' "$here/src/domain/engine/level.rs")
# OIDC, groups and the reopening of accounts are new only to 0.2.0.
is_before_openid() { [ "$("$OLD" --version | cut -d' ' -f2)" = 0.2.0 ]; }
# Role bindings, access rules, SAML, LDAP and SMS are new to 0.3.0.
is_before_bindings() { [ "$("$OLD" --version | cut -d' ' -f2)" = 0.3.0 ]; }
stop_all() { touch "$work/enough"; [ -z "${load_pid:-}" ] || wait "$load_pid" || true; down; }
trap stop_all EXIT
port=${PORT:-18330} nodes=3
urls=()
for i in 0 1 2; do urls+=("http://127.0.0.1:$((port + i))"); done

# exec_on NODE COMMAND...: replaces this shell with a command on the machine of that node.
exec_on() {
  cd "$work"
  [ -z "${LINKS:-}" ] || exec nsenter "--net=/run/netns/machine-$(($1 - 1))" "${@:2}"
  exec "${@:2}"
}
# run NODE PROGRAM: starts a node, as often as it takes while its ports are let go of.
run() {
  (exec_on "$1" "$2" start --config "$work/dev/node-$1.toml" >> "$work/dev/node-$1.log" 2>&1 < /dev/null) &
  printf '%s' "$!" > "$work/pid-$1"
}
ready() { ask GET "${urls[$1 - 1]}/ready" > /dev/null; [ "$(cat "$status_file")" = 200 ]; }
# halt NODE: stops it gracefully.
halt() {
  local pid; pid=$(cat "$work/pid-$1")
  kill -TERM "$pid"
  wait "$pid" 2> /dev/null || die "node $1 did not stop cleanly: $(tail -n 5 "$work/dev/node-$1.log")"
  rm "$work/pid-$1"
}
# change NODE PROGRAM WHAT: the node goes on with another program.
change() {
  local begun; begun=$(now_ms)
  halt "$1"
  run "$1" "$2"
  until_ok 30 ready "$1" || { tail -n 20 "$work/dev/node-$1.log" >&2; die "node $1 is not ready with $3"; }
  say "node $1 runs $3; away for $(($(now_ms) - begun)) ms"
}

# Moves each node to a machine of its own. Clients keep their URLs.
separate_nodes() {
  local machine round_trip_ms
  for machine in 0 1 2; do
    "$faults/network.sh" add "$machine"
    "$faults/network.sh" publish "$machine" $((port + machine))
    sed -i "s/127.0.0.1:$((port + 1000 + machine))/192.0.2.$((11 + machine)):$((port + 1000 + machine))/" "$work"/dev/node-?.toml
    sed -i -E "/^(http|ldap)_listen/s/127.0.0.1/127.0.1.$((11 + machine))/" "$work/dev/node-$((machine + 1)).toml"
  done

  # The links last until this script and its nodes have ended.
  mkfifo "$work/links"
  exec {links_input}> >(exec "$faults/links.py" > "$work/links")
  echo "$LINKS" >&"$links_input"
  read -r round_trip_ms < "$work/links" || die "LINKS=$LINKS cannot be applied"
  say "the longest round trip between nodes is $round_trip_ms ms"
}

# The released program knows only the earlier names: `prepare`, `--data`, and `data` in the files that it writes.
"$OLD" prepare --nodes 3 --port "$port" --data "$work/dev" > /dev/null
[ -z "${LINKS:-}" ] || separate_nodes
for node in 1 2 3; do run "$node" "$OLD"; done
for node in 1 2 3; do until_ok 30 ready "$node" || die "node $node does not start: $(tail -n 5 "$work/dev/node-$node.log")"; done
say "three nodes run the old program; node $(leader) leads"

root='{"email":"alice@example.com","password":"SecurePass123"}'
account=$(expect 201 POST "${urls[0]}/iam/v1/SignUpAsRootUser" '' "$root" | member accountId)
token=$(expect 200 POST "${urls[1]}/iam/v1/SignInAsRootUser" '' "$root" | member access_token)
base=/v1/accounts/$account

# An audit log of which most leaves the memory once all run the new program: 5,500 records, 100 by each request.
pair='{"action":"create_role","name":"passing","permissions":[]},{"action":"delete_role","role":"passing"}'
actions=$pair
for _ in {2..50}; do actions+=,$pair; done
for _ in {1..55}; do
  expect 200 POST "${urls[0]}$base/transactions" "$token" "{\"actions\":[$actions]}" > /dev/null
done
# export_log PROGRAM NODE FILE: writes the audit log as that node has it.
export_log() { (cd "$work" && "$1" audit export --account "$account" --out "$3" --config "$work/dev/node-$2.toml"); }
noted=$(expect 200 GET "${urls[0]}$base/audit/head" "$token" | member hash)
export_log "$OLD" 1 "$work/log-before"

# Credentials and links from one stage must work at the next, whichever release issues or receives them.
if ! is_before_openid; then
  coproc users { exec python3 -B "$here/tests/formats/sign_ins.py" "$port" $((port + 1)) $((port + 2)); }
  read -r smtp <&"${users[0]}"
  "$OLD" openid base https://id.example.com --config "$work/dev/node-1.toml" > /dev/null
  "$OLD" mail set "$smtp" --from login@example.com --config "$work/dev/node-1.toml" > /dev/null
fi
# sign_ins STAGE
sign_ins() {
  local said
  ! is_before_openid || return 0
  echo >&"${users[1]}"
  read -r said <&"${users[0]}" || die "users cannot sign in $1"
  say "$1: $said"
}

# Writes one thing after the other, each at the next node, and the same again at another one when it gets no good
# answer. What was acknowledged is in `acknowledged`, what was not after five tries in `failed`.
load() {
  local n=0 try code
  while [ ! -e "$work/enough" ]; do
    while [ -e "$work/pause" ] && [ ! -e "$work/enough" ]; do sleep 0.05; done
    n=$((n + 1))
    for try in 0 1 2 3 4; do
      code=$(curl -sS --max-time 6 -o /dev/null -w '%{http_code}' -X POST -H "authorization: Bearer $token" \
        -H "idempotency-key: load-$n" -H 'content-type: application/json' -d "{\"name\":\"role-$n\"}" \
        "${urls[(n + try) % 3]}$base/roles" 2> /dev/null) || code=000
      case $code in 201) echo "role-$n" >> "$work/acknowledged"; continue 2 ;; esac
      [ "$try" = 0 ] && echo "role-$n $code" >> "$work/retried"
      sleep 0.2
    done
    echo "role-$n $code" >> "$work/failed"
  done
}
: > "$work/acknowledged"; : > "$work/retried"; : > "$work/failed"
load &
load_pid=$!
until_ok 10 test -s "$work/acknowledged" || die "no load"

# All nodes write, and show at once what was written on another.
serves() {
  local node other name
  for node in 1 2 3; do
    other=$((node % 3 + 1)) name="$1-$node"
    expect 201 POST "${urls[node - 1]}$base/roles" "$token" "{\"name\":\"$name\"}" > /dev/null
    expect 200 GET "${urls[other - 1]}$base/roles/$name" "$token" > /dev/null
    echo "$name" >> "$work/acknowledged"
  done
}
# Whether the cluster takes commands that the old program does not know.
has_risen() { grep -hq "level has risen.* level=$level" "$work"/dev/node-*.log; }
# reopen NODE: opens the closed account again. The new program alone knows how.
reopen() {
  (cd "$work" && "$NEW" account reopen "$closed" --password-stdin --config "$work/dev/node-$1.toml") \
    <<< 'correct horse battery staple'
}
# set_address NODE: switches OpenID Connect on.
set_address() { (cd "$work" && "$NEW" openid base "${urls[0]}" --config "$work/dev/node-$1.toml"); }
# An application signs alice in, each step at another node. Verifier and challenge are the example of RFC 7636.
use_application() {
  local at=/oidc/$account uri=http://localhost/callback page back
  expect 201 POST "${urls[1]}$base/clients" "$token" \
    "{\"id\":\"orders\",\"name\":\"Orders\",\"type\":\"public\",\"redirect_uris\":[\"$uri\"]}" > /dev/null
  page=$(curl -sSG -o /dev/null -w '%{redirect_url}' "${urls[2]}$at/authorize" -d client_id=orders -d "redirect_uri=$uri" \
    -d response_type=code -d code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM -d code_challenge_method=S256)
  back=$(curl -sS -o /dev/null -w '%{redirect_url}' "${urls[0]}$at/sign-in" -d "r=${page##*r=}" \
    -d login=alice@example.com -d password=SecurePass123)
  back=${back#*code=}
  curl -sS "${urls[1]}$at/token" -d grant_type=authorization_code -d client_id=orders -d "code=${back%%&*}" \
    -d code_verifier=dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk
}
# Whether each node has files with old audit records.
has_files() {
  local node
  for node in 1 2 3; do compgen -G "$work/dev/node-$node/history/$account/a/*" || return; done
}
digest_of() { members "$1" | member digest; }
same() {
  local digest; digest=$(digest_of 1)
  [ -n "$digest" ] && [ "$digest" = "$(digest_of 2)" ] && [ "$digest" = "$(digest_of 3)" ]
}

sign_ins 'with the old program'
first=$(leader)
order=()
for node in 1 2 3; do [ "$node" = "$first" ] || order+=("$node"); done
change "${order[0]}" "$NEW" 'the new program'
serves mixed-one
sign_ins 'with one new node'
change "${order[0]}" "$OLD" 'the old program again: until all are new, it can'
change "${order[0]}" "$NEW" 'the new program'
change "${order[1]}" "$NEW" 'the new program'
serves mixed-two
sign_ins 'with two new nodes'
if ! is_before_openid; then
  # The node that runs the old program follows a new leader.
  change "$first" "$OLD" 'the old program still'
  sign_ins "with node $(leader) as the leader"
fi
[ -n "${SAME_LEVEL:-}" ] || ! has_risen || die "the feature level rose while node $first runs the old program"
if is_before_openid; then
  bob='{"email":"bob@example.com","password":"SecurePass123"}'
  closed=$(expect 201 POST "${urls[0]}/iam/v1/SignUpAsRootUser" '' "$bob" | member accountId)
  bob=$(expect 200 POST "${urls[1]}/iam/v1/SignInAsRootUser" '' "$bob" | member access_token)
  expect 204 DELETE "${urls[2]}/v1/accounts/$closed/users/me" "$bob"
  for new in reopen set_address; do
    said=$("$new" "${order[0]}" 2>&1) && die "$new works while node $first runs the old program: $said"
    grep -q "is being upgraded: node $first runs .*; retry when all nodes are upgraded" <<< "$said" ||
      die "$new is not refused in so many words: $said"
  done
  say "what is new is refused: $said"
  group='{"name":"Engineering"}'
  expect 503 POST "${urls[order[0] - 1]}$base/groups" "$token" "$group" > /dev/null
fi
# Until all run the new program, it decides these as the old one does: a changed role, a deleted user, an account that is put
# back to a backup.
carol_login='{"email":"carol@example.com","password":"SecurePass123"}'
other=$(expect 201 POST "${urls[0]}/iam/v1/SignUpAsRootUser" '' "$carol_login" | member accountId)
carol=$(expect 200 POST "${urls[1]}/iam/v1/SignInAsRootUser" '' "$carol_login" | member access_token)
there=/v1/accounts/$other
gateway='{"kind":"http","url":"https://sms.example.com","prefixes":["+44"]}'
config='{"config":{"version":1,"settings":{"status_lists":true},"sms":'$gateway'}}'
saml='{"id":"crm","name":"CRM","access":{"everyone":true},"saml":{"entity_id":"urn:crm","acs_urls":["https://crm.example.com/acs"]}}'
ldap='{"id":"hosts","name":"Hosts","access":{"everyone":true},"ldap":{"posix":true}}'
directory='{"id":"corp","kind":"ldap","name":"Corp","urls":["ldaps://dc.example.com"],"users_base":"dc=example,dc=com",
  "bind_dn":"cn=conclave,dc=example,dc=com","bind_password":"change-me","sync_minutes":0}'
# add_protocols STATUS URL
add_protocols() {
  expect "$1" POST "$2/clients" "$carol" "$saml"
  expect "$1" POST "$2/clients" "$carol" "$ldap"
  expect "$1" POST "$2/identity-providers" "$carol" "$directory"
} > /dev/null
# Access requests and reviews are new to 0.5.0.
is_before_governance() { [[ $("$OLD" --version | cut -d' ' -f2) == 0.[2-5].* ]]; }
requests='{"requests":{"eligible":"everyone","max_duration_s":3600}}'
review='{"name":"Q1","administrators":true,"groups":["Team"],"due_at":"'$(date -d '+7 days' +%F)'"}'
# expect_upgrading METHOD PATH BODY: a new node rejects the request, and says why.
expect_upgrading() {
  local said
  said=$(expect 503 "$1" "${urls[order[0] - 1]}$there$2" "$carol" "$3")
  grep -q 'is being upgraded' <<< "$said" || die "$1 $2 is not rejected in so many words: $said"
}
# back_up save|restore: only the new program reads its backups.
back_up() {
  (cd "$work" && "$NEW" backup "$1" other.backup --account "$other" --config "dev/node-${order[0]}.toml") > /dev/null
}
leaver=$(expect 201 POST "${urls[0]}$there/users" "$carol" '{"name":"leaver","password":"KettleOnShelf9"}' | member id)
expect 201 POST "${urls[1]}$there/roles" "$carol" '{"name":"ops","permissions":["a:b"]}' > /dev/null
back_up save
if ! is_before_openid; then
  team=$(expect 201 POST "${urls[0]}$there/groups" "$carol" '{"name":"Team"}' | member id)
  expect 200 PUT "${urls[1]}$there/groups/$team/members/users/$leaver" "$carol" > /dev/null
  expect 201 POST "${urls[2]}$there/clients" "$carol" '{"id":"wiki","name":"Wiki"}' > /dev/null
  if is_before_bindings; then
    at_new=${urls[order[0] - 1]}$there
    expect 503 POST "$at_new/bindings" "$carol" "{\"principal\":\"groups/$team\",\"role\":\"ops\",\"on\":\"*\"}" > /dev/null
    expect 503 PATCH "$at_new/clients/wiki" "$carol" '{"access":{"groups":["Team"]}}' > /dev/null
    expect 503 POST "$at_new/config/apply" "$carol" "$config" > /dev/null
    expect 503 PATCH "$at_new/settings" "$carol" '{"status_lists":true}' > /dev/null
    expect 503 PUT "$at_new/sms" "$carol" "$gateway" > /dev/null
    add_protocols 503 "$at_new"
  fi
  if is_before_governance && [ -z "${SAME_LEVEL:-}" ]; then
    expect_upgrading PATCH "/groups/$team" "$requests"
    expect_upgrading POST /access-reviews "$review"
  fi
  [ -n "${SAME_LEVEL:-}" ] || expect_upgrading PATCH /clients/wiki '{"withhold_scopes":true}'
  expect 204 DELETE "${urls[0]}$there/groups/$team" "$carol" > /dev/null
  expect 204 DELETE "${urls[1]}$there/clients/wiki" "$carol" > /dev/null
fi
expect 200 PATCH "${urls[2]}$there/roles/ops" "$carol" '{"description":"all","add_permissions":["a:c","a:d"]}' > /dev/null
expect 204 DELETE "${urls[0]}$there/users/$leaver" "$carol" > /dev/null
back_up restore
expect 200 GET "${urls[2]}$there/users/$leaver" "$carol" > /dev/null
touch "$work/pause"
until_ok 10 same || die "the digests differ with two programs: $(for i in 1 2 3; do digest_of "$i"; done)"
say "with two programs all three have digest $(digest_of 1)"
rm "$work/pause"
change "$first" "$NEW" 'the new program'

if [ -z "${SAME_LEVEL:-}" ]; then
  begun=$(now_ms)
  until_ok 30 has_risen || die "the feature level does not rise"
  say "all run the new program; the feature level has risen after $(($(now_ms) - begun)) ms, by itself"
fi
sign_ins 'with the new program'
sign_ins 'at the new level'
carol=$(expect 200 POST "${urls[0]}/iam/v1/SignInAsRootUser" '' "$carol_login" | member access_token)
expect 200 POST "${urls[1]}$there/config/apply" "$carol" "$config" > /dev/null
if ! is_before_openid; then
  add_protocols 201 "${urls[0]}$there"
  said=$(expect 200 GET "${urls[1]}/saml/$other/idp/crm/metadata" '')
  grep -q X509Certificate <<< "$said" || die "a SAML application of an upgraded account has no key: $said"
fi
expect 201 POST "${urls[0]}$there/groups" "$carol" '{"name":"Team"}' > /dev/null
expect 200 PUT "${urls[0]}$there/groups/Team/members/users/$leaver" "$carol" > /dev/null
expect 200 PATCH "${urls[1]}$there/groups/Team" "$carol" "$requests" > /dev/null
expect 201 POST "${urls[2]}$there/access-requests" "$carol" '{"group":"Team","reason":"On call","duration_s":3600}' > /dev/null
expect 201 POST "${urls[0]}$there/access-reviews" "$carol" "$review" > /dev/null
exported=$(expect 200 GET "${urls[2]}$there/config" "$carol")
said=$(expect 200 POST "${urls[0]}$there/config/plan" "$carol" "{\"config\":$exported}")
grep -q '"changes":\[\]' <<< "$said" || die "the export of an upgraded account differs from it: $said"
if is_before_openid; then
  reopen "$first"
  expect 200 POST "${urls[0]}/iam/v1/SignInAsRootUser" '' \
    '{"email":"bob@example.com","password":"correct horse battery staple"}' > /dev/null
  expect 201 POST "${urls[0]}$base/groups" "$token" "$group" > /dev/null
  set_address "$first" > /dev/null
  said=$(use_application)
  [ -n "$(member id_token <<< "$said")" ] || die "an application gets no tokens: $said"
  say "an application signs its users in"
fi
serves after
touch "$work/enough"
wait "$load_pid"

for node in 1 2 3; do
  cursor=''
  : > "$work/found"
  while :; do
    page=$(expect 200 GET "${urls[node - 1]}$base/roles?limit=50${cursor:+&cursor=$cursor}" "$token")
    grep -o '"name":"[^"]*"' <<< "$page" | cut -d'"' -f4 >> "$work/found"
    cursor=$(member next <<< "$page")
    [ -n "$cursor" ] || break
  done
  lost=$(comm -23 <(sort "$work/acknowledged") <(sort "$work/found"))
  [ -z "$lost" ] || die "node $node lost what was acknowledged: $lost"
done
say "$(wc -l < "$work/acknowledged") writes acknowledged, all there on all nodes;" \
  "$(wc -l < "$work/retried") went to a second node, $(wc -l < "$work/failed") failed"
[ ! -s "$work/failed" ] || die "writes failed for good: $(cat "$work/failed")"
until_ok 10 same || die "the digests differ: $(for i in 1 2 3; do digest_of "$i"; done)"
say "all three have digest $(digest_of 1)"

if [ -z "${SAME_LEVEL:-}" ]; then
  # The leader looks for old records every ten seconds.
  until_ok 30 has_files || die "old audit records do not go into files"
  halt 3
  said=$(exec_on 3 timeout 30 "$OLD" start --config "$work/dev/node-3.toml" 2>&1 < /dev/null) && die "the old program starts on new data"
  grep -qE 'newer release|newer than this (program|binary)' <<< "$said" || die "not refused in so many words: $said"
  say "the old program does not start any more: $(tail -n 1 <<< "$said")"
  run 3 "$NEW"
  until_ok 30 ready 3 || die "node 3 does not come back after the old program was tried"
  until_ok 10 same || die "the digests differ after the old program was tried"
fi

export_log "$NEW" 3 "$work/log-after"
for log in log-before log-after; do
  said=$("$NEW" audit verify "$work/$log" --head "$noted" 2>&1) || die "the audit log is not what it was: $said"
done
say "the audit log is whole, also as the old program exported it: $(head -n 1 <<< "$said")"
say "upgrade: 1 passed, 0 failed"
