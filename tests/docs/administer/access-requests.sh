# shellcheck shell=bash disable=SC2016
runs_on_sample
rewrite 'conclave request create' 'CONCLAVE_TOKEN=$(sign_in tove) conclave request create'

prepare() {
  local group
  sign_in_cli
  for group in Treasury 'Ledger editors' Responders 'Production admins'; do conclave group create "$group"; done
  create_user tove
  conclave group add Treasury tove
}

is_exported() { conclave request list --group 'Ledger editors' --csv | grep '"approved".*"Year-end closing".*"Today only"'; }
after 'request approve' is_exported
