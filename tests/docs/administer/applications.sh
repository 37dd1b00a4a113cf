# shellcheck shell=bash
runs_on_sample

prepare() {
  sign_in_cli
  create_user amara
  api POST groups '{"name": "Accounting"}'
  api PUT groups/Accounting/members/users/amara
}

has_only_new_secret() { api GET clients/ledger/secrets | jq -e '[.items[].label] == ["Production"]'; }
after '--revoke' has_only_new_secret
