# shellcheck shell=bash

prepare() {
  create_user ivan
  sign_in ivan
  ! sign_in ivan 'not his password'
}
