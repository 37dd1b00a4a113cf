# shellcheck shell=bash
# A user whom a service account creates is held, because the application may overwrite a hidden account.
prepare() { provision_chat; }
program() { same held "$(hire)"; }
