# shellcheck shell=bash
runs_on_sample
rewrite https://sso.acme.example http://127.0.0.1:8080/acme
prepare() { sign_in_cli; }
