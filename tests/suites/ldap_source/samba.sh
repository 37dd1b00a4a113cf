# shellcheck shell=bash disable=SC2154
# The checks against Samba as Active Directory. Sourced by run.sh, whose variables they use.

start_samba() {
  ip link set lo up
  certificates "$work"
  local options=("tls cafile=$work/ca.pem" "tls certfile=$work/server.pem" "tls keyfile=$work/server.key" 'interfaces=lo'
    'bind interfaces only=yes' 'server services=ldap' "pid directory=$work" "log file=$work/samba.log" "ncalrpc dir=$work/rpc"
    'old password allowed period=60' "xattr_tdb:file=$work/xattr.tdb" 'vfs objects=dfs_samba4 acl_xattr xattr_tdb')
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

move_in_samba() { tool user move staff3 CN=Computers; }

check_old_password() {
  change_provider '{"migrate_passwords": true}'
  tool user setpassword staff2 --newpassword='Another kettle 7'
  run_sync > /dev/null
  sign_in 200 staff2 > /dev/null
  sign_in 200 staff2 'Another kettle 7' > /dev/null
  change_provider '{"migrate_passwords": false}'
  say "Samba: the password from before a reset binds, and is not migrated"
}

check_shared_addresses() {
  tool user create ada "$password" --mail-address=ada@mail.example.com
  sign_in 200 ada > /dev/null
  tool user create ada-admin "$password" --mail-address=ada@mail.example.com
  run_sync | holds '.counts.users_created == 1 and (.skipped[0].dn | startswith("CN=ada-admin"))'
  sign_in 200 ada-admin > /dev/null
  tool user disable ada
  me 200 "$(sign_in 200 ada@mail.example.com | member access_token)" | holds '.name == "ada-admin"'
  say "Samba: two entries with one email address"
}

check_other_attributes() {
  local settings
  settings=$(api 200 GET /identity-providers/corp | jq -c --arg password "$password" '
    {id, kind, name, preset, create, urls, ca_certificates, bind_dn, users_base, bind_password: $password,
     users_filter: "(cn=zoe)", attributes: {id: "objectSid", login: "userPrincipalName"}}')
  api 204 DELETE /identity-providers/corp > /dev/null
  api 201 POST /identity-providers "$settings" > /dev/null
  tool user create zoe "$password"
  run_sync | holds '.counts.users_created == 1'
  sign_in 200 'EXAMPLE\zoe' > /dev/null
  say "Samba: objectSid as the ID, and userPrincipalName as the login"
}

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
  run_sync | holds '.state == "done" and .counts.users == 1619 and .counts.members_removed == 0 and .skipped == []'
  is_in ann '["Domain Users", "Users", "all", "team"]'
  is_in user1600 '["Domain Users", "Users", "large"]'
  say "Samba: every form of login, nested and primary groups, 1,600 members, a password that must be changed"

  tool user setexpiry leaver --days=0
  run_sync | holds '.counts.users_disabled == 1'
  check_hidden_attributes blind@example.com dan@example.com accountExpires pwdLastSet
  check_move 636 "$password" move_in_samba
  tool group removemembers desk4 staff4
  sign_in 200 staff4 > /dev/null
  is_in staff4 '["Domain Users", "Users"]'
  check_old_password
  check_shared_addresses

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
  has_status "$old" disabled
  # The entry is found by its GUID under its new name, so its user is renamed and not disabled.
  old=$(api 200 GET /users/ann | jq -r .id)
  tool user rename ann --samaccountname=anna --upn=anna@example.com --force-new-cn=anna
  tool user create ann "$password"
  sign_in 200 ann > /dev/null
  api 200 GET "/users/$old" | holds '.status == "active" and .name == "anna"'
  say "Samba: a new password, a reset, disabled and expired users, and successors"

  check_passwords
  check_other_attributes
}
