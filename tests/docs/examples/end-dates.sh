# shellcheck shell=bash
varies '[+-]\d\d:\d\d'

prepare() {
  sign_in_cli
  create_user tomas
  api POST groups '{"name": "Incident response"}'
}

has_end_date() { api GET users/tomas/groups | jq -e '.items[0].expires_at | startswith("2036-03-31T17:00")'; }
after 'users/tomas' has_end_date

has_no_end_date() { api GET users/noor | jq -e '.expires_at == null'; }
after 'expires never' has_no_end_date
