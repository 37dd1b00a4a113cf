# shellcheck shell=bash
skip_in sample 'the page shows the configurations of the console, for a client wiki'

prepare() { sign_in_cli; }
