# shellcheck shell=bash
# The harness restores its sample from a backup, which drops failed sign-ins.
own_nodes

# The page promises that an auditor can do all of it.
prepare() {
  start_dev --nodes 1
  URL=http://localhost:8080
  ACCOUNT=default
  TOKEN=$(sign_in "$ADMIN")

  create_user reviewer auditor
  TOKEN=$(sign_in reviewer)
  sign_in_cli
}

check_api() {
  api GET clients/aws/users | jq -e 'any(.items[].paths[]; .text == "Platform > Cloud access > AWS")'
  api GET 'administrators?without_mfa=true' | jq -e 'any(.items[]; .user.name == "kenji.tanaka")'
  api GET users/grace.liu/access | jq -e 'any(.applications[]; .name == "Vault")'
  api GET users/carla.rossi/sign-in-failures | jq -e 'any(.failures[]; .cause == "not_allowed")'
  api POST access/preview '{"actions": [{"action": "delete_group", "group": "Platform"}]}' |
    jq -e --argjson members "$(conclave group users Platform | wc -l)" 'any(.differences[]; .id == "aws" and .lost.users == $members)'
}
after 'user access' check_api

check_cli() {
  conclave user administrators --without-mfa | grep 'kenji.tanaka.*IT admins > role administrator'
  conclave user sign-in-failures carla.rossi | grep 'Not in any group or role that Vault allows'
  conclave audit list --user carla.rossi --action group.remove-member | grep 'Ben Novak removed Carla Rossi from the group Platform'
  conclave group delete Platform --dry-run | grep '1 user keeps it through the group Data: grace.liu'
}
after 'user access' check_cli

check_evidence() {
  grep kenji.tanaka evidence/administrators.csv
  grep 'Platform > Vault' evidence/vault.csv
  grep 'Cloud access' evidence/configuration.yaml
  jq -e 'length > 0' evidence/group-changes.json
  jq -e .hash evidence/audit-head.json
}
after 'mkdir evidence' check_evidence
