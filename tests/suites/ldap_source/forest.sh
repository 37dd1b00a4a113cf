# shellcheck shell=bash disable=SC2154
# Two Samba controllers of the domain CORP, and one of EMEA. Sourced by run.sh, whose variables they use.
#
# The controllers replicate only when `replicate` tells them to, so each lags for as long as a check needs.

corp_dn=DC=corp,DC=example,DC=com
declare -A addresses=([dc1]=127.0.1.1 [dc2]=127.0.1.2 [emea]=127.0.1.3) controllers=()

# at CONTROLLER ARGUMENT...: runs samba-tool there.
at() { samba-tool "${@:2}" -s "$work/$1/etc/smb.conf" > "$work/tool.log" 2>&1 || die "samba-tool ${*:2:2}: $(cat "$work/tool.log")"; }

value_at() { at "$1" user show "$2" --attributes="$3" && sed -n "s/^$3: //p" "$work/tool.log"; }

# set_at CONTROLLER USER ATTRIBUTE VALUE
set_at() {
  printf '%s\n' "dn: CN=$2,CN=Users,$corp_dn" 'changetype: modify' "replace: $3" "$3: $4" |
    LDAPTLS_CACERT=$work/ca.pem ldapmodify -x -H "ldaps://${addresses[$1]}" -D Administrator@corp.example.com -w "$password" > /dev/null
}

# replicate FROM TO
replicate() { at "$2" drs replicate "$2" "$1.corp.example.com" "$corp_dn" --local -U "CORP\\Administrator%$password" --use-kerberos=off; }

# create_controller NAME ARGUMENT...: `samba-tool domain` with these arguments creates its database.
create_controller() {
  local folder=$work/$1
  local options=("tls cafile=$work/ca.pem" "tls certfile=$work/server.pem" "tls keyfile=$work/server.key" "netbios name=${1^^}DC"
    "interfaces=${addresses[$1]}/32" 'bind interfaces only=yes' 'server services=ldap cldap rpc' "pid directory=$folder"
    "log file=$folder/log" "ncalrpc dir=$folder/rpc" "xattr_tdb:file=$folder/xattr.tdb" 'vfs objects=dfs_samba4 acl_xattr xattr_tdb')
  mkdir "$folder"
  samba-tool domain "${@:2}" -s "$work/empty.conf" --targetdir="$folder" --dns-backend=NONE "${options[@]/#/--option=}" \
    > "$work/tool.log" 2>&1 || die "$1 was not created: $(tail -n 20 "$work/tool.log")"
  start_controller "$1"
}

start_controller() {
  samba -i -M single -s "$work/$1/etc/smb.conf" > "$work/$1/out" 2>&1 < /dev/null &
  controllers[$1]=$!
  until_ok 60 ldapsearch -x -H "ldap://${addresses[$1]}" -s base || die "$1 did not start: $(cat "$work/$1/out")"
}

stop_controller() {
  kill -KILL "${controllers[$1]}"
  wait "${controllers[$1]}" 2> /dev/null || true
}

start_forest() {
  local name
  ip link set lo up
  for name in "${!addresses[@]}"; do
    ip address add "${addresses[$name]}/32" dev lo
    echo "${addresses[$name]} $name.corp.example.com"
  done | cat /etc/hosts - > "$work/hosts"
  mount --bind "$work/hosts" /etc/hosts
  certificates "$work" IP:127.0.1.1,IP:127.0.1.2,IP:127.0.1.3
  : > "$work/empty.conf"

  create_controller dc1 provision --realm=CORP.EXAMPLE.COM --domain=CORP --use-rfc2307 --adminpass="$password" --host-name=dc1dc
  # Its NetBIOS name is no part of its DNS name.
  create_controller emea provision --realm=EU.EXAMPLE.COM --domain=EMEA --adminpass="$password" --host-name=emeadc
  for name in conclave ann bob cat dan jsmith; do at dc1 user create "$name" "$password"; done
  for name in conclave jsmith; do at emea user create "$name" "$password"; done
  at dc1 group add admins
  at dc1 group addmembers admins ann
  create_controller dc2 join corp.example.com DC --server=dc1.corp.example.com -U "CORP\\Administrator%$password" --use-kerberos=off
}

check_lagging_controller() {
  local session
  at dc1 user disable bob
  at dc1 user create newcomer "$password"
  at dc1 group removemembers admins ann
  run_sync | holds '.state == "done" and [.disabled_users[].login] == ["bob"]'
  session=$(sign_in 200 newcomer | member access_token)

  kill -STOP "${controllers[dc1]}"
  sign_in 401 bob > /dev/null
  sign_in 200 ann > /dev/null
  run_sync | holds '.state == "held" and (.warning | test("may lag")) and [.missing_users[].login] == ["newcomer"]'
  has_status bob disabled
  is_in ann '["Domain Users"]'
  me 200 "$session" > /dev/null

  kill -CONT "${controllers[dc1]}"
  replicate dc1 dc2
  stop_controller dc1
  at dc2 user enable bob
  at dc2 user disable cat
  run_sync | holds '.state == "done" and (.counts | .users_updated == 1 and .users_disabled == 1)'
  sign_in 200 bob > /dev/null

  start_controller dc1
  run_sync > /dev/null
  has_status bob active
  has_status cat disabled
  replicate dc2 dc1
  at dc1 user enable cat
  run_sync | holds '.state == "done" and .skipped == []'
  has_status cat active
  say "Forest: neither controller undoes what the other has shown, until it has replicated"
}

check_polls() {
  local session ticks
  session=$(sign_in 200 dan | member access_token)
  change_provider '{"poll_seconds": 1}'
  at dc1 ou create OU=Leavers
  at dc1 user move dan OU=Leavers
  until_ok 30 await has_status dan disabled || die "no poll has disabled dan"
  me 401 "$session" > /dev/null

  session=$(sign_in 200 cat | member access_token)
  ticks=$((($(date +%s) + 11644473600 + 12) * 10000000))
  set_at dc1 cat accountExpires "$ticks"
  until_ok 10 await has_end_date cat || die "no poll has read the expiry"
  until_ok 30 await has_status cat disabled || die "cat has not expired"
  me 401 "$session" > /dev/null

  replicate dc1 dc2
  stop_controller dc1
  at dc2 user disable newcomer
  until_ok 30 await has_status newcomer disabled || die "no poll has asked the second controller"
  start_controller dc1
  replicate dc2 dc1
  change_provider '{"poll_seconds": 0}'
  say "Forest: polls find leavers at either controller, and an account expires on time"
}

has_end_date() { api 200 GET "/users/$1" | holds .expires_at; }

check_attributes() {
  set_at dc1 ann department Finance
  set_at dc1 ann uidNumber 20001
  change_provider '{"user_attributes": {"department": "department", "uidNumber": "uidNumber", "guid": "objectGUID"}}'
  run_sync | holds '.state == "done"'
  api 200 GET /users/ann/attributes | holds ". == {department: \"Finance\", uidNumber: \"20001\", guid: \"$(value_at dc1 ann objectGUID)\"}"

  local ranges='{"min_uid": 20000, "max_uid": 29999, "min_gid": 20000, "max_gid": 29999}' base=dc=hosts,dc=$account secret
  secret=$(api 201 POST /clients '{"id": "hosts", "name": "Hosts", "access": {"everyone": true},
    "ldap": {"posix": true, "user_attributes": '"$ranges"'}}' | member client_secret)
  until_ok 20 serves_uid "$base" "$secret" || die "the LDAP server does not serve the UID of the directory"
  say "Forest: attributes reach the user, and the LDAP server"
}

serves_uid() {
  ldapsearch -x -H "ldap://127.0.0.1:$((first_port + 2001))" -D "cn=reader,$1" -w "$2" -b "$1" uidNumber=20001 uid | grep -qx 'uid: ann'
}

check_nesting() {
  at dc1 group add sales --groupou=OU=Leavers
  at dc1 group add newsletter --group-type=Distribution
  at dc1 group add wiki
  at dc1 group addmembers sales ann
  at dc1 group addmembers newsletter bob
  at dc1 group addmembers wiki sales,newsletter
  run_sync | holds '.state == "done" and (.warning | test("follow_all_nesting"))'

  change_provider '{"follow_all_nesting": true}'
  run_sync | holds '.state == "done" and .warning == null and .counts.members_added == 1'
  sign_in 200 ann > /dev/null
  is_in ann '["Domain Users", "wiki"]'
  is_in bob '["Domain Users"]'
  say "Forest: nesting passes through security groups outside the base"
}

check_second_domain() {
  local name id
  at emea user setpassword jsmith --newpassword='Another kettle 7'
  api 201 POST /identity-providers "$(jq -cn --arg password "$password" --rawfile ca "$work/ca.pem" '{
    id: "emea", kind: "ldap", name: "EMEA", preset: "active_directory", create: true, urls: ["ldaps://127.0.1.3"], ca_certificates: [$ca],
    bind_dn: "conclave@eu.example.com", bind_password: $password, users_base: "DC=eu,DC=example,DC=com",
    groups_base: "CN=Users,DC=eu,DC=example,DC=com"}')" > /dev/null
  at emea user rename jsmith --upn=jane@eu.example.com

  for name in 'EMEA\jsmith' 'eu.example.com\jsmith' jsmith@eu.example.com jane@eu.example.com; do
    id=$(me 200 "$(sign_in 200 "$name" 'Another kettle 7' | member access_token)" | jq -r .id)
    [ "$id" != "$(api 200 GET /users/jsmith | jq -r .id)" ] || die "$name is the jsmith of CORP"
  done
  is_in "$id" '["Domain Users@eu.example.com"]'
  sign_in 401 'ASIA\jsmith' wrong > /dev/null
  for name in dc1 dc2; do
    # A controller that has never counted has no value.
    [[ $(value_at "$name" jsmith badPwdCount) =~ ^0?$ ]] || die "a password has reached the wrong domain at $name"
  done
  for name in jsmith 'CORP\jsmith' jsmith@corp.example.com; do sign_in 200 "$name" > /dev/null; done
  say "Forest: a namesake signs in, and her password goes only to her domain"
}

check_service_account() {
  change_provider '{"bind_password": "mistyped"}'
  for _ in {1..12}; do sign_in 503 'CORP\nobody' > /dev/null; done
  [ "$(value_at dc1 conclave badPwdCount)" = 1 ] || die "the wrong password was repeated: $(value_at dc1 conclave badPwdCount)"
  change_provider "{\"bind_password\": \"$password\"}"
  sign_in 200 ann > /dev/null
  say "Forest: visitors do not lock the service account"
}

check_distance() {
  local port=$((first_port + 5)) settings session
  # Only the first controller is asked, so it must not lag.
  replicate dc2 dc1
  at dc1 user create faye "$password"
  settings=$(api 200 GET /identity-providers/corp | jq -c --arg password "$password" '{urls, poll_seconds, bind_password: $password}')
  python3 "$here/tests/suites/ldap_source/delay.py" "${addresses[dc1]}" "$port" 636 100 > "$work/delay.log" &
  printf '%s' "$!" > "$work/pid-4"
  until_ok 10 grep -q listening "$work/delay.log" || die "the relay did not start"
  change_provider "$(jq -c ". + {urls: [\"ldaps://${addresses[dc1]}:$port\"], poll_seconds: 1}" <<< "$settings")"
  # Afterwards no sync is due, so only a poll can disable her.
  run_sync | holds '.state == "done"'

  session=$(sign_in 200 faye | member access_token)
  sign_in 401 faye wrong | holds '.code == "bad_credentials"'
  has_cause faye wrong_password
  me 200 "$session" > /dev/null
  at dc1 user disable faye
  until_ok 60 await has_status faye disabled || die "no poll has disabled faye"
  me 401 "$session" > /dev/null
  grep -q connection "$work/delay.log" || die "no node has used the relay"

  change_provider "$settings"
  kill "$(cat "$work/pid-4")"
  rm "$work/pid-4"
  say "Forest: sign-ins and polls work with a controller that is 100 ms away"
}

start_inbox() {
  local port=$((first_port + 4))
  python3 "$here/tests/suites/ldap_source/inbox.py" "$port" "$work/inbox" &
  printf '%s' "$!" > "$work/pid-5"
  until_ok 10 test -d "$work/inbox" || die "the SMTP server did not start"
  (cd "$work" && "$bin" mail set "smtp+plain://127.0.0.1:$port" --from login@example.com --config "$work/dev/node-1.toml") > /dev/null
}

# emails_to ADDRESS PHRASE: prints the files of those with this phrase, and fails if there is none.
emails_to() { grep -lsF "$2" "$work/inbox/$1".*; }

has_sent_all() { api 200 GET /mail | holds 'all(.items[]; .state == "sent")'; }

# forget_password LOGIN: submits the form behind "Forgot your password?".
forget_password() {
  local url=${urls[0]}/oidc/$account/reset browser=(curl -fsS --max-time 10 -b "$work/cookies" -c "$work/cookies") fields
  mapfile -t fields < <("${browser[@]}" "$url" | grep -o '<input type="hidden"[^>]*>' |
    sed 's/.*name="\([^"]*\)" value="\([^"]*\)".*/--data-urlencode\n\1=\2/')
  "${browser[@]}" "${fields[@]}" --data-urlencode "login=$1" "$url" > /dev/null || die "the form for a forgotten password has failed"
}

check_forgotten_password() {
  local reset_url=https://passwords.example.com/reset address=rita@corp.example.com links page
  at dc1 user create rita "$password" --mail-address="$address"
  replicate dc1 dc2
  # Only a verified address gets the email.
  change_provider "{\"domains\": [\"corp.example.com\"], \"password_url\": \"$reset_url\"}"
  sign_in 200 rita > /dev/null

  forget_password rita
  until_ok 30 emails_to "$address" 'Your organization manages this password' || die "rita is not told where her password is"
  until_ok 30 await has_sent_all || die "emails are still waiting"
  # The only link in all her emails has no token. It leads to a page without a form, which links the provider's.
  links=$(grep -ohE 'https?://[^[:space:]"<>]+' "$work/inbox/$address".* | sed 's/&amp;\|&#38;/\&/g' | sort -u)
  [[ $links =~ ^http://[a-z0-9.:]+/oidc/$account/password\?directory=corp\&ui_locales=en$ ]] || die "rita has got these links: $links"
  page=$(expect 200 GET "${urls[1]}/${links#http://*/}")
  [[ $page == *"href=\"$reset_url\""* && $page != *'type="password"'* ]] || die "the page does not just link $reset_url: $page"

  sign_in 200 rita > /dev/null
  change_provider '{"domains": [], "password_url": null}'
  say "Forest: a user who has forgotten her password is led to the directory's reset page, and gets no reset link"
}

# has_metric NAME TEST: on every node, the value passes this jq filter.
has_metric() {
  local url
  for url in "${urls[@]}"; do
    expect 200 GET "$url/metrics" | awk -v name="$1" '$1 == name { value = $2 } END { print value == "" ? "null" : value }' |
      holds ". != null and . $2" || return
  done
}

# restart_later SECONDS LIBRARY: restarts the cluster with clocks that are so far ahead.
restart_later() {
  kill "$dev_pid"
  wait "$dev_pid" || true
  rm "$work/dev.log"
  LD_PRELOAD=$2 FAKETIME=+$1 FAKETIME_DONT_FAKE_MONOTONIC=1 up "$first_port"
  # shellcheck disable=SC2034 # `api` uses it.
  token=$(expect 200 POST "${urls[1]}/v1/sign-in" '' '{"email":"root@conclave.example","password":"seven kettles on a shelf"}' |
    member access_token)
}

# A provider is stale after 10 minutes at the earliest, so this moves the clocks of the nodes. It must be the last check.
check_stale_sync() {
  local libraries=(/usr/lib/*/faketime/libfaketimeMT.so.1) notice='The directory .*Corp.* has not been fully synced' completed file
  if [[ $(ldd "$bin" 2>&1) != *libc.so* ]]; then
    say "NOT RUN: the check of a stale sync requires a binary that is linked dynamically" >&2
    return
  fi
  [ -e "${libraries[0]}" ] || die "faketime is not installed"
  api 200 PATCH /identity-providers/emea '{"sync_minutes": 0}' > /dev/null
  change_provider '{"sync_minutes": 5}'
  run_sync | holds '.state == "done"'
  completed=$(api 200 GET /identity-providers/corp/sync | jq .finished_at)

  stop_controller dc1
  stop_controller dc2
  run_sync | holds '.state == "failed" and .stale == false'
  has_metric conclave_ldap_stale_providers '== 0'
  ! emails_to root@conclave.example 'fully synced' || die "one failed sync was reported"

  # More than three intervals.
  restart_later 960 "${libraries[0]}"
  until_ok 60 emails_to root@conclave.example 'fully synced' || die "the administrator is not told of the stale sync"
  run_sync | holds ".state == \"failed\" and .stale and .last_complete_at == $completed"
  until_ok 10 await has_metric conclave_ldap_sync_age_seconds '>= 960' || die "the metric does not have the age of the last complete sync"
  has_metric conclave_ldap_stale_providers '== 1'

  start_controller dc1
  start_controller dc2
  run_sync | holds '.state == "done" and .stale == false'
  until_ok 10 await has_metric conclave_ldap_sync_age_seconds '< 960' || die "a complete sync does not reset the age"
  has_metric conclave_ldap_stale_providers '== 0'
  until_ok 30 await has_sent_all || die "emails are still waiting"
  file=$(emails_to root@conclave.example 'fully synced')
  [ -f "$file" ] || die "the administrator has got several emails: $file"
  { grep -q "$notice" "$file" && grep -qF 'The last sync has failed' "$file"; } || die "the email lacks provider or cause: $(cat "$file")"
  say "Forest: failing syncs show in the metrics of all nodes, and the administrator gets one email"
}

with_forest() {
  trap 'set +e; kill -KILL "${controllers[@]}"; down' EXIT
  export CONCLAVE_OUTBOUND_ALLOW=127.0.1.0/24
  start_forest
  at dc1 domain passwordsettings set --account-lockout-threshold=5
  replicate dc1 dc2
  start_conclave <<< '{"preset": "active_directory", "urls": ["ldaps://127.0.1.1", "ldaps://127.0.1.2"],
    "bind_dn": "conclave@corp.example.com", "bind_password": "'"$password"'", "users_base": "CN=Users,'$corp_dn'",
    "groups_base": "CN=Users,'$corp_dn'", "groups_filter": "(&(objectClass=group)(groupType:1.2.840.113556.1.4.803:=2147483648))"}'
  api 200 POST /identity-providers/corp/test | holds .ok
  run_sync | holds '.state == "done"'

  check_lagging_controller
  check_polls
  check_attributes
  check_nesting
  check_second_domain
  check_service_account

  at dc1 user create nora "$password" --must-change-at-next-login
  replicate dc1 dc2
  change_provider '{"change_passwords": true}'
  replace_password 204 'CORP\nora' 'Another kettle 7' > /dev/null
  # Either controller may have got the change.
  sign_in 200 nora 'Another kettle 7' > /dev/null
  say "Forest: a newcomer changes her first password"

  check_distance
  start_inbox
  check_forgotten_password
  check_stale_sync
}
