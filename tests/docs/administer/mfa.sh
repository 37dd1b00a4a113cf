# shellcheck shell=bash
needs oathtool

prepare() {
  api POST roles '{"name": "engineer", "permissions": []}'
  create_user maya engineer
}
