# shellcheck shell=bash
# The directives of sidecars, the cluster of a page, and functions for hooks. tests/suites/guide/pages.sh describes the directives.
# $PROJECT is the project's directory, $SCRATCH one for files that the page must not see, and $CACHE one that all pages share.

record() { local IFS=$'\x1f'; printf '%s\0' "$*" >> "$SCRATCH/directives"; }
hook() { record "$1" "$2" "$(printf '%q ' "${@:3}")"; }

needs() { record needs "$@"; }
own_nodes() { record own_nodes; }
skip_in() { record skip_in "$1" "$2"; }
runs_on_sample() { record runs_on_sample; }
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

ADMIN=admin@example.com
# The password of $ADMIN, and of the users that `create_user` creates.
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

print_account_id() { curl -fsS "$URL/v1/accounts/$ACCOUNT" -H "Authorization: Bearer $TOKEN" | jq -er .id; }

# create_user NAME [ROLE...]: creates a user with the email address NAME@example.com and $PASSWORD.
create_user() {
  api POST users "$(jq -n --arg name "$1" --arg password "$PASSWORD" \
    '{name: $name, email: "\($name)@example.com", password: $password, roles: $ARGS.positional}' --args "${@:2}")"
}

# ensure_role NAME: creates a role, unless the account has it, as the sample company may.
ensure_role() { api GET "roles/$1" || api POST roles "{\"name\": \"$1\"}"; }

# sign_in LOGIN [PASSWORD]: prints a user's access token.
sign_in() {
  curl -fsS "$URL/v1/accounts/$ACCOUNT/sign-in" --json "{\"login\": \"$1\", \"password\": \"${2:-$PASSWORD}\"}" |
    jq -er .access_token
}

# sign_in_cli: gives the remote commands of `conclave` the credentials of $ADMIN, as `conclave login` does for a reader.
sign_in_cli() { export CONCLAVE_URL=$URL CONCLAVE_ACCOUNT=$ACCOUNT CONCLAVE_TOKEN=$TOKEN; }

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

# approve_login ARGUMENT...: runs `conclave login`, and approves it in the browser, which must be signed in.
approve_login() {
  local login code page question
  conclave login "$@" > "$SCRATCH/login" 2>&1 &
  login=$!
  eventually grep 'the code' "$SCRATCH/login"

  code=$(sed -n 's/.*the code //p' "$SCRATCH/login")
  page=$(browse "$(sed -n 's/^Open //p' "$SCRATCH/login")" -o /dev/null -w '%{url_effective}')
  question=$(browse "$page" -d "user_code=$code" | form_value question)
  [ -n "$question" ] || { echo "$page does not ask for approval"; return 1; }
  browse "$page" -d "user_code=$code" -d "question=$question" -d answer=allow > /dev/null

  wait "$login"
  cat "$SCRATCH/login"
}

# The parameters of the authorization code flow, with the PKCE example of RFC 7636.
CODE_REQUEST=(-d response_type=code -d code_challenge_method=S256 -d code_challenge=E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM)
CODE_EXCHANGE=(-d grant_type=authorization_code -d code_verifier=dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk)

# code_of_redirect: prints the authorization code in the response headers on standard input.
code_of_redirect() { sed -n 's/^location: .*?code=\([^&]*\)&.*/\1/p'; }

# create_scim_application: creates a second account, whose SCIM endpoint stands in for an application's. Writes its key to token.txt.
create_scim_application() {
  local root="{\"email\": \"vendor@example.org\", \"password\": \"$PASSWORD\"}" account token
  conclave sign-up open
  account=$(curl -fsS "$URL/v1/accounts" --json "$root" | jq -er .account.id)
  token=$(curl -fsS "$URL/v1/sign-in" --json "$root" | jq -er .access_token)
  ACCOUNT=$account TOKEN=$token api POST directories '{"name": "fernway"}' | jq -er .api_key > token.txt
}

# is_provisioned CLIENT LOGIN: whether the application has accepted the user as active.
is_provisioned() {
  api GET "clients/$1/provisioning/users?state=active" | jq -e --arg login "$2" 'any(.items[]; .login == $login)'
}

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
  [ "$MODE" != sample ] || restore_sample

  conclave start > "$SCRATCH/node.log" 2>&1 &
  start_smtp
  eventually conclave health || { cat "$SCRATCH/node.log"; return 1; }

  case $MODE in
    tenant)
      conclave openid base "$URL"
      create_account
      ;;
    setup) complete_setup admin ;;
    sample)
      ACCOUNT=default
      TOKEN=$(sign_in "$ADMIN")
      ;;
  esac
  conclave mail set smtp+plain://127.0.0.1:8089 --from 'Fernway <id@example.com>'
}

# complete_setup NAME: does what the page behind the link of `conclave setup` does, and sets $ACCOUNT and $TOKEN.
complete_setup() {
  local secret
  secret=$(conclave setup | sed -n 's/.*setup#//p')
  curl -sS --fail-with-body "$URL/v1/setup" --json "{\"secret\": \"$secret\", \"username\": \"$1\",
    \"email\": \"$1@example.com\", \"password\": \"$PASSWORD\", \"organization\": {\"name\": \"Fernway\", \"url\": \"$URL\"}}"

  ACCOUNT=default
  TOKEN=$(sign_in "$1")
}

# start_dev ARGUMENT...: starts `conclave dev --sample`, which prints to dev.log, and sets $ADMIN and $PASSWORD.
start_dev() {
  local first=127.0.0.1:8080
  conclave dev --sample --port "${first#*:}" "$@" > dev.log 2>&1 &
  dev_pid=$!
  until grep -qs Ctrl-C dev.log; do
    kill -0 "$dev_pid" || { cat dev.log; return 1; }
    sleep 0.2
  done

  read_sample_credentials dev.log
}

read_sample_credentials() {
  ADMIN=$(awk '$1 == "email" { print $2 }' "$1")
  PASSWORD=$(awk '$1 == "password" { print $2 }' "$1")
}

# Creating the sample company is slow, so each page gets it from a backup.
restore_sample() {
  [ -e "$CACHE/sample.backup" ] || (back_up_sample)

  cp "$CACHE/conclave-dev/conclave.kek" "$SCRATCH/data.kek"
  conclave backup restore "$CACHE/sample.backup" --data-dir "$SCRATCH/data"
  read_sample_credentials "$CACHE/dev.log"
}

back_up_sample() {
  cd "$CACHE" || return
  unset CONCLAVE_CONFIG
  start_dev --nodes 1

  conclave backup save sample.backup --config conclave-dev/node-1.toml

  kill "$dev_pid"
  wait "$dev_pid"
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
