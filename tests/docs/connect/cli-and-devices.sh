# shellcheck shell=bash
varying_fields user_code

prepare() {
  sign_in_cli
  create_user maya
}

approve_the_device() {
  local code question page=$URL/oidc/$ACCOUNT/device
  code=$(jq -r .user_code device.json)
  hosted_sign_in "$URL/me/$ACCOUNT" maya
  question=$(browse "$page" -d "user_code=$code" | form_value question)
  browse "$page" -d "user_code=$code" -d "question=$question" -d answer=allow
}
before grant-type:device_code approve_the_device

# The browser is still signed in.
export BROWSER="curl -sL -o /dev/null -b $SCRATCH/cookies %s &"
