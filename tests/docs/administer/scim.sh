# shellcheck shell=bash
prepare() { sign_in_cli; }

scim() { curl -fsS "$URL/scim/v2/$2" -H "Authorization: Bearer $1" "${@:3}"; }

only_the_new_key_works() {
  scim "$(cat scim.key)" Users --json '{"userName": "mara.kim@example.com"}' | jq -e .active
  if scim "$(jq -r .api_key scim.json)" Users; then return 1; fi
}
after revoke-key only_the_new_key_works
