# shellcheck shell=bash
runs_on_sample

prepare() {
  sign_in_cli
  conclave user create raj@globex.example --password-stdin <<< "$PASSWORD"
}

# The sample has a customer with this slug.
rewrite acme umbrella

after 'invitations create' email_to ana@umbrella.example
before 'members remove' conclave organization members add umbrella raj@globex.example --role project-editor

is_forbidden() { { api "$@" || true; } | jq -e '.status == 403'; }

# What the page says of a manager, before and after she leaves.
manager_reaches_only_her_group_until_she_leaves() {
  local manager
  create_user initech-lead
  conclave group add initech-managers initech-lead
  manager=$(sign_in initech-lead)

  CONCLAVE_TOKEN=$manager conclave group add customer-initech raj@globex.example
  TOKEN=$manager is_forbidden GET users
  TOKEN=$manager is_forbidden POST users/raj@globex.example/disable

  conclave group remove initech-managers initech-lead
  ! CONCLAVE_TOKEN=$manager conclave group add customer-initech initech-lead
}
after 'role create initech-manager' manager_reaches_only_her_group_until_she_leaves
