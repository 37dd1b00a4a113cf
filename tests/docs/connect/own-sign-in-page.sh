# shellcheck shell=bash
prepare() { sign_in_cli; }
