# shellcheck shell=bash
runs_on_sample
prepare() {
  sign_in_cli
  api GET groups/Platform || api POST groups '{"name": "Platform"}'
}

is_invited() { api GET invitations | jq -e '.items[] | select(.name == "jonas" and .attributes.department == "Sales")'; }
after 'user invite' is_invited

delete_and_restore() {
  conclave user delete amara --restorable
  conclave user restore amara
  api GET users/amara | jq -e '.status == "disabled" and .deletion_due_at == null'
}
after 'user disable' delete_and_restore

needs_approval() { api GET settings | jq -e '.registration.open and .registration_needs_approval'; }
after 'registration.open' needs_approval
