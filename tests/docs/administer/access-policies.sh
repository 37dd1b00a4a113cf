# shellcheck shell=bash
prepare() {
  sign_in_cli
  create_user amara
  api POST clients '{"id": "payroll", "name": "Payroll"}'
}

use_other_commands() {
  conclave policy test --app payroll --user amara | grep '^Denied'
  conclave policy test --administration --address 203.0.113.7 | grep 'in one of its networks'
  conclave policy set mfa-outside --app payroll --require passkey | grep '(enforced)'
  conclave policy report-only mfa-outside | grep '(report_only)'
  conclave policy show mfa-outside --json | jq -e '.require == "phr"'
  { conclave policy enforce admin-networks --yes 2>&1 || true; } | grep 'lock you out'

  printf '\xef\xbb\xbf# Gateways\r\n192.0.2.1; 192.0.2.2\r\n' > ranges.txt
  conclave network set headquarters --file ranges.txt 2>&1 | grep 'no IPv6'
  conclave network show headquarters | grep '192.0.2.1/32, 192.0.2.2/32'

  conclave network set branch ::1 | grep '^Created'
  conclave network set branch ::2 | grep '^Updated'
  conclave network delete branch --yes

  conclave policy show recent-sign-in --json | jq -e '.max_age_s == 3600'
  { conclave policy set incomplete 2>&1 || true; } | grep -e '--all-apps|--administration'
  api PUT access-policies/recent-sign-in '{"applications": [], "require": "aal2"}'
  conclave policy show recent-sign-in 2>&1 | grep 'has no effect'

  conclave policy delete admin-networks --yes
  conclave network delete headquarters --yes
  conclave policy list --json | jq -e 'length == 2'
  conclave network list --json | jq -e 'length == 0'
}
after 'policy enforce' use_other_commands
