# shellcheck shell=bash
# A user who is not linked to an `exclusive` provider signs in with her password.
prepare() { create_exclusive_provider; }
program() { same application "$(enter_password)"; }
