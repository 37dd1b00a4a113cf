# shellcheck shell=bash
runs_on_sample
prepare() {
  sign_in_cli
  create_user amara
  api POST groups '{"name": "Legal"}'
  api POST roles '{"name": "record-editor", "permissions": ["record:read", "record:write"]}'
}

may_write() { api POST check '{"user": "amara", "permission": "write", "resource": {"type": "record", "id": "42"}}' | jq -e ".allowed == $1"; }
after 'api DELETE' may_write false
after 'POST transactions' may_write true
