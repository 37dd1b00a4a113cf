# shellcheck shell=bash

prepare() {
  create_user maya
  REFRESH_TOKEN=$(api POST sign-in "{\"login\": \"maya\", \"password\": \"$PASSWORD\"}" | jq -er .refresh_token)
  api POST service-accounts '{"name": "notes"}'
}

reuse_is_rejected() {
  curl -sS "$URL/v1/accounts/$ACCOUNT/tokens/refresh" --json "{\"refresh_token\": \"$REFRESH_TOKEN\"}" | grep bad_refresh_token
}
after tokens/refresh reuse_is_rejected

the_new_key_works() { api POST service-accounts/sign-in "{\"api_key\": \"$API_KEY\"}"; }
after OLD_KEY the_new_key_works
