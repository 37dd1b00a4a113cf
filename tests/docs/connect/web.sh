# shellcheck shell=bash
runs_on_sample

prepare() {
  sign_in_cli
  ensure_role engineer
  create_user maya engineer
}

sign_in_and_out() {
  eventually curl -s http://127.0.0.1:8085
  hosted_sign_in http://127.0.0.1:8085 maya |
    jq -e '.sub and .preferred_username == "maya" and .email == "maya@example.com" and .roles == ["engineer"]'
  browse http://127.0.0.1:8085/sign-out | grep 'name="password"'
}
after handbook.py sign_in_and_out
