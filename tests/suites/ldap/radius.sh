# shellcheck shell=bash disable=SC2154
# FreeRADIUS checks passwords and groups with the configuration of docs/connect/ldap.md. Sourced by run.sh.

# configure_radius DIRECTORY PORT: Debian's configuration, with one site on loopback in place of its own.
configure_radius() {
  local folder=$1
  cp -a /etc/freeradius/3.0 "$folder"
  rm -f "$folder"/sites-enabled/* "$folder"/mods-enabled/{eap,ldap}
  sed -i -E 's/^(\s*(user|group) = freerad)/#\1/; s/^proxy_requests .*/proxy_requests = no/; s/reject_delay = 1/reject_delay = 0/' \
    "$folder/radiusd.conf"
  printf 'client suite {\n ipaddr = 127.0.0.1\n secret = shared\n}\n' > "$folder/clients.conf"

  cat > "$folder/mods-enabled/ldap" << END
ldap {
  server = "${ldap[0]}"
  server = "${ldap[1]}"
  identity = "$reader"
  password = "$secret"
  base_dn = "$base"
  user {
    base_dn = "ou=people,\${..base_dn}"
    filter = "(uid=%{User-Name})"
  }
  group {
    base_dn = "ou=groups,\${..base_dn}"
    filter = "(objectClass=groupOfNames)"
    membership_filter = "(member=%{control:LDAP-UserDn})"
  }
  tls {
    start_tls = yes
    ca_file = $work/ldap.pem
    require_cert = "demand"
  }
}
END
  # PEAP is there only to show that it fails.
  cat > "$folder/mods-enabled/eap" << END
eap {
  default_eap_type = ttls
  tls-config server {
    private_key_file = $work/ldap.key
    certificate_file = $work/ldap.pem
  }
  ttls {
    tls = server
    virtual_server = conclave
  }
  peap {
    tls = server
    virtual_server = conclave
  }
  mschapv2 {
  }
}
END
  cat > "$folder/sites-enabled/conclave" << END
server conclave {
  listen {
    type = auth
    ipaddr = 127.0.0.1
    port = $2
  }
  authorize {
    eap {
      ok = return
      updated = return
    }
    ldap
    if (!(LDAP-Group == "Team")) {
      reject
    }
    update control {
      &Auth-Type := ldap
    }
  }
  authenticate {
    eap
    ldap
    mschap
  }
}
END
}

part_radius() {
  local folder=$work/radius radius_port=$((port + 2013))
  mkdir -p "$folder"/{log,run}
  configure_radius "$folder/etc" "$radius_port"
  # shellcheck disable=SC2016
  unshare --mount sh -ec 'for pair in etc:/etc/freeradius/3.0 log:/var/log/freeradius run:/run; do
    mount --bind "$0/${pair%:*}" "${pair#*:}"; done; exec /usr/sbin/freeradius -f -l stdout' "$folder" > "$folder/out" 2>&1 &
  daemons+=($!)

  # pap USER PASSWORD: prints the type of the response.
  pap() {
    printf 'User-Name = "%s"\nUser-Password = "%s"\nMessage-Authenticator = 0x00\n' "$1" "$2" |
      radclient -r 1 -t 10 "127.0.0.1:$radius_port" auth shared 2>&1 | sed -n 's/^Received \(Access-[A-Za-z]*\).*/\1/p' || true
  }
  # eap METHOD INNER_METHOD USER PASSWORD: prints SUCCESS or FAILURE.
  eap() {
    printf 'network={\nkey_mgmt=WPA-EAP\neap=%s\nphase2="auth=%s"\nidentity="%s"\npassword="%s"\n' "$@" > "$folder/supplicant.conf"
    printf 'anonymous_identity="anonymous"\nca_cert="%s"\n}\n' "$work/ldap.pem" >> "$folder/supplicant.conf"
    eapol_test -c "$folder/supplicant.conf" -a 127.0.0.1 -p "$radius_port" -s shared -t 20 2>&1 | tail -n 1 || true
  }

  until_ok 30 grep -q 'Ready to process requests' "$folder/out" || die "FreeRADIUS does not start: $(cat "$folder/out")"
  same "PAP" Access-Accept "$(pap ben "$password")"
  same "PAP with an app password" Access-Accept "$(pap ben "$(app_password ben | member password)")"
  same "PAP with a wrong password" Access-Reject "$(pap ben wrong)"
  same "PAP outside the group" Access-Reject "$(pap ann "$password")"
  same "PAP of a user who is not admitted" Access-Reject "$(pap cleo "$password")"
  same "EAP-TTLS/PAP" SUCCESS "$(eap TTLS PAP ben "$password")"
  same "EAP-TTLS/PAP with a wrong password" FAILURE "$(eap TTLS PAP ben wrong)"
  same "EAP-TTLS/PAP outside the group" FAILURE "$(eap TTLS PAP ann "$password")"
  same "PEAP-MSCHAPv2" FAILURE "$(eap PEAP MSCHAPV2 ben "$password")"

  api 200 PUT "/groups/${groups[Team]}/members/users/ann" > /dev/null
  same "PAP of a new member" Access-Accept "$(pap ann "$password")"
  api 200 DELETE "/groups/${groups[Team]}/members/users/ann" > /dev/null
  say "FreeRADIUS: PAP and EAP-TTLS/PAP check passwords and LDAP-Group; PEAP-MSCHAPv2 fails"
}
