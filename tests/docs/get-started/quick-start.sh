# shellcheck shell=bash
own_nodes
varies '\b\d+\b(?= +[\d/])' '\S*conclave-dev/' 'password +\S+'

start_and_print() {
  start_dev
  cat dev.log
}
instead 'cargo dev' start_and_print

sign_in_to_the_demo() {
  local URL=http://localhost:8080 ACCOUNT=default
  rm -f "$SCRATCH/cookies"
  hosted_sign_in http://localhost:8100/sign-in "$ADMIN" > "$SCRATCH/demo.html"
  grep -q 'You are signed in' "$SCRATCH/demo.html" || { cat "$SCRATCH/demo.html"; return 1; }
}
after 'cargo dev' sign_in_to_the_demo

lose_and_restart_node() {
  local pid url restart
  read -r _ url _ pid _ < <(grep "^ *$1  *http" dev.log)
  kill -9 "$pid"
  eventually grep "node $1 (pid $pid) ended" dev.log
  sign_in_to_the_demo

  restart=$(grep -- "start .*node-$1.toml" dev.log)
  bash -c "$restart" > "node-$1.log" 2>&1 &
  eventually curl -fs "$url/ready"
}
after 'cargo dev' lose_and_restart_node 2
after 'cargo dev' lose_and_restart_node 3

# There is no terminal on which to type the password.
# shellcheck disable=SC2016
rewrite '--username maya.lindqvist' '--username maya.lindqvist --password-stdin <<< "$PASSWORD"'

log_in_with_a_browser() {
  rm "$SCRATCH/cookies"
  hosted_sign_in "$URL/me/$ACCOUNT" "$ADMIN"
  approve_login "$URL" --account "$ACCOUNT"
  TOKEN=$(conclave whoami --token)
  api GET users/me | jq -e '.name == "maya.lindqvist"'
}
after 'whoami --token' log_in_with_a_browser
