# shellcheck shell=bash disable=SC2154
# SSSD resolves users and groups, and signs users in, with the configuration of docs/connect/ldap.md. Sourced by run.sh.

# start_sssd DIRECTORY BASE SECRET IGNORE_GROUP_MEMBERS: in a mount namespace of its own, in which `inside` runs a command.
start_sssd() {
  local folder=$1 modules=$here/target/ldap/sss pam
  # Installing these two would change how this machine resolves and signs in its users.
  if [ ! -d "$modules" ]; then
    mkdir -p "$folder/debs" "${modules%/*}"
    (cd "$folder/debs" && apt-get download -qq libnss-sss libpam-sss 2> /dev/null) || die "apt-get does not download libnss-sss"
    for deb in "$folder"/debs/*.deb; do dpkg -x "$deb" "$modules"; done
  fi
  nss_libraries=$(dirname "$(find "$modules" -name libnss_sss.so.2)")
  pam=$(find "$modules" -name pam_sss.so)

  mkdir -p "$folder"/{etc,pam,log,run/sshd,state/{db,mc,pipes/private,pubconf}}
  printf '%s required %s\n' auth "$pam" account "$pam" session pam_permit.so | tee "$folder/pam/login" > "$folder/pam/sshd"
  printf '%s: files sss\n' passwd group > "$folder/nsswitch.conf"
  (umask 077 && cat > "$folder/etc/sssd.conf") << END
[sssd]
services = nss, pam, ssh
domains = conclave

[domain/conclave]
id_provider = ldap
ldap_uri = ${ldap[0]}, ${ldap[1]}, ${ldap[2]}
ldap_id_use_start_tls = true
ldap_tls_cacert = $work/ldap.pem
ldap_search_base = $2
ldap_default_bind_dn = cn=reader,$2
ldap_default_authtok = $3
ldap_schema = rfc2307bis
auto_private_groups = hybrid
ignore_group_members = $4
case_sensitive = false
entry_cache_timeout = 1

[nss]
memcache_timeout = 0
END
  # shellcheck disable=SC2016
  unshare --mount sh -ec 'for pair in etc:/etc/sssd pam:/etc/pam.d log:/var/log/sssd state:/var/lib/sss run:/run \
    nsswitch.conf:/etc/nsswitch.conf; do
    mount --bind "$0/${pair%:*}" "${pair#*:}"; done; exec /usr/sbin/sssd --interactive' "$folder" > "$folder/out" 2>&1 &
  sssd_pid=$!
  daemons+=("$sssd_pid")
  until_ok 30 inside getent -s sss passwd ann || die "SSSD does not find ann: $(cat "$folder/out" "$folder"/log/*)"
}

inside() { LD_LIBRARY_PATH=$nss_libraries nsenter --mount --target "$sssd_pid" "$@"; }

part_sssd() {
  local number
  start_sssd "$work/sssd" "$base" "$secret" false
  sign_in() { inside pamtester login "$1" authenticate <<< "$2"; }
  members_of() { inside getent -s sss group "$1" | cut -d : -f 4 | tr , '\n' | sort | paste -sd ' '; }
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
