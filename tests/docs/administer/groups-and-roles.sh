# shellcheck shell=bash
runs_on_sample
prepare() {
  sign_in_cli
  create_user amara
}

lists_inherited_members() { conclave group users Staff | grep 'amara.*Infrastructure > Staff'; }
after 'group create Staff' lists_inherited_members
