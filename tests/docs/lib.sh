# shellcheck shell=bash
# The directives of sidecars, the cluster of a page, and functions for hooks. scripts/guide.sh describes the directives.
# $PROJECT is the project's directory, $SCRATCH one for files that the page must not see.

record() { local IFS=$'\x1f'; printf '%s\0' "$*" >> "$SCRATCH/directives"; }
hook() { record "$1" "$2" "$(printf '%q ' "${@:3}")"; }

needs() { record needs "$@"; }
own_nodes() { record own_nodes; }
setting() { printf '%s\n' "$1" >> "$SCRATCH/conclave.toml"; }
before() { hook before "$@"; }
after() { hook after "$@"; }
instead() { hook instead "$@"; }
rewrite() { record rewrite "$1" "$2"; }
varies() { record varies "$@"; }
varying_fields() { record varying_fields "$@"; }
prepare() { :; }
cleanup() { :; }
on_exit() { cleanup > /dev/null 2>&1; }

# The password of admin@example.com, and of the users that `create_user` creates.
PASSWORD='correct horse on a quiet meadow'

# eventually COMMAND...: repeats the command until it succeeds, for up to a minute.
eventually() {
  local deadline=$((SECONDS + 60))
  until "$@" > /dev/null 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || { echo "timed out: $*"; "$@"; return; }
    sleep 0.2
  done
}

# api METHOD PATH [JSON]: calls $URL/v1/accounts/$ACCOUNT/PATH with $TOKEN, and fails on an error status.
api() {
  curl -sS --fail-with-body -X "$1" "$URL/v1/accounts/$ACCOUNT/$2" -H "Authorization: Bearer $TOKEN" ${3:+--json "$3"}
}

# create_user NAME [ROLE...]: creates a user with the email address NAME@example.com and $PASSWORD.
create_user() {
  api POST users "$(jq -n --arg name "$1" --arg password "$PASSWORD" \
    '{name: $name, email: "\($name)@example.com", password: $password, roles: $ARGS.positional}' --args "${@:2}")"
}

# sign_in LOGIN [PASSWORD]: prints a user's access token.
sign_in() {
  curl -fsS "$URL/v1/accounts/$ACCOUNT/sign-in" --json "{\"login\": \"$1\", \"password\": \"${2:-$PASSWORD}\"}" |
    jq -er .access_token
}

# operator_token: creates the operator `admin` in the account `default`, and prints their access token.
operator_token() {
  conclave admin create --username admin --password-stdin <<< "$PASSWORD" > /dev/null
  ACCOUNT=default sign_in admin
}

# email_to ADDRESS [REGEX]: waits for an email to the address that matches, and prints the newest: headers and plain text.
email_to() {
  eventually newest_email "$@" && newest_email "$@"
}

newest_email() {
  local file
  file=$(grep -l "^To: .*$1" "$SCRATCH"/emails/*.txt | xargs -r grep -lE "${2:-.}" | tail -n 1)
  [ -n "$file" ] && cat "$file"
}

# browse CURL_ARGUMENT...: a browser that keeps cookies and follows redirects.
browse() { curl -sSL -b "$SCRATCH/cookies" -c "$SCRATCH/cookies" "$@"; }

# form_value NAME: prints the value of a field in the HTML on standard input.
form_value() { sed -n "s/.*name=\"$1\" value=\"\([^\"]*\)\".*/\1/p" | sed -n 1p; }

# hosted_sign_in URL LOGIN [PASSWORD [CURL_ARGUMENT...]]: opens a URL that leads to the sign-in page, signs in, and prints
# the page on which the browser ends.
hosted_sign_in() {
  local request
  request=$(browse "$1" | form_value r)
  browse "$URL/oidc/$ACCOUNT/sign-in" --data-urlencode "r=$request" --data-urlencode "login=$2" \
    --data-urlencode "password=${3:-$PASSWORD}" "${@:4}"
}

# The parameters of the authorization code flow, with the PKCE example of RFC 7636.
CODE_REQUEST=(-d response_type=code -d code_challenge_method=S256 -d code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM)
CODE_EXCHANGE=(-d grant_type=authorization_code -d code_verifier=dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk)

# code_of_redirect: prints the authorization code in the response headers on standard input.
code_of_redirect() { sed -n 's/^location: .*?code=\([^&]*\)&.*/\1/p'; }

# start_smtp: starts the SMTP mock.
start_smtp() {
  mkdir "$SCRATCH/emails"
  python3 "$PROJECT/tests/docs/smtp_mock.py" 127.0.0.1:8089 "$SCRATCH/emails" > "$SCRATCH/smtp.log" 2>&1 &
  eventually grep -q ready "$SCRATCH/smtp.log"
}

start_cluster() {
  local line
  export CONCLAVE_CONFIG=$SCRATCH/conclave.toml URL=http://localhost:8080 ACCOUNT TOKEN
  touch "$CONCLAVE_CONFIG"
  for line in "data_dir = \"$SCRATCH/data\"" 'http_listen = "127.0.0.1:8080"' 'peer_listen = "127.0.0.1:9080"' \
    'outbound_allow = ["127.0.0.1", "localhost"]' rate_limit_{login,refresh,service,register,api}' = "off"'; do
    grep -q "^${line%% *} " "$CONCLAVE_CONFIG" || setting "$line"
  done
  conclave start > "$SCRATCH/node.log" 2>&1 &
  start_smtp
  eventually conclave health || { cat "$SCRATCH/node.log"; return 1; }
  conclave openid base "$URL"
  conclave mail set smtp+plain://127.0.0.1:8089 --from 'Fernway <id@example.com>'
  create_account
}

# create_account: sets $ACCOUNT and $TOKEN.
create_account() {
  local root="{\"email\": \"admin@example.com\", \"password\": \"$PASSWORD\"}"
  ACCOUNT=$(curl -fsS "$URL/v1/accounts" --json "$root" | jq -er .account.id)
  TOKEN=$(curl -fsS "$URL/v1/sign-in" --json "$root" | jq -er .access_token)
  api PATCH openid '{"brand": {"name": "Fernway"}}'
}

# configure_node N: writes node-N.toml, for a node on the Nth pair of ports.
configure_node() {
  local http=127.0.0.1:8080 peer=127.0.0.1:9080
  printf '%s\n' "data_dir = \"node-$1\"" "http_listen = \"127.0.0.1:$((${http#*:} + $1 - 1))\"" \
    "peer_listen = \"127.0.0.1:$((${peer#*:} + $1 - 1))\"" > "node-$1.toml"
}

# run_node N [COMMAND...]: runs `conclave start`, or another command, as node N in the background.
run_node() {
  local node=$1; shift
  conclave "${@:-start}" --config "node-$node.toml" >> "node-$node.log" 2>&1 &
  node_pids[node]=$!
}

# stop_node N [SIGNAL]
stop_node() { kill "-${2:-TERM}" "${node_pids[$1]}" && { wait "${node_pids[$1]}" || true; } 2> /dev/null; }

# members_show REGEX: whether the list of members has such a line.
members_show() { conclave members | grep -E "$1"; }

# start_three_nodes: for pages with `own_nodes`. Commands without --config reach node 1.
start_three_nodes() {
  local node
  export CONCLAVE_CONFIG=$PWD/node-1.toml
  for node in 1 2 3; do configure_node "$node"; done
  run_node 1
  eventually conclave health
  for node in 2 3; do
    run_node "$node" join "$(conclave token create 2> /dev/null)"
    eventually members_show "^$node "
  done
  eventually members_show '^3 voters, can lose 1'
}
