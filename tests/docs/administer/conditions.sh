# shellcheck shell=bash
prepare() {
  sign_in_cli
  create_user amara
  api POST roles '{"name": "cashier", "permissions": ["order:refund", "invoice:write"]}'
  conclave api PUT users/amara/roles/cashier
}

is_decided() { conclave access explain --user amara "${@:2}" --json | jq -e ".code == \"$1\""; }
check_limit() {
  is_decided granted refund order/7 --with action.amount=500
  is_decided condition_failed refund order/7 --with action.amount=501
  is_decided condition_failed refund order/7
}
after 'role create' is_decided granted refund order/7
after 'state enforced' check_limit
after resources/invoice/42 is_decided condition_failed write invoice/42 --with resource.status=open
