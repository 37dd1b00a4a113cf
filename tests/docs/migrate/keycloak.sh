# shellcheck shell=bash
# Imports the sample realm, then runs an application through nginx with the page's rules, at Keycloak's paths alone.
needs nginx openssl
rewrite /etc/nginx/conf.d/ "$PWD/"
rewrite /etc/ssl/ "$PWD/"
rewrite 'listen 443' 'listen 127.0.0.1:8086'

prepare() {
  sign_in_cli
  local samples=$PROJECT/tests/data/import
  mkdir export
  jq -s 'add | del(.users) | .clients[0].attributes["oauth2.device.authorization.grant.enabled"] = "true"' \
    "$samples"/keycloak-{realm,applications}.json > export/demo-realm.json
  jq '{realm, users}' "$samples/keycloak-realm.json" > export/demo-users-0.json
}

REALM=https://sso.example.com/realms/demo
ENDPOINTS=$REALM/protocol/openid-connect
PROXY=(--insecure --connect-to sso.example.com:443:127.0.0.1:8086)
CALLBACK=https://shop.example.com/app/callback

# call ENDPOINT CURL_ARGUMENT...
call() { curl -sS --fail-with-body "${PROXY[@]}" "$ENDPOINTS/$1" "${@:2}"; }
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

run_nginx() {
  local tokens page id issuer
  id=$(print_account_id)
  issuer=$(curl -fsS "$URL/oidc/$id/.well-known/openid-configuration" | jq -er .issuer)
  sed -i "s/482910573316/$id/; s|https://id.example.com|$URL|" keycloak.conf
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=sso.example.com -keyout key.pem -out chain.pem
  cat chain.pem key.pem > sso.example.com.pem
  mkdir tmp
  printf '%s\n' "user $(id -un) $(id -gn);" 'pid nginx.pid;' 'events {}' 'http {' 'access_log off;' \
    {client_body,proxy,fastcgi,uwsgi,scgi}'_temp_path tmp;' 'upstream conclave { server 127.0.0.1:8080; }' \
    'include keycloak.conf;' '}' > nginx.conf
  nginx -p . -e nginx.log -c nginx.conf -g 'daemon off;' &
  eventually call certs
  call certs | jq -e '.keys[0].kid'
  curl -fsS "${PROXY[@]}" "$REALM/.well-known/openid-configuration" | jq -e ".issuer == \"$issuer\""
  [ "$(curl -s "${PROXY[@]}" -o /dev/null -w '%{http_code}' "https://sso.example.com/oidc/$ACCOUNT/sign-in")" = 404 ]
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
after /etc/nginx/ run_nginx

# The export has Mara with her ID and the hash of her sign-in, and the old names of her roles.
has_mara() {
  jq -e '.users[] | select(.id == "5d0c1f2e-6a1b-4c3d-8e4f-0123456789a1") |
    (.credentials[0].credentialData | fromjson).algorithm == "argon2" and any(.realmRoles[]; . == "Release Manager")' realm.json
}
after 'conclave export' has_mara
