# shellcheck shell=bash disable=SC2154
# Dovecot signs users in to IMAP with the configuration of docs/connect/ldap.md. Sourced by run.sh.

part_dovecot() {
  local folder=$work/dovecot imap=$((port + 2011)) created own
  mkdir -p "$folder/home" && chown nobody "$folder/home" && chmod a+x "$work"
  cat > "$folder/ldap.conf" << END
uris = ${ldap[*]}
tls = yes
tls_ca_cert_file = $work/ldap.pem
dn = $reader
dnpass = $secret
base = $people
auth_bind = yes
pass_filter = (|(uid=%u)(mail=%u))
pass_attrs = uid=user
END
  cat > "$folder/dovecot.conf" << END
base_dir = $folder/run
state_dir = $folder/state
log_path = $folder/log
protocols = imap
listen = 127.0.0.1
ssl = no
auth_failure_delay = 0
mail_location = maildir:~/mail
service imap-login {
  inet_listener imap {
    port = $imap
  }
}
service anvil {
  unix_listener anvil-auth-penalty {
    mode = 0
  }
}
passdb {
  driver = ldap
  args = $folder/ldap.conf
}
userdb {
  driver = static
  args = uid=nobody gid=nogroup home=$folder/home/%u
}
END
  /usr/sbin/dovecot -F -c "$folder/dovecot.conf" &
  daemons+=($!)
  # curl ends with 67 if the sign-in is rejected.
  inbox() { curl -sS --max-time 20 --user "$1" "imap://127.0.0.1:$imap"; }
  until_ok 20 inbox "ann:$password" || die "Dovecot does not sign ann in: $(cat "$folder/log")"
  same "IMAP by email address" 0 "$(status inbox "Ann@example.com:$password")"
  same "IMAP with a wrong password" 67 "$(status inbox ann:wrong)"
  same "IMAP of a user who is not admitted" 67 "$(status inbox "cleo:$password")"

  created=$(app_password ben) && own=$(member password <<< "$created")
  api 200 PATCH /clients/mail '{"access":{"assurance":"aal2"}}' > /dev/null
  same "IMAP with the password where MFA is required" 67 "$(status inbox "ben:$password")"
  api 200 PATCH /clients/mail '{"access":{"assurance":"aal1"}}' > /dev/null
  same "IMAP with an app password" 0 "$(status inbox "ben:$own")"
  api 204 DELETE "/users/ben/app-passwords/$(member id <<< "$created")"
  same "IMAP with a revoked app password" 67 "$(status inbox "ben:$own")"
  same "IMAP of the next user" 0 "$(status inbox "ann:$password")"
  say "Dovecot: signs users in by name, email address and app password, and rejects the others"
}
