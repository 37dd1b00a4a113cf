# shellcheck shell=bash
# The harness restores its sample from a backup, which drops failed sign-ins.
own_nodes
# The numbers of audit records and of recent hires depend on the time of day.
varies '\b\d{5}\b' '\d+(?= users)'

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
after '--dry-run' check_api

check_evidence() {
  grep kenji.tanaka evidence/administrators.csv
  grep 'Platform > Vault' evidence/vault.csv
  grep 'Cloud access' evidence/configuration.yaml
  jq -e 'length > 0' evidence/group-changes.json
  jq -e .hash evidence/audit-head.json
}
after 'mkdir evidence' check_evidence
