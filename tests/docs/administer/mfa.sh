# shellcheck shell=bash
prepare() {
  sign_in_cli
  ensure_role engineer
  create_user maya engineer
}
