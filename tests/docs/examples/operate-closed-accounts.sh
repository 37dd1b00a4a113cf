# shellcheck shell=bash
skip_in setup 'the account default has no root user, and cannot be closed'
prepare() { api DELETE users/me; }
