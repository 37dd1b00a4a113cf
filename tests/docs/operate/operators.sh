# shellcheck shell=bash

prepare() {
  conclave admin create --username maya
  conclave admin create --username ben
}

only_the_rescuer_was_added() {
  conclave operator list | grep '^operate  *rescue'
  if conclave operator list | grep ' ben '; then return 1; fi
}
after 'operator add rescue' only_the_rescuer_was_added
