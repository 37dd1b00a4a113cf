# shellcheck shell=bash
prepare() { sign_in_cli; }

receives_user() {
  create_user amara
  eventually grep -q '^user.create user/' received.txt
}
after 'receiver.py 127' eventually curl -s http://127.0.0.1:8088
after 'webhook test' receives_user

# The signing secret and the header still open after the key that sealed them is gone.
survives_key_rotation() {
  local step
  api PATCH "webhooks/$(jq -r .id webhook.json)" '{"header": {"name": "Authorization", "value": "Bearer token-of-your-endpoint"}}'
  for step in add promote drop; do
    eventually conclave keys "$step"
    conclave keys reload
  done
  api POST "webhooks/$(jq -r .id webhook.json)/test" | jq -e .delivered
}
after 'webhook test' survives_key_rotation
