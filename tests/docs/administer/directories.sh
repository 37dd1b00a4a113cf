# shellcheck shell=bash
runs_on_sample

prepare() {
  sign_in_cli
  create_user ann
  # shellcheck disable=SC2034
  OLD_KEY_ID=$(api POST directories '{"name": "workforce"}' | jq -er .key_id)
}

new_key_works() { curl -fsS "$URL/scim/v2/Users" -H "Authorization: Bearer $(cat scim.key)"; }
after scim.key new_key_works
