# shellcheck shell=bash
runs_on_sample
prepare() {
  create_user amara
  create_user jonas
  LEAD_TOKEN=$(sign_in amara)
  export LEAD_TOKEN
}
