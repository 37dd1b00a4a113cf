#!/usr/bin/env bash
# Imports files that htpasswd, mkpasswd, slapcat and Django write here, and signs each of their users in: with a wrong password,
# with the imported hash, and with the hash that has replaced it.
#
#   tests/run import -- [htpasswd|shadow|ldif|django ...]    all by default
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
PATH=$PATH:/usr/sbin
export LC_ALL=C.UTF-8

password='Grüße-aus-Köln-7'
# The users of the current source who must be able to sign in.
logins=()

need() { command -v "$1" > /dev/null || die "this needs $1, from the package $2"; }
equal() { [ "$2" = "$3" ] || die "$1: expected $2, got $3"; }
credentials() { jq -cn --arg login "$1" --arg password "$2" '{$login, $password}'; }
sign_in() { expect "$1" POST "$base/sign-in" '' "$(credentials "$2" "$3")"; }

has_ended() { ask GET "$base/imports/$1" "$token" | jq -e '.state != "running"'; }

# import FILE...: prints the finished import.
import() {
  local file parts=() started id
  for file in "$@"; do parts+=(-F "file=@$file"); done
  started=$(curl -sS --fail-with-body -H "authorization: Bearer $token" "${parts[@]}" "$base/imports") || die "$*: $started"
  id=$(jq -r .id <<< "$started")
  until_ok 120 has_ended "$id" || die "the import of $* does not end"
  expect 200 GET "$base/imports/$id" "$token"
}

# check FORMAT USERS CODES FILE...: USERS are created, and the report has only these CODES, given as JSON.
check() {
  local format=$1 users=$2 codes=$3 login
  shift 3
  equal "$format" "finished $format $users $codes" "$(import "$@" | jq -r '"\(.state) \(.format) \(.created) \(.codes)"')"
  for login in "${logins[@]}"; do
    sign_in 401 "$login" "${password}x" > /dev/null
    sign_in 200 "$login" "$password" > /dev/null
    sign_in 200 "$login" "$password" > /dev/null
  done
  equal "$format again" "0 $users" "$(import "$@" | jq -r '"\(.created) \(.unchanged)"')"
  say "$format: $users users imported, ${#logins[@]} signed in: ${logins[*]}"
}

is_locked_out() {
  ask POST "$base/sign-in" '' "$(credentials "$1" "$password")" > /dev/null
  [[ $(cat "$status_file") = 40[13] ]] || die "the sign-in of $1 answered $(cat "$status_file")"
}

is_in_group() {
  expect 200 GET "$base/users/$1/groups" "$token" | jq -e --arg name "$2" 'any(.items[]; .name == $name)' > /dev/null ||
    die "$1 is not in the group $2"
}

from_htpasswd() {
  need htpasswd apache2-utils
  local entry
  : > htpasswd
  for entry in bcrypt:B md5:m sha1:s sha256:2 sha512:5; do
    htpasswd -b "-${entry#*:}" htpasswd "web-${entry%:*}" "$password" 2> /dev/null
    logins+=("web-${entry%:*}")
  done
  htpasswd -b -d htpasswd web-des "$password" 2> /dev/null
  check htpasswd 6 '{"hash_not_supported":1}' htpasswd
  is_locked_out web-des
}

from_shadow() {
  need mkpasswd whois
  local method uid=1000
  account() {
    printf '%s:x:%s:100:Tomás Ferreira,,,:/home/%s:/bin/sh\n' "$1" "$2" "$1" >> passwd
    printf '%s:%s:20000:0:99999:7:::\n' "$1" "$3" >> shadow
  }
  account daemon 1 '*'
  for method in yescrypt bcrypt bcrypt-a sha512crypt sha256crypt md5crypt; do
    account "unix-$method" $((uid++)) "$(mkpasswd -m "$method" "$password")"
    logins+=("unix-$method")
  done
  account unix-rounds $((uid++)) "$(mkpasswd -m sha512crypt -R 12345 "$password")"
  logins+=(unix-rounds)
  account unix-locked $((uid++)) "!$(mkpasswd -m yescrypt "$password")"
  for method in scrypt gost-yescrypt descrypt nt; do
    account "unix-$method" $((uid++)) "$(mkpasswd -m "$method" "$password")"
  done
  printf 'daemon:x:1:\ndevelopers:x:200:unix-bcrypt,unix-yescrypt\n' > group
  check shadow 12 '{"hash_not_supported":4,"system_account":1}' passwd shadow group
  is_locked_out unix-locked
  is_in_group unix-yescrypt developers
}

from_ldif() {
  need slapcat slapd
  local entry scheme how hash
  mkdir directory
  printf 'include /etc/ldap/schema/%s.schema\n' core cosine inetorgperson > slapd.conf
  printf '%s\n' 'modulepath /usr/lib/ldap' 'moduleload back_mdb' 'database mdb' 'suffix dc=example' "directory $PWD/directory" >> slapd.conf
  {
    printf '%s\n' 'dn: dc=example' 'objectClass: dcObject' 'objectClass: organization' 'o: Example' ''
    for scheme in SSHA SHA SMD5 MD5 CRYPT SSHA256 SSHA512 ARGON2; do
      entry=ldap-${scheme,,}
      logins+=("$entry")
      case $scheme in
        CRYPT) how=(-c "\$6\$%.16s") ;;
        ARGON2) how=(-o module-load=argon2 -h '{ARGON2}') ;;
        *) how=(-o module-load=pw-sha2 -h "{$scheme}") ;;
      esac
      hash=$(slappasswd -o module-path=/usr/lib/ldap "${how[@]}" -s "$password")
      printf '%s\n' "dn: uid=$entry,dc=example" 'objectClass: inetOrgPerson' "cn: Zoë Müller" 'sn: Müller' "mail: $entry@example.com" \
        "userPassword: $hash" ''
    done
    printf '%s\n' 'dn: cn=Büro,dc=example' 'objectClass: groupOfNames' 'member: UID=ldap-ssha, DC=example' ''
  } > entries.ldif
  slapadd -f slapd.conf -l entries.ldif
  slapcat -f slapd.conf > slapcat.ldif
  check ldif 8 '{}' slapcat.ldif
  is_in_group ldap-ssha Büro
}

from_django() {
  install_python_packages 'django==6.1.4' 'argon2-cffi==25.1.0' 'bcrypt==5.1.0'
  "$venv/bin/python3" -B "$here/tests/suites/import/django_users.py" "$password" > django.json
  logins=(django-{pbkdf2_sha256,pbkdf2_sha1,argon2,bcrypt_sha256,bcrypt,scrypt,md5})
  check django 9 '{"administrator_not_copied":1}' django.json
  is_locked_out django-inactive
  is_locked_out django-unusable
  is_in_group django-argon2 editors
}

need jq jq
export CONCLAVE_BOOTSTRAP_ADMIN_USERNAME=boss CONCLAVE_BOOTSTRAP_ADMIN_EMAIL=boss@example.com
CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD=$(od -An -N18 -tx1 /dev/urandom | tr -d ' \n')Aa!
export CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD
up "${PORT:-18430}" 1
base=${urls[0]}/v1/accounts/default
is_ready() { (sign_in 200 boss "$CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD"); }
until_ok 20 is_ready || die "the first administrator does not sign in"

cd "$work"
[ "$#" -gt 0 ] || set -- htpasswd shadow ldif django
for source in "$@"; do
  token=$(sign_in 200 boss "$CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD" | member access_token)
  logins=()
  "from_$source"
done
say "import: all passed"
