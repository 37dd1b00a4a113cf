# shellcheck shell=bash
runs_on_sample
prepare() {
  create_user amara
  api POST groups '{"name": "Legal"}'
  api POST roles '{"name": "record-editor", "permissions": ["record:read", "record:write"]}'
}
