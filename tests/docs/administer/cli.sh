# shellcheck shell=bash
runs_on_sample
varies '[A-Z]{4}-[A-Z]{4}'

case $MODE in
  tenant)
    rewrite maya.lindqvist "$ADMIN"
    rewrite '  default  ' '  482916305774  '
    ;;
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
