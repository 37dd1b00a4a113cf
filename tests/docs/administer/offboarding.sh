# shellcheck shell=bash
varies '[+-]\d\d:\d\d'
varies 'admin(@example\.com)?'
skip_in sample 'its applications that allow everyone would be listed too'

prepare() {
  create_scim_application
  sign_in_cli
  create_user tove.ek
  conclave group create Treasury
  conclave group add Treasury tove.ek

  provision_chat
  sign_in_to_crm
  conclave app create bank --name Bank --redirect-uri https://bank.example.com/callback --set 'access.groups=["Treasury"]'
  leaver_token=$(sign_in tove.ek)
}

provision_chat() {
  conclave app create chat --name Chat --redirect-uri https://chat.example.com/callback --set 'access.groups=["Treasury"]'
  conclave app provisioning set chat --scim-url http://127.0.0.1:8080/scim/v2 --token-file token.txt
  conclave app provisioning start chat
  eventually is_provisioned chat tove.ek
}

sign_in_to_crm() {
  local client=(-d client_id=crm -d redirect_uri=https://crm.example.com/callback) request code
  api POST clients '{"id": "crm", "name": "CRM", "type": "public", "redirect_uris": ["https://crm.example.com/callback"]}'

  request=$(browse -G "$URL/oidc/$ACCOUNT/authorize" "${client[@]}" "${CODE_REQUEST[@]}" -d scope=openid | form_value r)
  code=$(curl -sS -b "$SCRATCH/cookies" -D - "$URL/oidc/$ACCOUNT/sign-in" -d "r=$request" -d login=tove.ek -d "password=$PASSWORD" |
    code_of_redirect)
  curl -sS --fail-with-body "$URL/oidc/$ACCOUNT/token" "${client[@]}" "${CODE_EXCHANGE[@]}" -d "code=$code"
}

check_leaver() {
  grep 'Treasury > Chat' tove.ek.csv
  grep '"Bank","true".*"confirmed"' tove.ek-offboarding.csv
  TOKEN=$leaver_token api GET users/me > "$SCRATCH/rejection" || true
  jq -e '.status == 401' "$SCRATCH/rejection"
  api GET 'audit?action=user.offboarded' | jq -e '.items | length == 1'
}
after 'user access' check_leaver

create_contractors() {
  create_user noor
  create_user tomas
  conclave group create 'Incident response'
}
before '--expires' create_contractors
