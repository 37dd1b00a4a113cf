# shellcheck shell=bash
changes_slug() {
  conclave account set "$ACCOUNT" --slug fernway
  curl -fsS "$URL/v1/accounts/fernway" -H "Authorization: Bearer $TOKEN" | jq -e '.slug == "fernway"'
}
after '--slug logistics' changes_slug

has_safe_defaults() {
  local ACCOUNT=acme TOKEN
  TOKEN=$(sign_in it@acme.example "$ROOT_PASSWORD")
  api GET settings | jq -e .strict_delegation
}
after create-acme has_safe_defaults

rejects_new_tenant() {
  curl -sS "$URL/v1/accounts" --json "{\"email\": \"eve@example.net\", \"password\": \"$PASSWORD\"}" | jq -e '.code == "switched_off"'
}
after 'sign-up close' rejects_new_tenant

revokes_token() {
  conclave account token revoke "$(conclave account token list | awk '/signup-service/ { print $1 }')"
  curl -sS "$URL/v1/cluster/accounts" -H "Authorization: Bearer $TENANT_TOKEN" --json '{}' | jq -e '.code == "not_operator"'
}
after create-acme revokes_token
