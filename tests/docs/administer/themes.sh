# shellcheck shell=bash
prepare() {
  sign_in_cli
  printf '\x89PNG\r\n\x1a\n' > logo.png
}
