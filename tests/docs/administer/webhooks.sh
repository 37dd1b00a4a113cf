# shellcheck shell=bash
prepare() { sign_in_cli; }

receives_user() {
  create_user amara
  eventually grep -q '^user.create user/' received.txt
}
after 'receiver.py 127' eventually curl -s http://127.0.0.1:8088
after '/test' receives_user

# The signing secret and the header still open after the key that sealed them is gone.
survives_key_rotation() {
  local step
  for step in add promote drop; do
    eventually conclave keys "$step"
    conclave keys reload
  done
  api POST "webhooks/$(jq -r .id webhook.json)/test" | jq -e .delivered
}
after '"header"' survives_key_rotation
