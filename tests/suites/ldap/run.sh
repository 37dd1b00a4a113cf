#!/usr/bin/env bash
# Runs real LDAP clients against the LDAP server of a new three-node cluster, on loopback.
#
#   tests/run ldap -- quick     ldapsearch, ldapwhoami, ldapcompare and ldapmodify, also with TLS and while the leader is killed
#   tests/run ldap              also slapd with the same entries as a reference, Dovecot, SSSD with NSS, PAM and sshd, and FreeRADIUS
#   tests/run ldap -- PART ...  of: tools reference dovecot sssd ssh radius failover
#
# Dovecot, SSSD and FreeRADIUS need root; the last two run in mount namespaces of their own.
# PORT [18380] is the first port. The ports 1000 and 2000 above must be free too.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary

case ${1:-all} in
  quick) parts=(tools failover) ;;
  all) parts=(tools reference dovecot sssd ssh radius failover) ;;
  *) parts=("$@") ;;
esac
password='seven kettles on a shelf'
daemons=()
declare -A groups
stop_daemons() {
  local pid
  for pid in "${daemons[@]}"; do
    if kill "$pid" 2> /dev/null; then wait "$pid" || true; fi
  done
}
trap 'stop_daemons; down' EXIT

# same WHAT EXPECTED ACTUAL
same() { [ "$2" = "$3" ] || die "$1: expected \"$2\", got \"$3\""; }

# status COMMAND...: prints the exit status, which for OpenLDAP's tools is the result code.
status() { "$@" > "$work/output" 2>&1 && echo 0 || echo $?; }

# api STATUS METHOD PATH [BODY]: a request of the root user.
api() { expect "$1" "$2" "${urls[0]}/v1/accounts/$account$3" "$token" "${4:-}"; }

# search NODE ARGUMENT...: a search by the application, with StartTLS.
search() { ldapsearch -x -ZZ -LLL -o ldif-wrap=no -H "${ldap[$1]}" -D "$reader" -w "$secret" -b "$base" "${@:2}"; }

# The first value of each DN on standard input, sorted.
names() { sed -n 's/^dn: [a-z]*=\([^,]*\).*/\1/p' | LC_ALL=C sort | paste -sd ' '; }

# app_password NAME: creates one in a session of this user.
app_password() {
  local own
  own=$(expect 200 POST "${urls[1]}/v1/accounts/$account/sign-in" '' "{\"login\":\"$1\",\"password\":\"$password\"}" | member access_token)
  expect 201 POST "${urls[2]}/v1/accounts/$account/users/me/app-passwords" "$own" '{"client":"mail","label":"Phone"}'
}

# The application `mail` admits Staff: ann, and ben through Team. cleo is only in Sales.
start_cluster() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=127.0.0.1 \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$work/ldap.key" -out "$work/ldap.pem" 2> /dev/null
  export CONCLAVE_LDAP_TLS_CERTIFICATE=$work/ldap.pem CONCLAVE_LDAP_TLS_KEY=$work/ldap.key LDAPTLS_CACERT=$work/ldap.pem
  up "${PORT:-18380}"
  ldap=("ldap://127.0.0.1:$((port + 2000))" "ldap://127.0.0.1:$((port + 2001))" "ldap://127.0.0.1:$((port + 2002))")
  local root="{\"email\":\"root@example.com\",\"password\":\"$password\"}" name created
  account=$(expect 201 POST "${urls[0]}/iam/v1/SignUpAsRootUser" '' "$root" | member accountId)
  token=$(expect 200 POST "${urls[0]}/v1/sign-in" '' "$root" | member access_token)
  {
    api 201 POST /users "{\"name\":\"ann\",\"email\":\"ann@example.com\",\"first_name\":\"Änne\",\"last_name\":\"Berg\",\"password\":\"$password\"}"
    for name in ben cleo; do api 201 POST /users "{\"name\":\"$name\",\"password\":\"$password\"}"; done
    for name in Staff Sales 'R+D, Berlin'; do groups[$name]=$(api 201 POST /groups "{\"name\":\"$name\"}" | member id); done
    groups[Team]=$(api 201 POST /groups '{"name":"Team","description":"The team"}' | member id)
    for name in Staff:users/ann "Staff:groups/${groups[Team]}" Team:users/ben Sales:users/cleo 'R+D, Berlin:users/ann'; do
      api 200 PUT "/groups/${groups[${name%%:*}]}/members/${name#*:}"
    done
  } > /dev/null
  created=$(api 201 POST /clients '{"id":"mail","name":"Mail","ldap":{"posix":true},"access":{"groups":["Staff"]},
    "shared_groups":["Staff","Team","R+D, Berlin"]}')
  base=$(member base_dn <<< "$created") secret=$(member client_secret <<< "$created")
  reader=cn=reader,$base people=ou=people,$base
}

part_tools() {
  local created own
  same "a search" 'ann ben' "$(search 0 '(objectClass=inetOrgPerson)' | names)"
  same "pages" "$(search 1 | names)" "$(search 2 -E '!pr=2/noprompt' | names)"
  same "a size limit" 4 "$(status search 0 -z 1)"
  same "the root DSE" 'supportedLDAPVersion: 3' "$(ldapsearch -x -LLL -H "${ldap[1]}" -s base -b '' + | grep Version)"
  same "an anonymous search" 50 "$(status ldapsearch -x -H "${ldap[1]}" -b "$base")"
  same "a user's bind" "dn:uid=ann,$people" "$(ldapwhoami -x -ZZ -H "${ldap[2]}" -D "UID=Ann,$people" -w "$password")"
  same "a wrong password" 49 "$(status ldapwhoami -x -H "${ldap[0]}" -D "uid=ann,$people" -w wrong)"
  same "a user who is not admitted" 49 "$(status ldapwhoami -x -H "${ldap[1]}" -D "uid=cleo,$people" -w "$password")"
  same "a comparison" 6 "$(status ldapcompare -x -H "${ldap[2]}" -D "$reader" -w "$secret" "cn=Staff,ou=groups,$base" "member:uid=ben,$people")"
  same "a change" 53 "$(printf 'dn: uid=ann,%s\nchangetype: modify\nreplace: sn\nsn: X\n' "$people" |
    status ldapmodify -x -H "${ldap[0]}" -D "$reader" -w "$secret")"
  created=$(app_password ben) && own=$(member password <<< "$created")
  same "an app password" 0 "$(status ldapwhoami -x -ZZ -H "${ldap[0]}" -D "uid=ben,$people" -w "$own")"
  api 204 DELETE "/users/ben/app-passwords/$(member id <<< "$created")"
  same "a revoked app password" 49 "$(status ldapwhoami -x -ZZ -H "${ldap[1]}" -D "uid=ben,$people" -w "$own")"
  say "ldap-utils: searches, pages, binds and app passwords work; changes are rejected"
}

# The killed node comes back with a port for ldaps://.
part_failover() {
  local killed secure=127.0.0.1:$((port + 2003))
  killed=$(leader)
  kill -9 "$(pid_of "$killed")"
  found() { [ "$(ldapsearch -x -LLL -H "$1" -D "$reader" -w "$secret" -b "$base" uid=ann | names)" = ann ]; }
  until_ok 15 found "${ldap[killed - 1]} ${ldap[killed % 3]}" || die "the other nodes do not take over"
  CONCLAVE_LDAPS_LISTEN=$secure restart "$killed"
  until_ok 30 found "ldaps://$secure" || die "the restarted node does not serve ldaps://"
  say "ldap-utils: the next URL takes over from a killed leader; ldaps:// works"
}

source "$here/tests/suites/ldap/reference.sh"
source "$here/tests/suites/ldap/dovecot.sh"
source "$here/tests/suites/ldap/sssd.sh"
source "$here/tests/suites/ldap/ssh.sh"
source "$here/tests/suites/ldap/radius.sh"

start_cluster
for part in "${parts[@]}"; do "part_$part"; done
