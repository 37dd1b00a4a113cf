# shellcheck shell=bash
# scripts/clients/browser_apps.py runs the page's script in a browser. This checks what it says of CORS and refresh tokens.

varying_fields user_code

prepare() { sign_in_cli; }

token() { curl -sS -D headers "$URL/oidc/$ACCOUNT/token" -H 'Origin: https://notes.example.com' -d client_id=notes "$@"; }
refresh() { token -d grant_type=refresh_token -d "refresh_token=$1"; }

refresh_tokens_rotate() {
  local request code first second third
  create_user maya
  request=$(browse -G "$URL/oidc/$ACCOUNT/authorize" -d client_id=notes -d redirect_uri=com.example.notes:/callback \
    "${CODE_REQUEST[@]}" | form_value r)
  code=$(curl -sS -D - "$URL/oidc/$ACCOUNT/sign-in" -d "r=$request" -d login=maya -d "password=$PASSWORD" | code_of_redirect)
  first=$(token -d "code=$code" "${CODE_EXCHANGE[@]}" | jq -er .refresh_token)
  grep -F 'access-control-allow-origin: *' headers
  second=$(refresh "$first" | jq -er .refresh_token)
  [ "$second" != "$first" ]
  [ "$(refresh "$first" | jq -r .refresh_token)" = "$second" ]
  third=$(refresh "$second" | jq -er .refresh_token)
  [ "$(refresh "$first" | jq -r .refresh_token)" = "$third" ]
}
after 'app create notes' refresh_tokens_rotate

approve_the_device() {
  local code question page=$URL/oidc/$ACCOUNT/device
  code=$(jq -r .user_code device.json)
  rm -f "$SCRATCH/cookies"
  hosted_sign_in "$URL/me/$ACCOUNT" maya
  question=$(browse "$page" -d "user_code=$code" | form_value question)
  browse "$page" -d "user_code=$code" -d "question=$question" -d answer=allow
}
before grant-type:device_code approve_the_device
