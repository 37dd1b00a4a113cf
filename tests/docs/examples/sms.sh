# shellcheck shell=bash
prepare() { sign_in_cli; }
after 'python3 gateway.py' eventually curl -s http://127.0.0.1:8088

last_code() { tail -1 messages.jsonl | jq -r '.text[:6]'; }

# Enrolls a phone and signs in with it, through this page's gateway.
signs_in_by_sms() {
  local base=$URL/v1/accounts/$ACCOUNT token factor flow
  api POST users "{\"name\": \"maya\", \"password\": \"$PASSWORD\"}"
  token=$(sign_in maya)
  factor=$(TOKEN=$token api POST users/me/factors/sms '{"phone": "+44 7700 900456"}' | jq -er .id)
  TOKEN=$token api POST "users/me/factors/$factor/confirm" "{\"code\": \"$(last_code)\"}"

  # Instead of waiting for 30 seconds.
  api DELETE users/maya/lockout

  flow=$(curl -sS "$base/sign-in" --json "{\"login\": \"maya\", \"password\": \"$PASSWORD\"}" | jq -er .flow)
  curl -fsS "$base/sign-in/sms" --json "{\"flow\": \"$flow\", \"factor\": \"$factor\"}"
  curl -fsS "$base/sign-in/factor" --json "{\"flow\": \"$flow\", \"code\": \"$(last_code)\"}" | jq -e .access_token
}
after 'sms/test' signs_in_by_sms
