# shellcheck shell=bash
prepare() { sign_in_cli; }
after 'python3 verify.py' eventually curl -s http://127.0.0.1:8088
