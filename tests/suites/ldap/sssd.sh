# shellcheck shell=bash disable=SC2154
# SSSD resolves users and groups, and signs users in, with the configuration of docs/connect/ldap.md. Sourced by run.sh.

part_sssd() {
  local folder=$work/sssd modules=$here/target/ldap/sss pid number
  # Installing these two would change how this machine resolves and signs in its users.
  if [ ! -d "$modules" ]; then
    mkdir -p "$folder/debs" "${modules%/*}"
    (cd "$folder/debs" && apt-get download -qq libnss-sss libpam-sss 2> /dev/null) || die "apt-get does not download libnss-sss"
    for deb in "$folder"/debs/*.deb; do dpkg -x "$deb" "$modules"; done
  fi
  mkdir -p "$folder"/{etc,pam,log,run,state/{db,mc,pipes/private,pubconf}}
  printf '%s required %s\n' auth "$(find "$modules" -name pam_sss.so)" > "$folder/pam/login"
  (umask 077 && cat > "$folder/etc/sssd.conf") << END
[sssd]
services = nss, pam
domains = conclave

[domain/conclave]
id_provider = ldap
ldap_uri = ${ldap[0]}, ${ldap[1]}, ${ldap[2]}
ldap_id_use_start_tls = true
ldap_tls_cacert = $work/ldap.pem
ldap_search_base = $base
ldap_default_bind_dn = $reader
ldap_default_authtok = $secret
ldap_schema = rfc2307bis
auto_private_groups = true
case_sensitive = false
entry_cache_timeout = 1

[nss]
memcache_timeout = 0
END
  # shellcheck disable=SC2016
  unshare --mount sh -ec 'for pair in etc:/etc/sssd pam:/etc/pam.d log:/var/log/sssd state:/var/lib/sss run:/run; do
    mount --bind "$0/${pair%:*}" "${pair#*:}"; done; exec /usr/sbin/sssd --interactive' "$folder" > "$folder/out" 2>&1 &
  pid=$!
  daemons+=("$pid")
  inside() { LD_LIBRARY_PATH=$(dirname "$(find "$modules" -name libnss_sss.so.2)") nsenter --mount --target "$pid" "$@"; }
  sign_in() { inside pamtester login "$1" authenticate <<< "$2"; }
  members_of() { inside getent -s sss group "$1" | cut -d : -f 4 | tr , '\n' | sort | paste -sd ' '; }
  until_ok 30 inside getent -s sss passwd ann || die "SSSD does not find ann: $(cat "$folder/out" "$folder"/log/*)"
  number=$(search 0 uid=ann uidNumber | sed -n 's/^uidNumber: //p')
  same "a user by number" "ann:*:$number:$number:Änne Berg:/home/ann:/bin/bash" "$(inside getent -s sss passwd "$number")"
  same "a user who is not admitted" 2 "$(status inside getent -s sss passwd cleo)"
  same "the members of a group" 'ann ben' "$(members_of staff)"
  same "PAM" 0 "$(status sign_in ben "$password")"
  same "PAM with a wrong password" 1 "$(status sign_in ben wrong)"
  same "PAM with an app password" 0 "$(status sign_in ann "$(app_password ann | member password)")"

  api 200 DELETE "/groups/${groups[Team]}/members/users/ben" > /dev/null
  same "PAM after the removal from the group" 1 "$(status sign_in ben "$password")"
  is_alone() { [ "$(members_of staff)" = ann ]; }
  until_ok 20 is_alone || die "SSSD keeps a removed member: $(members_of staff)"
  api 200 PUT "/groups/${groups[Team]}/members/users/ben" > /dev/null
  say "SSSD: resolves users and groups, signs users in by PAM, and forgets a removed member"
}
