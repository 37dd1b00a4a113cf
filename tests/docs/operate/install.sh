# shellcheck shell=bash
# Runs the rehearsal. What an administrator does in the console is done through the API here.
own_nodes
needs oathtool
varies '(?<=yes) .*'
rewrite smtps://smtp.example.com smtp+plain://127.0.0.1:8089
rewrite ' --user conclave --password-file smtp-password' ''
URL=http://localhost:8080 ACCOUNT=default

prepare() { start_smtp; }
after 'conclave node token create' eventually members_show '^3 voters, can lose 1'

rewrite /media/safe/conclave.kek copy.kek
before 'keys confirm' cp node-1.kek copy.kek

after 'conclave setup' complete_setup maya

strangers_are_rejected() {
  local path
  for path in accounts accounts/default/register; do
    curl -sS "$URL/v1/$path" --json "{\"email\": \"eve@example.com\", \"password\": \"$PASSWORD\"}" | jq -e '.status == 403'
  done
}
after 'conclave setup' strangers_are_rejected

enroll_authenticator_app() {
  local app
  app=$(api POST users/me/factors/totp '{"label": "Phone"}')
  totp_secret=$(jq -r .secret <<< "$app")
  api POST "users/me/factors/$(jq -r .id <<< "$app")/confirm" "{\"code\": \"$(oathtool --totp --base32 "$totp_secret")\"}"
}

first_steps() {
  echo 'backup_folder = "backups"' >> node-1.toml
  kill "$(cat node-1.pid)" && wait "$(cat node-1.pid)"
  run_node 1
  eventually members_show '^3 voters, can lose 1'
  eventually compgen -G 'backups/*.backup'
  api POST clients '{"name": "Wiki", "redirect_uris": ["https://wiki.example.com/callback"]}' | jq -e --arg url "$URL" '.issuer == $url'
  api POST invitations '{"emails": ["ben@example.com"], "roles": ["admin"]}'
  email_to ben@example.com Fernway
  enroll_authenticator_app
  api PATCH settings '{"second_factor": {"required": true}, "confirm": true}'
}
before 'conclave login' first_steps

# A code works once, and the enrollment has used the current one.
print_credentials() {
  echo "$PASSWORD"
  oathtool --totp --base32 --now '+30 seconds' "$totp_secret"
}
rewrite URL=https://id.example.com "URL=$URL"
rewrite '--username maya' '--username maya --password-stdin < <(print_credentials)'

the_token_works() { api GET users/me | jq -e '.name == "maya"'; }
after 'conclave login' the_token_works
