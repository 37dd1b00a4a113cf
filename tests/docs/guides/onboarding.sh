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
  leaver_token=$(sign_in tove.ek)
}
after 'user invite' accept_invitation

check_leaver() {
  grep 'Treasury > Ledger' tove.ek.csv
  TOKEN=$leaver_token api GET users/me > "$SCRATCH/rejection" || true
  jq -e '.status == 401' "$SCRATCH/rejection"
}
after 'user disable' check_leaver
