# shellcheck shell=bash
prepare() { api DELETE users/me; }
