# shellcheck shell=bash

prepare() { sign_in_cli; }

# The first step of machine-to-machine.md.
register_the_service() {
  conclave app create example-api --set 'resources=["https://api.example.com"]'
  conclave role create order-reader --permission orders:read
  conclave service-account create reports --role order-reader
  conclave app create reports --type machine --service-account reports --json > reports.json
}
before reports.json register_the_service

other_tokens_are_rejected() {
  export ISSUER PYTHONPATH=packages
  if python3 validate.py "${ACCESS_TOKEN%????????}AAAAAAAA"; then return 1; fi
  curl -sS "$ISSUER/introspect" -u "orders-api:$(jq -r .client_secret orders-api.json)" -d token=other | jq -e '. == {active: false}'
}
after /introspect other_tokens_are_rejected

# What docs/reference/tokens-and-claims.md says of the tokens of /v1.
api_tokens_validate_offline() {
  python3 - "$URL/v1/accounts/$ACCOUNT" "$TOKEN" "$(curl -sS "$URL/v1/accounts/$ACCOUNT" -H "Authorization: Bearer $TOKEN" | jq -r .issuer)" << 'EOF'
import sys
import jwt

account, token, issuer = sys.argv[1:]
key = jwt.PyJWKClient(account + "/jwks.json").get_signing_key_from_jwt(token)
assert jwt.decode_complete(token, key, algorithms=["EdDSA"], issuer=issuer, audience="conclave")["header"]["typ"] == "at+jwt"
EOF
}
after /introspect api_tokens_validate_offline
