# shellcheck shell=bash

prepare() {
  sign_in_cli
  create_user ivan
  sign_in ivan
  ! sign_in ivan 'not his password'
}
