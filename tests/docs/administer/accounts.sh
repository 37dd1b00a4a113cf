# shellcheck shell=bash
has_slug() { curl -fsS "$URL/v1/accounts/fernway" -H "Authorization: Bearer $TOKEN" | jq -e '.slug == "fernway"'; }
after '--slug fernway' has_slug

rejects_new_tenant() {
  curl -sS "$URL/v1/accounts" --json "{\"email\": \"eve@example.net\", \"password\": \"$PASSWORD\"}" | jq -e '.code == "switched_off"'
}
after 'sign-up close' rejects_new_tenant
