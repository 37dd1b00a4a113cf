# shellcheck shell=bash
runs_on_sample
prepare() { sign_in_cli; }
