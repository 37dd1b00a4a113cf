# shellcheck shell=bash
# Imports and updates the sample realm, runs an application at Keycloak's paths alone, and goes back.

prepare() {
  sign_in_cli
  local samples=$PROJECT/tests/data/import
  mkdir export
  jq -s 'add | .clients[0].attributes["oauth2.device.authorization.grant.enabled"] = "true"' \
    "$samples"/keycloak-{realm,applications}.json > export/demo-realm.json
}

delete_priya_in_keycloak() {
  jq 'del(.users[] | select(.username == "priya.nair"))' export/demo-realm.json > "$SCRATCH/realm.json"
  mv "$SCRATCH/realm.json" export/demo-realm.json
}
before update.csv delete_priya_in_keycloak
after update.csv grep -E 'priya.*pruned|pruned.*priya' update.csv

REALM=https://sso.example.com/realms/demo
CALLBACK=https://shop.example.com/app/callback

# at_realm PATH CURL_ARGUMENT...: sends what a reverse proxy for the old host name would.
at_realm() { curl -sS --fail-with-body -H 'Host: sso.example.com' "$URL/realms/demo/$1" "${@:2}"; }
# call ENDPOINT CURL_ARGUMENT...
call() { at_realm "protocol/openid-connect/$1" "${@:2}"; }
as_shop() { call "$@" -u shop:Zk3vQm8rT1xWc6yBn0LpHs5dJa9uEg2f; }
is_active() { [ "$(as_shop token/introspect -d "token=$(jq -r .access_token <<< "$1")" | jq .active)" = "$2" ]; }
# redirect_of ENDPOINT CURL_ARGUMENT...
redirect_of() { call "$@" -G -o /dev/null -w '%{redirect_url}'; }

# Prints Mara's tokens. The browser stops before it would leave for the application.
sign_mara_in() {
  local page next
  rm -f "$SCRATCH/cookies"
  page=$(redirect_of auth -d client_id=shop -d response_type=code -d scope=openid -d "redirect_uri=$CALLBACK")
  next=$(hosted_sign_in "$page" mara.lindqvist KettleOnShelf9 --no-location -o /dev/null -w '%{redirect_url}')
  while [[ $next == "$URL"/* ]]; do next=$(browse "$next" --no-location -o /dev/null -w '%{redirect_url}'); done
  next=${next#*[?&]code=}
  as_shop token -d grant_type=authorization_code -d "redirect_uri=$CALLBACK" -d "code=${next%%&*}"
}

run_application() {
  local tokens page
  call certs | jq -e '.keys[0].kid'
  at_realm .well-known/openid-configuration | jq -e --arg issuer "$REALM" '.issuer == $issuer'
  as_shop auth/device -d scope=openid | jq -e .user_code
  call token -u billing:billing-2019 -d grant_type=client_credentials | jq -e .access_token

  tokens=$(sign_mara_in)
  call userinfo -H "Authorization: Bearer $(jq -r .access_token <<< "$tokens")" | jq -e '.realm_access.roles == ["Release Manager"]'
  as_shop token -d grant_type=refresh_token -d "refresh_token=$(jq -r .refresh_token <<< "$tokens")" | jq -e .access_token
  is_active "$tokens" true
  as_shop revoke -d "token=$(jq -r .refresh_token <<< "$tokens")"
  is_active "$tokens" false

  tokens=$(sign_mara_in)
  as_shop logout -d "refresh_token=$(jq -r .refresh_token <<< "$tokens")"
  is_active "$tokens" false

  tokens=$(sign_mara_in)
  page=$(redirect_of logout -d "id_token_hint=$(jq -r .id_token <<< "$tokens")" -d "post_logout_redirect_uri=$CALLBACK")
  [[ $(browse "$page" --no-location -o /dev/null -w '%{redirect_url}') == "$CALLBACK"* ]]
  is_active "$tokens" false
}
after 'realm add' run_application

before --changes-since-import conclave user disable tomas.ferreira
after --changes-since-import jq -e 'any(.change == "user_disabled" and .source_id == "5d0c1f2e-6a1b-4c3d-8e4f-0123456789a2")' changes.json

has_no_realm() { [ "$(call certs -o /dev/null -w '%{http_code}')" = 404 ]; }
after 'realm remove' has_no_realm

# The export has Mara with her ID and the hash of her sign-in, and the old names of her roles.
has_mara() {
  jq -e '.users[] | select(.id == "5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1") |
    (.credentials[0].credentialData | fromjson).algorithm == "argon2" and any(.realmRoles[]; . == "Release Manager")' demo-realm.json
}
after 'export --realm' has_mara
