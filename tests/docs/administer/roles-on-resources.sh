# shellcheck shell=bash
runs_on_sample
prepare() {
  sign_in_cli
  create_user amara
  api POST roles '{"name": "record-editor", "permissions": ["record:read", "record:write"]}'
}

may_write() { api POST check '{"user": "amara", "permission": "write", "resource": {"type": "record", "id": "42"}}' | jq -e ".allowed == $1"; }
after '"on": "record/42"' may_write true
after 'resource delete' may_write false
