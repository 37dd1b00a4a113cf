# shellcheck shell=bash
# A user whom a service account creates gets an account in the application, without a confirmation.
prepare() { provision_chat; }
program() { same active "$(hire)"; }
