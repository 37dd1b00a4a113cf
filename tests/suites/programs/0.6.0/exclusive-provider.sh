# shellcheck shell=bash
# An `exclusive` provider gets every email address of its domains.
prepare() { create_exclusive_provider; }
program() { same provider "$(enter_password)"; }
