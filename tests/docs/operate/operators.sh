# shellcheck shell=bash

# Only the first administrator is an operator, and setup has created one.
[ "$MODE" != setup ] || rewrite 'operate  maya' 'operate  admin'

prepare() {
  conclave admin create --username maya
  conclave admin create --username ben
}
