# shellcheck shell=bash
runs_on_sample
rewrite 203.0.113.66 127.0.0.1

# The page promises that a help desk can do all of it.
prepare() {
  api POST roles '{"name": "first-line", "template": "help-desk"}'
  create_user supporter first-line
  create_user nora
  for _ in 1 2 3 4 5; do sign_in nora 'not her password' || true; done

  TOKEN=$(sign_in supporter)
  sign_in_cli
}

after 'user unlock' sign_in nora
