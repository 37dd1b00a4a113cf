# shellcheck shell=bash
prepare() {
  conclave admin create --username maya
  conclave admin create --username ben
}
