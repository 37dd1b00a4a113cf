# shellcheck shell=bash
runs_on_sample

prepare() {
  create_user maya
  REFRESH_TOKEN=$(api POST sign-in "{\"login\": \"maya\", \"password\": \"$PASSWORD\"}" | jq -er .refresh_token)
}

reuse_is_rejected() {
  curl -sS "$URL/v1/accounts/$ACCOUNT/tokens/refresh" --json "{\"refresh_token\": \"$REFRESH_TOKEN\"}" | grep bad_refresh_token
}
after tokens/refresh reuse_is_rejected
