# shellcheck shell=bash
# The `scopes` of an API grant nothing to other clients.
prepare() { create_notes_api; }
program() { same openid "$(request_notes_scope)"; }
