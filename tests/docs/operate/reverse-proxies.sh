# shellcheck shell=bash
# Runs each proxy with the page's configuration, without root, in front of one node.
needs caddy nginx haproxy traefik openssl
own_nodes
for path in /etc/caddy/ /etc/nginx/conf.d/ /etc/haproxy/ /etc/traefik/ /etc/ssl/; do rewrite "$path" "$PWD/"; done
for node in 1 2 3; do rewrite "10.0.0.$node:8080" 127.0.0.1:8080; done
rewrite 'listen 443' 'listen 127.0.0.1:8086'
rewrite 10.8.0.0/16 127.8.0.0/16
rewrite 'bind :443' 'bind 127.0.0.1:8087'
rewrite '":443"' '"127.0.0.1:8088"'
proxies=(127.0.0.1:8085 127.0.0.1:8086 127.0.0.1:8087 127.0.0.1:8088)

prepare() {
  export CONCLAVE_CONFIG=node-1.toml
  configure_node 1
  printf '%s\n' 'public_url = "https://id.example.com"' 'trusted_proxies = ["127.0.0.1"]' >> node-1.toml
  run_node 1
  eventually conclave health
  local root="{\"email\": \"admin@example.com\", \"password\": \"$PASSWORD\"}"
  ACCOUNT=$(curl -fsS http://127.0.0.1:8080/v1/accounts --json "$root" | jq -er .account.id)
  TOKEN=$(curl -fsS http://127.0.0.1:8080/v1/sign-in --json "$root" | jq -er .access_token)
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=id.example.com -keyout key.pem -out chain.pem
  cat chain.pem key.pem > id.example.com.pem
}

# status PROXY PATH [CURL_ARGUMENT...]
status() { curl -sk -o /dev/null -w '%{http_code}' --connect-to "::$1" "https://id.example.com$2" "${@:3}"; }
responds() { [ "$(status "${@:2}")" = "$1" ] || { echo "${*:2} does not respond with $1"; return 1; }; }

# One client runs into its rate limit and another does not, so the node sees the clients' own IP addresses.
check_proxy() {
  local proxy=${proxies[$1]} expected
  local sign_in=(/v1/sign-in --json "{\"email\": \"nobody-$1@example.com\", \"password\": \"wrong\"}")
  eventually responds 200 "$proxy" /ping
  responds 404 "$proxy" /ready
  responds 101 "$proxy" "/v1/accounts/$ACCOUNT/events?until=0" --http1.1 --max-time 10 -H 'Connection: Upgrade' \
    -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==' \
    -H "Sec-WebSocket-Protocol: conclave.events, bearer.$TOKEN"
  for expected in 401 401 401 401 401 429; do responds "$expected" "$proxy" "${sign_in[@]}" --interface "127.1.0.$(($1 + 1))"; done
  responds 401 "$proxy" "${sign_in[@]}" --interface "127.2.0.$(($1 + 1))"
}

run_caddy() {
  printf '%s\n' '{' 'admin off' local_certs skip_install_trust 'auto_https disable_redirects' 'default_bind 127.0.0.1' \
    "https_port ${proxies[0]#*:}" '}' 'import Caddyfile' > Caddyfile.test
  XDG_DATA_HOME=$PWD XDG_CONFIG_HOME=$PWD caddy run --adapter caddyfile --config Caddyfile.test > caddy.log 2>&1 &
  check_proxy 0
}
after /etc/caddy/ run_caddy

run_nginx() {
  mkdir tmp
  printf '%s\n' "user $(id -un) $(id -gn);" 'pid nginx.pid;' 'events {}' 'http {' 'access_log off;' \
    {client_body,proxy,fastcgi,uwsgi,scgi}'_temp_path tmp;' 'include conclave.conf;' '}' > nginx.conf
  nginx -p . -e nginx.log -c nginx.conf -g 'daemon off;' &
  nginx_pid=$!
  check_proxy 1
}
after conf.d/conclave.conf run_nginx

run_haproxy() {
  haproxy -f haproxy.cfg -db > haproxy.log 2>&1 &
  check_proxy 2
}
after /etc/haproxy/ run_haproxy

run_traefik() {
  traefik --configfile=traefik.yml > traefik.log 2>&1 &
  check_proxy 3
}
after /etc/traefik/ run_traefik

# A node without `public_url` accepts the public name through a proxy, but not with its own port.
host_names_are_checked() {
  local proxy node=127.0.0.1:8080
  stop_node 1
  configure_node 1
  run_node 1
  for proxy in "${proxies[@]}"; do eventually responds 200 "$proxy" /openapi.json; done
  [ "$(curl -s -o /dev/null -w '%{http_code}' -H "Host: id.example.com:${node#*:}" "http://$node/openapi.json")" = 421 ]
}
after /etc/traefik/ host_names_are_checked

# The internal console: 127.8.0.1 is inside, and 127.0.0.1 outside.
through_proxy() { curl -sS --noproxy '*' --cacert chain.pem --connect-to ::127.0.0.1:8086 "$@"; }
browse() { through_proxy -fL -b "$SCRATCH/cookies" -c "$SCRATCH/cookies" -H "Origin: $URL" "$@"; }

# expect_status STATUS TARGET [CURL_ARGUMENT...]: sends the target as it is written, with the administrator's credentials.
expect_status() {
  local status
  status=$(through_proxy -o /dev/null -w '%{http_code}' -b "$SCRATCH/cookies" -H "Authorization: Bearer $TOKEN" \
    --request-target "$2" "$URL" "${@:3}")
  [ "$status" = "$1" ] || { echo "${*:2} responds with $status, not $1"; return 1; }
}

restrict_nginx() {
  URL=https://id.example.com
  stop_node 1
  printf '%s\n' "public_url = \"$URL\"" 'trusted_proxies = ["127.0.0.1"]' 'rate_limit_login = "off"' >> node-1.toml
  run_node 1
  eventually conclave health
  conclave openid base "$URL"

  kill "$nginx_pid" && wait "$nginx_pid"
  sed -i 's/^include conclave.conf;/& include internal.conf;/' nginx.conf
  sed -i "s|server_name .*|& include $PWD/internal.rules;|" conclave.conf
  nginx -p . -e nginx.log -c nginx.conf -g 'daemon off;' &
  eventually expect_status 200 "/oidc/$ACCOUNT/.well-known/openid-configuration"
  [ "$(hosted_sign_in "$URL/?account=$ACCOUNT" "$ADMIN" "$PASSWORD" -o /dev/null -w '%{url_effective}')" = "$URL/me/$ACCOUNT" ]
}
after internal.rules restrict_nginx

administration_is_internal() {
  local path prefix
  for path in "console/$ACCOUNT/users" "v1/accounts/$ACCOUNT/users"; do
    expect_status 200 "/$path" --interface 127.8.0.1
  done

  for path in "console/$ACCOUNT/users" "v1/accounts/$ACCOUNT/users" iam/v1/ListUsers api/v1/admin/users api/roles scim/v2/Users setup; do
    for prefix in / // /./ /%2f /me/../ /me/%2e%2E/ /me/..%2f /me%2f..%2f '/me/..;/' "$URL/"; do expect_status 403 "$prefix$path"; done
    expect_status 403 "/${path^^}"
    expect_status 403 "/$(printf '%%%x' "'$path")${path:1}"
    expect_status 403 "/${path//\//%2f}"
    expect_status 403 "/${path%%/*}/../me"
    expect_status 403 "/$path?/me/" -H 'X-Forwarded-For: 127.8.0.1' -H 'X-Real-IP: 127.8.0.1'
  done
}
after internal.rules administration_is_internal

my_account_is_public() {
  local path file
  for path in "me/$ACCOUNT"{,/security,/sessions,/applications,/activity,/data} "oidc/$ACCOUNT/"{sign-in,factors,password} '?another=true'; do
    browse "$URL/$path" | grep -oE '"/[^"]*\.(css|js)[^"]*"' | tr -d '"' >> files
  done
  browse "$URL/oidc/$ACCOUNT/logout" -d confirmed=yes > /dev/null
  browse "$URL/me" | grep 'name="password"'

  sort -u files | while read -r file; do expect_status 200 "$file"; done
}
after internal.rules my_account_is_public
