# shellcheck shell=bash
# An OpenLDAP server for dc=example,dc=com, with ppolicy. Sourced, not run.

# certificates DIRECTORY [NAMES]: writes ca.pem, and server.pem and server.key for these alternative names, or for 127.0.0.1.
certificates() {
  local key=(-newkey rsa:2048 -nodes -days 2)
  openssl req -x509 "${key[@]}" -subj '/CN=Example CA' -addext keyUsage=critical,keyCertSign -keyout "$1/ca.key" -out "$1/ca.pem" 2> /dev/null
  openssl req -x509 "${key[@]}" -subj /CN=directory -CA "$1/ca.pem" -CAkey "$1/ca.key" -addext "subjectAltName=${2:-IP:127.0.0.1}" \
    -addext basicConstraints=CA:FALSE -keyout "$1/server.key" -out "$1/server.pem" 2> /dev/null
}

# person UID PASSWORD: prints an entry.
person() {
  printf '%s\n' "dn: uid=$1,ou=people,dc=example,dc=com" 'objectClass: inetOrgPerson' "cn: $1" 'sn: Example' \
    "mail: $1@example.com" "userPassword: $2" ''
}

# load_slapd DIRECTORY [LINE...]: creates the database with the entries on standard input, and with these lines of configuration
# before its own ACLs. The reader has the password `change-me`.
load_slapd() {
  mkdir "$1/data"
  certificates "$1"
  {
    printf 'include /etc/ldap/schema/%s.schema\n' core cosine inetorgperson nis
    printf '%s\n' 'modulepath /usr/lib/ldap' 'moduleload back_mdb' 'moduleload ppolicy' \
      "TLSCertificateFile $1/server.pem" "TLSCertificateKeyFile $1/server.key" \
      'database mdb' 'suffix dc=example,dc=com' "directory $1/data" 'maxsize 1000000000' 'dbnosync' \
      'rootdn cn=admin,dc=example,dc=com' 'rootpw admin' 'index objectClass,uid,mail,member,uniqueMember,memberUid,entryUUID eq' \
      'limits dn.exact=cn=conclave,dc=example,dc=com size.prtotal=unlimited' "${@:2}" \
      'access to attrs=userPassword by anonymous auth' 'access to * by users read' \
      'overlay ppolicy' 'ppolicy_default cn=policy,dc=example,dc=com'
  } > "$1/slapd.conf"
  {
    printf '%s\n' 'dn: dc=example,dc=com' 'objectClass: dcObject' 'objectClass: organization' 'o: Example' '' \
      'dn: cn=policy,dc=example,dc=com' 'objectClass: device' 'objectClass: pwdPolicy' 'pwdAttribute: userPassword' 'pwdLockout: TRUE' ''
    printf 'dn: ou=%s,dc=example,dc=com\nobjectClass: organizationalUnit\n\n' people groups
    printf 'dn: cn=%s,dc=example,dc=com\nobjectClass: person\nsn: Service\nuserPassword: change-me\n\n' conclave limited
    cat
  } | /usr/sbin/slapadd -q -f "$1/slapd.conf"
}

# start_slapd DIRECTORY URL...: starts it in the background, with its process ID in $slapd_pid.
start_slapd() {
  /usr/sbin/slapd -d 0 -f "$1/slapd.conf" -h "${*:2}" &
  slapd_pid=$!
  for _ in {1..200}; do
    ldapwhoami -x -H "$2" > /dev/null 2>&1 && return
    kill -0 "$slapd_pid" || break
    sleep 0.05
  done
  return 1
}
