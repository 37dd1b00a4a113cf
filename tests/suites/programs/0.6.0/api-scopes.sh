# shellcheck shell=bash
# Dynamic clients get the `scopes` of an API.
prepare() { create_notes_api; }
program() { same 'notes:write openid' "$(request_notes_scope)"; }
