# shellcheck shell=bash
rewrite 203.0.113.66 127.0.0.1

prepare() {
  api POST roles '{"name": "first-line", "template": "help-desk"}'
  create_user supporter first-line
  create_user amara
  create_user nora
  for _ in 1 2 3 4 5; do sign_in nora 'not her password' || true; done
  printf '%s\n' 5BAA61E4C9B93F3F0682250B6CF8331B7EE68FD8:9545824 B1B3773A05C0ED0176787A4F1574FF0075F7521E:3 > pwned-passwords.txt

  # A help desk can do all but the settings.
  sign_in_cli
  CONCLAVE_TOKEN=$(sign_in supporter)
  export CONCLAVE_TOKEN
}

after 'user unlock' sign_in nora
after 'user recover' email_to amara@example.com '/link'
before passwords.own sign_in_cli
after 'passwords index' test -s breached.index
