# shellcheck shell=bash
runs_on_sample

prepare() {
  sign_in_cli
  conclave app create ledger --name Ledger --redirect-uri https://ledger.example.com/callback
}

accept_invitation() {
  local secret
  secret=$(email_to tove.ek@example.com | sed -n 's/.*[?&]t=\([^& ]*\).*/\1/p' | tr -d '\r' | sed -n 1p)
  curl -sS --fail-with-body "$URL/v1/accounts/$ACCOUNT/invitations/accept" --json "{\"token\": \"$secret\", \"password\": \"$PASSWORD\"}"
  sign_in tove.ek
}
after 'user invite' accept_invitation
