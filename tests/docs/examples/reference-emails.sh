# shellcheck shell=bash
prepare() {
  create_user amara
  api PATCH settings '{"sign_in_by_mail": true}'
}

read_code() { CODE=$(email_to amara@example.com 'code to sign in' | grep -Ex '[0-9]{8}'); }
before sign-in/email/code read_code
after amara.diallo email_to amara.diallo@example.com
