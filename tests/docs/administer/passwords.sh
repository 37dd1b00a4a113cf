# shellcheck shell=bash
prepare() {
  sign_in_cli
  create_user amara
  printf '%s\n' 5BAA61E4C9B93F3F0682250B6CF8331B7EE68FD8:9545824 B1B3773A05C0ED0176787A4F1574FF0075F7521E:3 > pwned-passwords.txt
}
after /password-reset email_to amara@example.com '/link'
after 'passwords index' test -s breached.index
