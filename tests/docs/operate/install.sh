# shellcheck shell=bash
# Runs the rehearsal. What the page does in the console is done through the API here.
own_nodes
varies '(?<=yes) .*'
rewrite smtps://smtp.example.com smtp+plain://127.0.0.1:8089
rewrite ' --user conclave --password-file smtp-password' ''
URL=http://localhost:8080 ACCOUNT=default

prepare() { start_smtp; }
after 'conclave token create' eventually members_show '^3 voters, can lose 1'

set_up() {
  local secret
  secret=$(conclave setup | sed -n 's/.*setup#//p')
  curl -fsS "$URL/v1/setup" --json "{\"secret\": \"$secret\", \"username\": \"maya\", \"email\": \"maya@example.com\",
    \"password\": \"$PASSWORD\", \"organization\": {\"name\": \"Fernway\"}}"
  TOKEN=$(sign_in maya)
}
after 'conclave setup' set_up

strangers_are_rejected() {
  local path
  for path in accounts accounts/default/register; do
    curl -sS "$URL/v1/$path" --json "{\"email\": \"eve@example.com\", \"password\": \"$PASSWORD\"}" | jq -e '.status == 403'
  done
}
after 'conclave setup' strangers_are_rejected

first_steps() {
  echo 'backup_folder = "backups"' >> node-1.toml
  kill "$(cat node-1.pid)" && wait "$(cat node-1.pid)"
  run_node 1
  eventually members_show '^3 voters, can lose 1'
  eventually compgen -G 'backups/*.backup'
  api POST clients '{"name": "Wiki", "redirect_uris": ["https://wiki.example.com/callback"]}' | jq -e --arg url "$URL" '.issuer == $url'
  api POST invitations '{"emails": ["ben@example.com"], "roles": ["admin"]}'
  email_to ben@example.com Fernway
  api PATCH settings '{"second_factor": {"required": true}, "confirm": true}'
}
before 'conclave doctor' first_steps
