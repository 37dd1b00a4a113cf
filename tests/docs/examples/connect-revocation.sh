# shellcheck shell=bash

prepare() { sign_in_cli; }

a_machine_gets_a_token() {
  local secret
  api POST clients '{"name": "Orders API", "resources": ["https://api.example.com"]}'
  api POST service-accounts '{"name": "reports"}'
  secret=$(api POST clients '{"id": "reports", "name": "Reports", "service_account": "reports"}' | jq -er .client_secret)
  ACCESS_TOKEN=$(curl -sS "$URL/oidc/$ACCOUNT/token" -u "reports:$secret" -d grant_type=client_credentials \
    -d resource=https://api.example.com | jq -er .access_token)
  export ACCESS_TOKEN
}
before pyjwt a_machine_gets_a_token
