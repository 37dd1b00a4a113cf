# shellcheck shell=bash disable=SC2154
# Loads our entries into slapd, whose schema checks them, and compares the results of searches. Sourced by run.sh.

part_reference() {
  local folder=$work/slapd url=ldap://127.0.0.1:$((port + 2010)) count=0 scope from filter
  local staff=cn=Staff,ou=groups,$base
  mkdir -p "$folder/data"
  # As in RFC 2307bis, posixGroup is auxiliary.
  sed "/NAME 'posixGroup'/,/MUST/s/STRUCTURAL/AUXILIARY/" /etc/ldap/schema/nis.schema > "$folder/nis.schema"
  cat > "$folder/slapd.conf" << END
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
include $folder/nis.schema
modulepath /usr/lib/ldap
moduleload back_mdb
moduleload memberof
database mdb
suffix "$base"
directory $folder/data
END
  search 0 > "$folder/entries.ldif"
  /usr/sbin/slapadd -f "$folder/slapd.conf" -l "$folder/entries.ldif" || die "slapd rejects our entries"
  /usr/sbin/slapd -d 0 -f "$folder/slapd.conf" -h "$url" > "$folder/log" 2>&1 &
  daemons+=($!)
  until_ok 10 ldapsearch -x -H "$url" -b "$base" || die "slapd does not start: $(cat "$folder/log")"

  # The exit status, then each line of the result after its DN, sorted.
  outcome() {
    status "$@" -s "$scope" -b "$from" "$filter" '*' memberOf
    awk '/^dn:/ { dn = $0 } /^[a-zA-Z]+:/ && dn { print dn, $0 }' "$work/output" | LC_ALL=C sort
  }
  while read -r filter; do
    for from in "$base" "OU=People, $base" "uid=ANN,$people" "cn=R\\+D\\, Berlin,ou=groups,$base" "uid=cleo,$people"; do
      for scope in base one sub children; do
        diff <(work=$folder outcome ldapsearch -x -LLL -o ldif-wrap=no -H "$url") \
          <(outcome ldapsearch -x -LLL -o ldif-wrap=no -H "${ldap[count % 3]}" -D "$reader" -w "$secret") ||
          die "slapd (<) and we (>) differ for $filter, scope $scope, base $from"
        count=$((count + 1))
      done
    done
  done << END
(objectClass=*)
(OBJECTCLASS=InetOrgPerson)
(uid=ANN)
(mail=Ann@Example.COM)
(cn= änne   BERG )
(|(cn=*e*m)(sn=b*g)(uid=*e*))
(&(objectClass=person)(!(mail=*)))
(|(unknown=1)(uid=ben))
(!(unknown=1))
(&(uid=ann)(!(uid:1.2.3.4:=x)))
(cn>=a)
(memberOf=${staff^^})
(memberOf=cn=R\\5c2bD\\5c2c Berlin,ou=groups,$base)
(!(memberOf=cn=Team,ou=groups,$base))
(member=UID=Ben, $people)
(!(member=*ben*))
(&(objectClass=posixGroup)(memberUid=ann))
(&(uidNumber>=100000)(!(gidNumber<=99999)))
(uid:caseExactMatch:=Ann)
(ou:dn:=people)
(description=*)
(&)
(|)
END
  say "slapd: accepts our entries, and gives the same results for $count searches"
}
