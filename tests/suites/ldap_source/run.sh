#!/usr/bin/env bash
# Signs in and syncs against real directories, with three nodes and each request to the next.
#
#   tests/run ldap_source -- quick    OpenLDAP: StartTLS, failover, paging, nested groups, ppolicy, an outage, a successor
#   tests/run ldap_source             also Samba as Active Directory, in a network namespace of its own. This needs root.
#
# PORT [18130] to PORT + 5, and the ports 1000 and 2000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
source "$here/tests/suites/ldap_source/slapd.sh"
use_binary
PATH=$PATH:/usr/sbin
first_port=${PORT:-18130}
password='Kettle on shelf 9'
# Samba exits with a failure when it is stopped, which must not end the cleanup.
trap 'set +e; down' EXIT

# Starts the cluster, and creates an account with the provider `corp`, from the settings on standard input.
start_conclave() {
  local settings root='{"email":"root@conclave.example","password":"seven kettles on a shelf"}'
  settings=$(jq -c --rawfile ca "$work/ca.pem" '. + {id: "corp", kind: "ldap", name: "Corp", create: true, ca_certificates: [$ca]}')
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

with_openldap() {
  local plain=ldap://127.0.0.1:$((first_port + 3)) secure=ldaps://127.0.0.1:$((first_port + 4))
  local people=ou=people,dc=example,dc=com groups=ou=groups,dc=example,dc=com number ann old
  local admin=(-x -H "$plain" -D 'cn=admin,dc=example,dc=com' -w admin)
  {
    for number in ann bob cat user{1..600}; do person "$number" "$password"; done
    printf '%s\n' "dn: cn=team,$groups" 'objectClass: groupOfNames' "member: UID=Ann, $people" "member: cn=all,$groups" '' \
      "dn: cn=all,$groups" 'objectClass: groupOfUniqueNames' "uniqueMember: cn=team,$groups" "uniqueMember: uid=bob,$people" '' \
      "dn: cn=Büro,$groups" 'objectClass: posixGroup' 'gidNumber: 500' 'memberUid: ann' ''
  } | load_slapd "$work"
  start_slapd "$work" "$plain" "$secure" || die "slapd did not start"
  printf '%s' "$slapd_pid" > "$work/pid-5"
  start_conclave <<< '{"urls": ["'$plain'", "'$secure'"], "users_base": "'$people'", "groups_base": "'$groups'",
    "bind_dn": "cn=conclave,dc=example,dc=com", "bind_password": "change-me"}'
  api 200 POST /identity-providers/corp/test | holds '.ok and (.detail | test("at least 100 users and 3 groups"))'

  ann=$(sign_in 200 ANN@example.com | member access_token)
  is_in ann '["Büro", "all", "team"]'
  sign_in 401 ann wrong > /dev/null
  sign_in 401 'a*' > /dev/null
  run_sync '{"dry_run": true}' | holds '.state == "done" and .counts.users_created == 602'
  api 404 GET /users/bob > /dev/null
  run_sync | holds '.counts | .users == 603 and .users_created == 602 and .members_added == 2 and .members_removed == 0'
  is_in bob '["all", "team"]'
  # Conclave's own LDAP server passes the password on too.
  api 201 POST /clients '{"id": "wiki", "name": "Wiki", "ldap": {}, "access": {"everyone": true}}' > /dev/null
  local bind=(ldapwhoami -x -H "ldap://127.0.0.1:$((first_port + 2001))" -D "uid=bob,ou=people,dc=wiki,dc=$account")
  "${bind[@]}" -w "$password" > /dev/null
  ! "${bind[@]}" -w wrong 2> /dev/null || die "a wrong password binds"
  say "OpenLDAP: sign-in, dry run and sync over TLS, with nested groups of three classes"

  ldappasswd "${admin[@]}" -s 'Another kettle 7' "uid=ann,$people"
  printf '%s\n' "dn: uid=bob,$people" 'changetype: modify' 'add: pwdAccountLockedTime' 'pwdAccountLockedTime: 000001010000Z' |
    ldapmodify "${admin[@]}" > /dev/null
  run_sync | holds '.counts | .users_updated == 1 and .users_disabled == 1'
  me 401 "$ann" > /dev/null
  sign_in 401 bob > /dev/null
  ldapmodrdn "${admin[@]}" -r "uid=ann,$people" uid=anna
  ann=$(sign_in 200 anna 'Another kettle 7' | member access_token)
  old=$(api 200 GET /users/cat | jq -r .id)
  ldapdelete "${admin[@]}" "uid=cat,$people"
  person cat "$password" | ldapadd "${admin[@]}" > /dev/null
  me 200 "$(sign_in 200 cat | member access_token)" | holds ".id != \"$old\" and .email == \"cat@example.com\""
  api 200 GET "/users/$old" | holds '.status == "disabled"'
  say "OpenLDAP: a new password, a lock, a rename and a successor"

  api 200 PATCH /identity-providers/corp '{"bind_dn": "cn=limited,dc=example,dc=com"}' > /dev/null
  run_sync | holds '.state == "failed" and (.error | test("sizeLimitExceeded"))'
  kill "$slapd_pid"
  wait "$slapd_pid" || true
  sign_in 503 cat > /dev/null
  sign_in 200 root@conclave.example 'seven kettles on a shelf' > /dev/null
  run_sync | holds '.state == "failed"'
  me 200 "$ann" > /dev/null
  start_slapd "$work" "ldap://127.0.0.1:$((first_port + 5))" "$secure" || die "slapd did not start again"
  printf '%s' "$slapd_pid" > "$work/pid-5"
  sign_in 200 cat > /dev/null
  api 200 POST /identity-providers/corp/test | holds '(.ok | not) and (.detail | startswith("The address cannot be reached"))'
  say "OpenLDAP: a size limit and an outage disable nobody, and the second URL takes over"
}

start_samba() {
  ip link set lo up
  certificates "$work"
  local options=("tls cafile=$work/ca.pem" "tls certfile=$work/server.pem" "tls keyfile=$work/server.key" 'interfaces=lo'
    'bind interfaces only=yes' 'server services=ldap' "pid directory=$work" "log file=$work/samba.log" "ncalrpc dir=$work/rpc"
    'old password allowed period=0' "xattr_tdb:file=$work/xattr.tdb" 'vfs objects=dfs_samba4 acl_xattr xattr_tdb')
  : > "$work/empty.conf"
  samba-tool domain provision -s "$work/empty.conf" --targetdir="$work/samba" --realm=EXAMPLE.COM --domain=EXAMPLE --host-name=dc \
    --host-ip=127.0.0.1 --dns-backend=NONE --adminpass="$password" "${options[@]/#/--option=}" > "$work/provision.log" 2>&1 ||
    die "Samba was not provisioned: $(tail -n 20 "$work/provision.log")"
  samba_conf=$work/samba/etc/smb.conf
  /usr/bin/python3 "$here/tests/suites/ldap_source/load_samba.py" "$samba_conf" "$password"
  samba -i -M single -s "$samba_conf" > "$work/samba.out" 2>&1 < /dev/null &
  printf '%s' "$!" > "$work/pid-5"
  until_ok 60 ldapsearch -x -H ldap://127.0.0.1 -s base || die "Samba did not start: $(cat "$work/samba.out")"
}

tool() { samba-tool "$@" -s "$samba_conf" > /dev/null; }

with_samba() {
  start_samba
  local name ann old
  start_conclave <<< '{"preset": "active_directory", "urls": ["ldap://127.0.0.1", "ldaps://127.0.0.1"], "bind_dn": "dan@example.com",
    "bind_password": "'"$password"'", "users_base": "DC=example,DC=com", "groups_base": "DC=example,DC=com"}'
  api 200 POST /identity-providers/corp/test | holds .ok

  for name in ann 'EXAMPLE\ann' ann@example.com ann@mail.example.com; do ann=$(sign_in 200 "$name" | member access_token); done
  is_in ann '["Domain Users", "Users", "all", "team"]'
  sign_in 401 ann wrong > /dev/null
  sign_in 403 eve | holds '.code == "directory_password_expired"'
  sign_in 401 eve wrong > /dev/null
  run_sync | holds '.state == "done" and .counts.users == 1609 and .counts.members_removed == 0 and .skipped == []'
  is_in ann '["Domain Users", "Users", "all", "team"]'
  is_in user1600 '["Domain Users", "Users", "large"]'
  say "Samba: every form of login, nested and primary groups, 1,600 members, a password that must be changed"

  tool user setpassword ann --newpassword='Another kettle 7'
  tool user disable bob
  tool user setexpiry user1 --days=0
  run_sync | holds '.counts | .users_updated == 1 and .users_disabled == 2'
  me 401 "$ann" > /dev/null
  ann=$(sign_in 200 ann 'Another kettle 7' | member access_token)
  tool user setpassword ann --newpassword='Temporary kettle 5' --must-change-at-next-login
  sign_in 403 ann 'Temporary kettle 5' > /dev/null
  me 401 "$ann" > /dev/null
  old=$(api 200 GET /users/cat | jq -r .id)
  tool user delete cat
  tool user create cat "$password"
  me 200 "$(sign_in 200 cat | member access_token)" | holds ".id != \"$old\""
  api 200 GET "/users/$old" | holds '.status == "disabled"'
  # The entry is found by its GUID under its new name, so its user is renamed and not disabled.
  old=$(api 200 GET /users/ann | jq -r .id)
  tool user rename ann --samaccountname=anna --upn=anna@example.com --force-new-cn=anna
  tool user create ann "$password"
  sign_in 200 ann > /dev/null
  api 200 GET "/users/$old" | holds '.status == "active" and .name == "anna"'
  say "Samba: a new password, a reset, disabled and expired users, and successors"
}

case ${1:-} in
  quick) with_openldap ;;
  in-namespace) with_samba ;;
  '')
    with_openldap
    # Samba listens on fixed ports.
    unshare --net "$0" in-namespace
    ;;
  *) die "usage: $0 [quick]" ;;
esac
