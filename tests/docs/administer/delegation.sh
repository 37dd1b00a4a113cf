# shellcheck shell=bash
runs_on_sample
prepare() {
  sign_in_cli
  create_user amara
  create_user jonas
}

add_as_lead() { CONCLAVE_TOKEN=$(sign_in amara) conclave group add Checkout jonas; }
after 'checkout-lead amara' add_as_lead

invite_as_lead() { CONCLAVE_TOKEN=$(sign_in amara) conclave user invite ida@example.com --group Checkout; }
after iam:users:invite invite_as_lead
