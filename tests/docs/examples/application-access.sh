# shellcheck shell=bash
runs_on_sample
prepare() {
  sign_in_cli
  create_user amara
  api POST groups '{"name": "Accounting"}'
  api PUT groups/Accounting/members/users/amara
  api POST clients '{"id": "ledger", "name": "Ledger", "redirect_uris": ["https://ledger.example.com/callback"]}'
}

has_tile() { api GET users/amara/applications | jq -e '.items[] | select(.description == "Invoices and budgets")'; }
after 'launcher.description' has_tile
