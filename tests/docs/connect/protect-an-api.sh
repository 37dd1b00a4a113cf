# shellcheck shell=bash

prepare() { sign_in_cli; }

a_machine_gets_a_token() {
  local secret
  api POST roles '{"name": "order-reader", "permissions": ["orders:read"]}'
  api POST service-accounts '{"name": "reports", "roles": ["order-reader"]}'
  secret=$(api POST clients '{"id": "reports", "name": "Reports", "service_account": "reports"}' | jq -er .client_secret)
  ACCESS_TOKEN=$(curl -sS "$ISSUER/token" -u "reports:$secret" -d grant_type=client_credentials -d 'scope=orders:read roles' \
    -d resource=https://api.example.com | jq -er .access_token)
}
before pyjwt a_machine_gets_a_token

other_tokens_are_rejected() {
  export ISSUER PYTHONPATH=packages
  if python3 validate.py "${ACCESS_TOKEN%????????}AAAAAAAA"; then return 1; fi
  curl -sS "$ISSUER/introspect" -u "orders-api:$(jq -r .client_secret orders-api.json)" -d token=other | jq -e '. == {active: false}'
}
after /introspect other_tokens_are_rejected

# The table at the end of the page.
api_tokens_validate_offline() {
  python3 - "$URL/v1/accounts/$ACCOUNT" "$TOKEN" "$(curl -sS "$URL/v1/accounts/$ACCOUNT" -H "Authorization: Bearer $TOKEN" | jq -r .issuer)" << 'EOF'
import sys
import jwt

account, token, issuer = sys.argv[1:]
key = jwt.PyJWKClient(account + "/jwks.json").get_signing_key_from_jwt(token).key
assert jwt.decode_complete(token, key, algorithms=["EdDSA"], issuer=issuer, audience="conclave")["header"]["typ"] == "at+jwt"
EOF
}
after /introspect api_tokens_validate_offline
