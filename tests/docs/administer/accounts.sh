# shellcheck shell=bash
has_slug() { curl -fsS "$URL/v1/accounts/fernway" -H "Authorization: Bearer $TOKEN" | jq -e '.slug == "fernway"'; }
after '--slug fernway' has_slug

rejects_new_tenant() {
  curl -sS "$URL/v1/accounts" --json "{\"email\": \"eve@example.net\", \"password\": \"$PASSWORD\"}" | jq -e '.code == "switched_off"'
}
after 'sign-up close' rejects_new_tenant

revokes_token() {
  conclave account token revoke "$(conclave account token list | awk '/signup-service/ { print $1 }')"
  curl -sS "$URL/v1/cluster/accounts" -H "Authorization: Bearer $TENANT_TOKEN" --json '{}' | jq -e '.code == "not_operator"'
}
after 'acme/groups' revokes_token
