# shellcheck shell=bash disable=SC2154
# The main job of an installed node. Sourced after scripts/lib.sh.

password='nine copper kettles sing'
api=/v1/accounts/main

# set_up COMMAND...: the command is the node's `conclave`.
set_up() {
  until_ok 120 "$@" health || die "the node does not start"
  "$@" setup --organization Fernway --url https://id.example.com --username maya --password-stdin <<< "$password" > /dev/null
}

sign_in() { expect 200 POST "$1$api/sign-in" '' "{\"login\":\"maya\",\"password\":\"$password\"}" | member access_token; }

# story URL: the administrator signs in, creates the role `deployer`, and revokes the token.
story() {
  local token
  token=$(sign_in "$1")
  expect 201 POST "$1$api/roles" "$token" '{"name":"deployer","permissions":["deploy:*"]}' > /dev/null
  expect 200 POST "$1$api/tokens/revoke" '' "{\"token\":\"$token\"}" > /dev/null
  expect 401 GET "$1$api/users/me" "$token" > /dev/null
}

# has_notices FILE: it has the licenses of a crate, of a C library in one, of Swagger UI and a package in it, of Rust and of glibc.
has_notices() {
  local text
  for text in 'Tokio Contributors' 'Jason Evans' 'SmartBear' 'Ivan Sagalaev' 'Rust Standard Library' 'GNU C Library'; do
    grep -qF "$text" "$1" || die "$1 does not name $text"
  done
}

has_data() { expect 200 GET "$1$api/roles/deployer" "$(sign_in "$1")" > /dev/null; }

# start_node BINARY PORT: a new cluster in $work, which the next call of `down` stops. Sets $url.
start_node() {
  url=http://127.0.0.1:$2
  printf '%s\n' "data_dir = '$work/data'" "http_listen = '127.0.0.1:$2'" "peer_listen = '127.0.0.1:$(($2 + 1))'" > "$work/node.toml"
  "$1" start --config "$work/node.toml" > "$work/node.log" 2>&1 < /dev/null &
  # shellcheck disable=SC2034
  dev_pid=$!
  set_up env CONCLAVE_CONFIG="$work/node.toml" "$1"
  story "$url"
}
