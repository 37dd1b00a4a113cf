# shellcheck shell=bash
runs_on_sample

prepare() {
  sign_in_cli
  conclave group create customer-globex
  conclave user create raj@globex.example --group customer-globex --password-stdin <<< "$PASSWORD"
}

after '--invite' email_to ana@acme.example

is_forbidden() { { api "$@" || true; } | jq -e '.status == 403'; }

# What the page says of a manager.
manager_reaches_only_acme() {
  local globex manager
  globex=$(api GET groups/customer-globex | jq -er .id)
  create_user acme-lead acme-manager
  manager=$(sign_in acme-lead)

  CONCLAVE_TOKEN=$manager conclave group add customer-acme raj@globex.example
  conclave app create portal --redirect-uri https://portal.example.com/callback --set shared_groups=all \
    --set 'claims=[{"name": "customers", "from": "groups", "list": true}]'
  conclave app preview portal --user raj@globex.example --json | jq -e '.id_token.customers | length == 2'

  local TOKEN=$manager
  is_forbidden GET users
  is_forbidden GET identity-providers
  is_forbidden GET "groups/$globex/members"
  is_forbidden POST users/raj@globex.example/disable
  is_forbidden PUT users/raj@globex.example/password '{"new_password": "teapot under the stairs"}'
  is_forbidden POST invitations '{"emails": ["new@acme.example"], "groups": ["customer-globex"]}'
}
after 'role create acme-manager' manager_reaches_only_acme

# The reason for the page's warning about SCIM keys.
scim_client_reads_other_customers() {
  local key
  key=$(api POST directories '{"name": "acme", "trusted_domains": ["acme.example"]}' | jq -er .api_key)
  curl -fsS -G "$URL/scim/v2/Users" -H "Authorization: Bearer $key" --data-urlencode 'filter=userName eq "raj@globex.example"' |
    jq -e '.totalResults == 1'
}
after 'role create acme-manager' scim_client_reads_other_customers

# The reason for the page's order of the two removals.
only_the_role_ends_a_manager() {
  local manager
  manager=$(sign_in acme-lead)
  CONCLAVE_TOKEN=$manager conclave group add customer-acme acme-lead

  conclave role unassign acme-manager acme-lead
  conclave group remove customer-acme acme-lead
  ! CONCLAVE_TOKEN=$manager conclave group add customer-acme acme-lead
}
after 'role unassign' only_the_role_ends_a_manager
