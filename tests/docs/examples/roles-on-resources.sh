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

has_children() { api GET 'resources/record?parent=project/7' | jq -e "[.items[].id] == $1"; }
after 'resource set' has_children '["43"]'
after 'POST transactions' has_children '["43", "44"]'
