# shellcheck shell=bash disable=SC2154
# The checks against OpenLDAP. Sourced by run.sh, whose variables they use.

people=ou=people,dc=example,dc=com
groups=ou=groups,dc=example,dc=com
# `blind` may read little but logins. `partial` may not read the members of one group.
acls=(
  'limits dn.regex="^cn=(blind|partial)," size.prtotal=unlimited'
  'access to attrs=member,uniqueMember,memberUid,mail,pwdAccountLockedTime,pwdEndTime,pwdChangedTime
    by dn.exact=cn=blind,dc=example,dc=com none by * break'
  "access to dn.exact=cn=desk1,$groups attrs=member by dn.exact=cn=partial,dc=example,dc=com none by * break"
)

# modify DN ATTRIBUTE [VALUE]: replaces or deletes an attribute.
modify() {
  printf '%s\n' "dn: $1" 'changetype: modify' "replace: $2" ${3:+"$2: $3"} | ldapmodify "${admin[@]}" > /dev/null
}

move_in_openldap() {
  ldapmodrdn "${admin[@]}" -s "ou=moved,$people" "uid=staff3,$people" uid=staff3
  modify "cn=desk3,$groups" member "uid=staff3,ou=moved,$people"
}

check_ppolicy() {
  local lock session
  for lock in pwdEndTime=20200101000000Z pwdStartTime=2999010100+01 pwdAccountLockedTime=00000101000000Z; do
    session=$(sign_in 200 user1 | member access_token)
    modify "uid=user1,$people" "${lock%=*}" "${lock#*=}"
    ! ldapwhoami -x -H "$plain" -D "uid=user1,$people" -w "$password" 2> /dev/null || die "slapd accepts $lock"
    run_sync | holds '.counts.users_disabled == 1'
    me 401 "$session" > /dev/null
    modify "uid=user1,$people" "${lock%=*}"
  done
  modify "uid=leaver,$people" pwdEndTime 20200101000000Z
  run_sync | holds '.counts | .users_updated == 1 and .users_disabled == 1'
  say "OpenLDAP: each way in which ppolicy closes an account"
}

check_poll() {
  change_provider '{"poll_seconds": 1}'
  modify "uid=user3,$people" pwdAccountLockedTime 000001010000Z
  until_ok 30 await has_status user3 disabled || die "no poll has disabled user3"
  change_provider '{"poll_seconds": 0}'
  say "OpenLDAP: a poll finds a leaver"
}

check_one_hidden_group() {
  change_provider '{"bind_dn": "cn=partial,dc=example,dc=com"}'
  sign_in 200 staff1 > /dev/null
  run_sync | holds '.state == "held" and (.warning | test("cn=desk1")) and .counts.members_removed == 0'
  is_in staff1 '["desk1"]'
  change_provider '{"bind_dn": "cn=conclave,dc=example,dc=com"}'
  run_sync | holds '.state == "done"'

  # What is really deleted goes, at a sign-in too.
  modify "cn=Büro,$groups" memberUid
  modify "uid=user2,$people" mail
  sign_in 200 ann > /dev/null
  is_in ann '["all", "team"]'
  run_sync | holds '.state == "done" and .counts.users_updated == 1'
  say "OpenLDAP: one hidden group is told from an empty one"
}

with_openldap() {
  local plain=ldap://127.0.0.1:$((first_port + 3)) secure=ldaps://127.0.0.1:$((first_port + 4))
  local number ann old
  local admin=(-x -H "$plain" -D 'cn=admin,dc=example,dc=com' -w admin)
  {
    for number in ann bob cat leaver staff{1..8} user{1..600}; do person "$number" "$password"; done
    for number in {1..8}; do
      printf '%s\n' "dn: cn=desk$number,$groups" 'objectClass: groupOfNames' "member: uid=staff$number,$people" ''
    done
    printf 'dn: cn=%s,dc=example,dc=com\nobjectClass: person\nsn: Service\nuserPassword: change-me\n\n' blind partial
    printf '%s\n' "dn: ou=moved,$people" 'objectClass: organizationalUnit' ''
    printf '%s\n' "dn: cn=team,$groups" 'objectClass: groupOfNames' "member: UID=Ann, $people" "member: cn=all,$groups" '' \
      "dn: cn=all,$groups" 'objectClass: groupOfUniqueNames' "uniqueMember: cn=team,$groups" "uniqueMember: uid=bob,$people" '' \
      "dn: cn=Büro,$groups" 'objectClass: posixGroup' 'gidNumber: 500' 'memberUid: ann' ''
  } | load_slapd "$work" "${acls[@]}"
  start_slapd "$work" "$plain" "$secure" || die "slapd did not start"
  printf '%s' "$slapd_pid" > "$work/pid-5"
  start_conclave <<< '{"urls": ["'$plain'", "'$secure'"], "users_base": "'$people'", "groups_base": "'$groups'",
    "bind_dn": "cn=conclave,dc=example,dc=com", "bind_password": "change-me"}'
  api 200 POST /identity-providers/corp/test | holds '.ok and (.detail | test("at least 100 users and 11 groups"))'

  ann=$(sign_in 200 ANN@example.com | member access_token)
  is_in ann '["Büro", "all", "team"]'
  sign_in 401 ann wrong > /dev/null
  sign_in 401 'a*' > /dev/null
  run_sync '{"dry_run": true}' | holds '.state == "done" and .counts.users_created == 611'
  api 404 GET /users/bob > /dev/null
  run_sync | holds '.counts | .users == 612 and .users_created == 611 and .members_added == 10 and .members_removed == 0'
  is_in bob '["all", "team"]'
  # Conclave's own LDAP server passes the password on too.
  api 201 POST /clients '{"id": "wiki", "name": "Wiki", "ldap": {}, "access": {"everyone": true}}' > /dev/null
  local bind=(ldapwhoami -x -H "ldap://127.0.0.1:$((first_port + 2001))" -D "uid=bob,ou=people,dc=wiki,dc=$account")
  "${bind[@]}" -w "$password" > /dev/null
  ! "${bind[@]}" -w wrong 2> /dev/null || die "a wrong password binds"
  say "OpenLDAP: sign-in, dry run and sync over TLS, with nested groups of three classes"

  check_ppolicy
  check_poll
  check_hidden_attributes cn=blind,dc=example,dc=com cn=conclave,dc=example,dc=com pwdEndTime pwdChangedTime
  check_one_hidden_group
  check_move "$((first_port + 4))" change-me move_in_openldap

  ldappasswd "${admin[@]}" -s 'Another kettle 7' "uid=ann,$people"
  modify "uid=bob,$people" pwdAccountLockedTime 000001010000Z
  run_sync | holds '.counts | .users_updated == 1 and .users_disabled == 1'
  me 401 "$ann" > /dev/null
  sign_in 401 bob > /dev/null
  ldapmodrdn "${admin[@]}" -r "uid=ann,$people" uid=anna
  ann=$(sign_in 200 anna 'Another kettle 7' | member access_token)
  old=$(api 200 GET /users/cat | jq -r .id)
  ldapdelete "${admin[@]}" "uid=cat,$people"
  person cat "$password" | ldapadd "${admin[@]}" > /dev/null
  me 200 "$(sign_in 200 cat | member access_token)" | holds ".id != \"$old\" and .email == \"cat@example.com\""
  has_status "$old" disabled
  person bob-admin "$password" | sed 's/^mail: .*/mail: bob@example.com/' | ldapadd "${admin[@]}" > /dev/null
  me 200 "$(sign_in 200 bob@example.com | member access_token)" | holds '.name == "bob-admin"'
  say "OpenLDAP: a new password, a lock, a rename and successors"

  change_provider '{"bind_dn": "cn=limited,dc=example,dc=com"}'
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
