# shellcheck shell=bash
prepare() { sign_in_cli; }

has_shorter_sessions() { api GET settings | jq -e '.session_lifetime_s == 28800 and .keep_signed_in_days == 0'; }
after 'session_lifetime_s' has_shorter_sessions
