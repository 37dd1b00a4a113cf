# shellcheck shell=bash
runs_on_sample
prepare() { sign_in_cli; }

has_only_new_secret() { api GET clients/tracker/secrets | jq -e '[.items[].label] == ["Production"]'; }
after '--revoke' has_only_new_secret
