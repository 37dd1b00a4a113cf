# shellcheck shell=bash
runs_on_sample
prepare() {
  create_user amara
  local group
  group=$(curl -sS "$URL/v1/accounts/$ACCOUNT/groups" -H "Authorization: Bearer $TOKEN" --json '{"name": "Accounting"}' | jq -r .id)
  curl -fsS -X PUT "$URL/v1/accounts/$ACCOUNT/groups/$group/members/users/amara" -H "Authorization: Bearer $TOKEN" >/dev/null
  api POST clients '{"id": "ledger", "name": "Ledger", "redirect_uris": ["https://ledger.example.com/callback"]}'
}
