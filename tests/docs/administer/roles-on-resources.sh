# shellcheck shell=bash
prepare() {
  create_user amara
  api POST groups '{"name": "Legal"}'
  api POST roles '{"name": "editor", "permissions": ["record:read", "record:write"]}'
}
