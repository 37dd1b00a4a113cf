# shellcheck shell=bash
prepare() {
  sign_in_cli
  create_user amara
}

# What the page says in prose.
check_claims() {
  [ "$(conclave access resources --user amara read record)" = $'record/42\nrecord/43' ]
  [ "$(conclave access actions --user amara record/42)" = read ]
  conclave access subjects read record/42 | grep -x amara

  curl -fsS "$URL/access/v1/evaluation" -H "Authorization: Bearer $TOKEN" --json '{
    "subject": {"type": "user", "id": "amara", "properties": {"role": "admin"}},
    "action": {"name": "write"},
    "resource": {"type": "record", "id": "42", "properties": {"owner": "amara"}},
    "context": {"approved": true}
  }' | jq -e '.decision == false'
}
after search/resource check_claims
