# shellcheck shell=bash
runs_on_sample

prepare() { sign_in_cli; }

check_operator() { conclave operator list | grep 'operate .*break-glass'; }
after 'operator add' check_operator
