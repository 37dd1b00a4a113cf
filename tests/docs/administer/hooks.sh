# shellcheck shell=bash
prepare() {
  sign_in_cli
  api POST clients '{"id": "portal", "name": "Portal", "redirect_uris": ["https://portal.example.com/callback"]}'
}

# The suite `hooks` runs both receivers with a browser.
start_receiver() {
  local port
  port=$(jq -r .url signup.json | cut -d : -f 3 | cut -d / -f 1)
  python3 -m pip install --quiet --target packages flask standardwebhooks
  # shellcheck disable=SC2016
  sed -n '/^```python$/,/^```$/p' "$PROJECT/docs/administer/hooks.md" | sed "/^\`/d; s/8088/$port/" > receiver.py
  CONCLAVE_URL=$URL PYTHONPATH=packages python3 receiver.py > receiver.log 2>&1 &
  eventually curl -s "http://127.0.0.1:$port"
}
after 'hook set signup' start_receiver

# The signing secret and the header still open after the key that sealed them is gone.
survives_key_rotation() {
  local step
  echo 'Bearer token-of-your-endpoint' | conclave hook set billing --header Authorization
  conclave hook rotate-secret billing
  for step in add promote drop; do
    eventually conclave keys "$step"
    conclave keys reload
  done
  conclave hook test billing | jq -e '.response.values.plan == "free"'
}
after 'hook test signup' survives_key_rotation
