# shellcheck shell=bash
# Runs nginx with the page's configuration in front of one node. 127.8.0.1 is inside, and 127.0.0.1 outside.
needs nginx openssl
own_nodes
for path in /etc/nginx/conf.d/ /etc/ssl/; do rewrite "$path" "$PWD/"; done
for node in 1 2 3; do rewrite "10.0.0.$node:8080" 127.0.0.1:8080; done
rewrite 'listen 443' 'listen 127.0.0.1:8086'
rewrite 10.8.0.0/16 127.8.0.0/16

prepare() {
  export CONCLAVE_CONFIG=node-1.toml URL=https://id.example.com
  configure_node 1
  printf '%s\n' "public_url = \"$URL\"" 'trusted_proxies = ["127.0.0.1"]' >> node-1.toml
  run_node 1
  eventually conclave health
  conclave openid base "$URL"
  URL=http://127.0.0.1:8080 create_account
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=id.example.com -keyout key.pem -out chain.pem
  cat chain.pem key.pem > id.example.com.pem
}

through_proxy() { curl -sS --noproxy '*' --cacert chain.pem --connect-to ::127.0.0.1:8086 "$@"; }
browse() { through_proxy -fL -b "$SCRATCH/cookies" -c "$SCRATCH/cookies" -H "Origin: $URL" "$@"; }

# responds STATUS TARGET [CURL_ARGUMENT...]: sends the target as it is written, with the administrator's credentials.
responds() {
  local status
  status=$(through_proxy -o /dev/null -w '%{http_code}' -b "$SCRATCH/cookies" -H "Authorization: Bearer $TOKEN" \
    --request-target "$2" "$URL" "${@:3}")
  [ "$status" = "$1" ] || { echo "${*:2} responds with $status, not $1"; return 1; }
}

run_nginx() {
  mkdir tmp
  printf '%s\n' "user $(id -un) $(id -gn);" 'pid nginx.pid;' 'events {}' 'http {' 'access_log off;' \
    {client_body,proxy,fastcgi,uwsgi,scgi}'_temp_path tmp;' 'include conclave.conf;' '}' > nginx.conf
  nginx -p . -e nginx.log -c nginx.conf -g 'daemon off;' &
  eventually responds 200 "/oidc/$ACCOUNT/.well-known/openid-configuration"
  [ "$(hosted_sign_in "$URL/?account=$ACCOUNT" "$ADMIN" "$PASSWORD" -o /dev/null -w '%{url_effective}')" = "$URL/me/$ACCOUNT" ]
}
after /etc/nginx/ run_nginx

administration_is_internal() {
  local path prefix
  for path in "console/$ACCOUNT/users" "v1/accounts/$ACCOUNT/users"; do
    responds 200 "/$path" --interface 127.8.0.1
  done

  for path in "console/$ACCOUNT/users" "v1/accounts/$ACCOUNT/users" iam/v1/ListUsers api/v1/admin/users api/roles scim/v2/Users setup; do
    for prefix in / // /./ /%2f /me/../ /me/%2e%2E/ /me/..%2f /me%2f..%2f '/me/..;/' "$URL/"; do responds 403 "$prefix$path"; done
    responds 403 "/${path^^}"
    responds 403 "/$(printf '%%%x' "'$path")${path:1}"
    responds 403 "/${path//\//%2f}"
    responds 403 "/${path%%/*}/../me"
    responds 403 "/$path?/me/" -H 'X-Forwarded-For: 127.8.0.1' -H 'X-Real-IP: 127.8.0.1'
  done
}
after /etc/nginx/ administration_is_internal

my_account_is_public() {
  local path file
  for path in "me/$ACCOUNT"{,/security,/sessions,/applications,/activity,/data} "oidc/$ACCOUNT/"{sign-in,factors,password} '?another=true'; do
    browse "$URL/$path" | grep -oE '"/[^"]*\.(css|js)[^"]*"' | tr -d '"' >> files
  done
  browse "$URL/oidc/$ACCOUNT/logout" -d confirmed=yes > /dev/null
  browse "$URL/me" | grep 'name="password"'

  sort -u files | while read -r file; do responds 200 "$file"; done
}
after /etc/nginx/ my_account_is_public
