# shellcheck shell=bash
runs_on_sample

prepare() {
  local user
  sign_in_cli
  conclave group create Treasury
  conclave app create ledger --name Ledger --redirect-uri https://ledger.example.com/callback --set 'access.groups=["Treasury"]'

  for user in tove jonas; do
    create_user "$user"
    conclave group add Treasury "$user"
  done
}

after 'review evidence' grep '"removed".*"Moved to Sales"' ledger-review.csv

repeats() { conclave review repeat "$REVIEW" --name 'Ledger, second quarter'; }
after 'review evidence' repeats
