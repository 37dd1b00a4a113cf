# shellcheck shell=bash
setting 'trusted_proxies = ["127.0.0.1"]'
varying_fields id

prepare() { sign_in_cli; }

spray() {
  local number
  for number in {0..29}; do
    curl -sS "$URL/v1/accounts/$ACCOUNT/sign-in" -H 'X-Forwarded-For: 203.0.113.7' \
      --json "{\"login\": \"nobody-$number\", \"password\": \"a guess\"}"
  done
  email_to "$ADMIN" 'last attempt: 203.0.113.7'
  conclave alert list | grep 203.0.113.7
  curl -fsS "$URL/metrics" | grep -F 'conclave_alerts_total{kind="password_spraying"} 1'
}
before 'tee alerts.json' spray

has_no_alerts() { api GET alerts | jq -e '.items == []'; }
after 'alert dismiss' has_no_alerts
