# shellcheck shell=bash
prepare() {
  create_user amara
  create_user jonas
  LEAD_TOKEN=$(sign_in amara)
  export LEAD_TOKEN
}
