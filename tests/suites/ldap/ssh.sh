# shellcheck shell=bash disable=SC2154
# sshd signs users in through SSSD, with the keys and numbers in their attributes, as in docs/connect/ldap.md. Sourced by run.sh.

# start_sshd DIRECTORY PORT: beside SSSD, in its mount namespace.
start_sshd() {
  ssh-keygen -q -t ed25519 -N '' -f "$1/host"
  echo "[127.0.0.1]:$2 $(cat "$1/host.pub")" > "$1/known_hosts"
  cat > "$1/sshd_config" << END
ListenAddress 127.0.0.1:$2
HostKey $1/host
PidFile none
UsePAM yes
AuthenticationMethods publickey
AuthorizedKeysFile none
AuthorizedKeysCommand /usr/bin/sss_ssh_authorizedkeys
AuthorizedKeysCommandUser nobody
END
  LD_LIBRARY_PATH=$nss_libraries nsenter --mount --target "$sssd_pid" /usr/sbin/sshd -D -f "$1/sshd_config" -E "$1/sshd.log" &
  daemons+=($!)
}

part_ssh() {
  local folder=$work/ssh ssh_port=$((port + 2012)) created name
  mkdir -p "$folder/home" && chmod a+x "$work"
  for name in laptop desktop; do ssh-keygen -q -t ed25519 -N '' -C "$name" -f "$folder/$name"; done

  # set_keys USER KEY...: both users get the same UID.
  set_keys() {
    local keys
    keys=$(for name in "${@:2}"; do cat "$folder/$name.pub"; done | jq -Rn '[inputs]')
    api 200 PUT "/users/$1/attributes" \
      "{\"uidNumber\":20001,\"homeDirectory\":\"$folder/home\",\"loginShell\":\"/bin/sh\",\"sshPublicKey\":$keys}" > /dev/null
  }
  # log_in USER KEY: prints the UID, GID, home directory and shell. ssh ends with 255 if the sign-in is rejected.
  log_in() {
    # shellcheck disable=SC2016
    ssh -n -F /dev/null -p "$ssh_port" -i "$folder/$2" -o BatchMode=yes -o IdentitiesOnly=yes -o IdentityAgent=none \
      -o "UserKnownHostsFile=$folder/known_hosts" "$1@127.0.0.1" 'echo "$(id -u):$(id -g):$HOME:$SHELL"'
  }
  is_denied() { [ "$(status log_in "$@")" = 255 ] && grep -q 'Permission denied' "$work/output"; }

  set_keys ann laptop desktop
  set_keys ben desktop
  set_keys cleo desktop
  created=$(api 201 POST /clients '{"id":"hosts","name":"Hosts","access":{"groups":["Staff"]},
    "ldap":{"posix":true,"user_attributes":{"min_uid":10000,"max_uid":59999,"min_gid":10000,"max_gid":59999}}}')
  start_sssd "$folder/sssd" "$(member base_dn <<< "$created")" "$(member client_secret <<< "$created")" true
  start_sshd "$folder" "$ssh_port"

  until_ok 20 log_in ann laptop || die "sshd does not sign ann in: $(cat "$folder/sshd.log")"
  same "the values of the attributes" "20001:20001:$folder/home:/bin/sh" "$(log_in ann laptop)"
  same "the groups of a user" staff "$(inside id -Gn ann | grep -ow staff)"
  same "the second holder of a UID" "$(search 0 uid=ben uidNumber | sed -n 's/^uidNumber: //p')" "$(log_in ben desktop | cut -d : -f 1)"
  is_denied ben laptop || die "sshd accepts the key of another user"
  is_denied cleo desktop || die "sshd accepts a user who is not admitted"

  set_keys ann desktop
  until_ok 20 is_denied ann laptop || die "sshd accepts a removed key"
  same "the remaining key" 0 "$(status log_in ann desktop)"

  api 200 DELETE "/groups/${groups[Team]}/members/users/ben" > /dev/null
  until_ok 20 is_denied ben desktop || die "sshd accepts a user who has lost access"
  api 200 PUT "/groups/${groups[Team]}/members/users/ben" > /dev/null
  say "sshd: signs users in with their keys and UIDs through SSSD, and rejects a removed key"
}
