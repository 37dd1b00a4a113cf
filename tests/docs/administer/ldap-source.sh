# shellcheck shell=bash
needs slapd ldapwhoami openssl

prepare() {
  sign_in_cli
  # shellcheck source=tests/suites/ldap_source/slapd.sh
  source "$PROJECT/tests/suites/ldap_source/slapd.sh"
  mkdir directory
  {
    person amara KettleOnShelf9
    person ben KettleOnShelf9
    printf '%s\n' 'dn: cn=team,ou=groups,dc=example,dc=com' 'objectClass: groupOfNames' \
      'member: uid=amara,ou=people,dc=example,dc=com' 'member: uid=ben,ou=people,dc=example,dc=com'
  } | load_slapd "$PWD/directory"
  start_slapd "$PWD/directory" ldap://127.0.0.1:8088
}

users_sign_in() {
  api GET identity-providers/corp | jq -e '.user_attributes.phones == "telephoneNumber[]"'
  conclave provider test corp
  api GET users/ben
  sign_in amara KettleOnShelf9
}
after user_attributes users_sign_in
