# shellcheck shell=bash
# What the programs in the releases' directories share. Each is a sidecar, as tests/suites/guide/pages.sh describes: the release
# runs `prepare`, and `program` runs after the upgrade. Each must pass with the release itself as BIN.

# same EXPECTED ACTUAL
same() { [ "$1" = "$2" ] || { echo "expected: $1"; echo "     got: $2"; return 1; }; }

# Installs the TypeScript SDK, and writes conclave.js, which exports a client of the administrator.
install_sdk() {
  echo '{"type": "module"}' > package.json
  npm install --offline --no-audit --no-fund "$TARBALL"
  sign_in_cli
  cat > conclave.js << 'EOF'
import { Client } from "conclave-iam";

const { CONCLAVE_URL: url, CONCLAVE_ACCOUNT: account, CONCLAVE_TOKEN: token } = process.env;
export const conclave = new Client({ url, account, token });
EOF
}

# Compiles the TypeScript on standard input.
compile() {
  cat > program.ts
  "$MODULES/.bin/tsc" --strict --noEmit --target ES2020 --module Node16 program.ts
}

# Provisions an application that has no inactive account. Sets $HR to the token of a service account that manages users.
provision_chat() {
  local key
  create_scim_application
  sign_in_cli
  conclave app create chat --name Chat --redirect-uri https://chat.example.com/callback
  conclave app provisioning set chat --scim-url http://127.0.0.1:"${URL##*:}"/scim/v2 --token-file token.txt
  conclave app provisioning start chat

  api POST roles '{"name": "hr", "permissions": ["iam:users:write"], "manages": "all"}'
  key=$(api POST service-accounts '{"name": "hr", "roles": ["hr"]}' | jq -c '{api_key}')
  HR=$(curl -fsS "$URL/v1/accounts/$ACCOUNT/service-accounts/sign-in" --json "$key" | jq -er .access_token)
}

# The service account creates a user. Prints their state in the application, once that is decided.
hire() {
  TOKEN=$HR create_user ida > /dev/null
  eventually print_decided_state
  print_decided_state
}

print_decided_state() {
  api GET clients/chat/provisioning/users | jq -er '.items[] | select(.login == "ida") | .state | select(. != "pending")'
}

# Opens dynamic registration, and creates an API with a scope and a user who has its permission.
create_notes_api() {
  api PATCH openid '{"registration": "open"}'
  api POST clients '{"id": "notes", "name": "Notes", "resources": ["https://notes.example.com"], "scopes": ["notes:write"]}'
  api POST roles '{"name": "writer", "permissions": ["notes:write"]}'
  create_user maya writer
}

# A dynamic client requests that scope. Prints the scopes that it gets.
request_notes_scope() {
  local pages=$URL/oidc/$ACCOUNT client request code
  client=$(curl -fsS "$pages/register" --json '{"redirect_uris": ["cursor://callback"], "token_endpoint_auth_method": "none"}' | jq -er .client_id)
  request=$(browse -G "$pages/authorize" -d "client_id=$client" -d redirect_uri=cursor://callback -d scope=openid+notes:write \
    -d resource=https://notes.example.com "${CODE_REQUEST[@]}" | form_value r)
  request=$(browse "$pages/sign-in" -d "r=$request" -d login=maya -d "password=$PASSWORD" | form_value r)
  code=$(curl -sS -b "$SCRATCH/cookies" -D - "$pages/consent" -d "r=$request" -d answer=allow | code_of_redirect)
  curl -sS "$pages/token" -d "client_id=$client" -d "code=$code" "${CODE_EXCHANGE[@]}" | jq -r '.scope | split(" ") | sort | join(" ")'
}

# Imports a CSV file with a column "End date". Prints the status of its users.
import_end_dates() {
  sign_in_cli
  printf '%s\n' 'username,email,End date' ida,ida@example.com,2020-01-01 ben,ben@example.com,Q3 > users.csv
  conclave import users.csv --yes >&2 || true
  api GET users | jq -r '[.items[] | select(.is_root | not) | "\(.name) \(.status)"] | sort | join(", ")'
}

# Creates a provider that enforces SSO for example.com, and a user who is not linked to it. The node itself is its issuer.
create_exclusive_provider() {
  create_user ida
  api POST clients '{"id": "wiki", "name": "Wiki", "redirect_uris": ["https://wiki.example.com/callback"]}'
  api POST identity-providers "$(jq -n --arg issuer "$URL/oidc/$ACCOUNT" '{id: "corp", name: "Corp", kind: "oidc", issuer: $issuer,
    client_id: "corp", client_secret: "the secret of Corp", domains: ["example.com"], exclusive: true}')"
}

# That user enters her email address and password. Prints whether she is sent to the application or the provider.
enter_password() {
  local pages=$URL/oidc/$ACCOUNT request response
  request=$(browse -G "$pages/authorize" -d client_id=wiki -d redirect_uri=https://wiki.example.com/callback -d scope=openid \
    "${CODE_REQUEST[@]}" | form_value r)
  response=$(curl -sSi -b "$SCRATCH/cookies" "$pages/sign-in" -d "r=$request" -d login=ida@example.com -d "password=$PASSWORD")
  case $response in
    *'https://wiki.example.com/callback?code='*) echo application ;;
    */providers/corp/start*) echo provider ;;
    *) echo "$response" ;;
  esac
}
