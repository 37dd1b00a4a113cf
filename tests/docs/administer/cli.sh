# shellcheck shell=bash
runs_on_sample
varies '[A-Z]{4}-[A-Z]{4}'

case $MODE in
  tenant) rewrite maya.lindqvist "$ADMIN" ;;
  setup) rewrite maya.lindqvist admin ;;
esac

# Setup does this for its account.
enable_cli() {
  local once
  once=$(browse "$URL/console/$ACCOUNT/applications" | form_value once)
  browse "$URL/console/$ACCOUNT/enable-cli" -H "Origin: $URL" -d "once=$once" | grep 'The CLI is enabled'
}

prepare() {
  hosted_sign_in "$URL/me/$ACCOUNT" "$ADMIN"
  [ "$MODE" != tenant ] || enable_cli
}

log_in() { approve_login "$URL" --account "$ACCOUNT" --context fernway; }
instead 'conclave login' log_in

create_key() {
  conclave role create reporter --template auditor
  API_KEY=$(api POST service-accounts '{"name": "reports", "roles": ["reporter"]}' | jq -er .api_key)
  export API_KEY
}
before CONCLAVE_API_KEY create_key

use_other_commands() {
  conclave resource set deploy/eu-1 --parent region/eu
  conclave access resources --user tove staging deploy | grep deploy/eu-1
  conclave context list | grep 'fernway.*yes'
  conclave logout | grep 'Signed out of fernway'
}
after CONCLAVE_API_KEY use_other_commands
