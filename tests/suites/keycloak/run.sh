#!/usr/bin/env bash
# Imports a realm of a real Keycloak, and compares who gets in, with which factors and with which claims.
# A difference fails the suite, unless a line of the import's report names it.
# The full run also switches keycloak-js and Spring Boot over, follows changes with `--update`, and goes back to Keycloak.
#
#   tests/run keycloak -- quick     compares with the export and the observations in recorded/, without Java
#   tests/run keycloak              builds the realm in Keycloak, which comes from Maven Central
#   tests/run keycloak -- record    the same, and refreshes recorded/
#
# PORT [19060] to PORT + 7, and the ports 1000 and 2000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
source "$here/tests/suites/ldap_source/slapd.sh"
source "$here/tests/suites/keycloak/keycloak.sh"
source "$here/tests/suites/keycloak/orders.sh"
mode=${1:-all}
[[ $mode =~ ^(quick|all|record)$ ]] || die "usage: $0 [quick|record]"
use_binary
suite=$here/tests/suites/keycloak
packages=(-r "$suite/requirements.txt")
[ "$mode" = quick ] || packages+=(-r "$here/scripts/clients/requirements-pages.txt")
install_python_packages "${packages[@]}"
export WORK=$work PORT=${PORT:-19060} PYTHONDONTWRITEBYTECODE=1 PYTHONUTF8=1
# Keycloak exits with a failure when it is stopped, which must not end the cleanup.
trap 'set +e; down' EXIT

step() { "$venv/bin/python" "$suite/main.py" "$1"; }
orders() { "$venv/bin/python" "$suite/orders_user.py" "$1"; }

ask_keycloak() {
  build_orders
  start_orders
  install_keycloak
  start_keycloak "$PORT"
  step build-realm
  step observe-keycloak
  orders register
  orders use
  stop_keycloak
  # Only now, because a user gets a persistent NameID at the first sign-in.
  kc export --optimized --realm demo --dir "$work/export"

  start_keycloak "$PORT"
  step change-keycloak
  stop_keycloak
  kc export --optimized --realm demo --dir "$work/changed" --users realm_file
}

stop_conclave() {
  kill "$dev_pid"
  wait "$dev_pid" || true
  dev_pid=
}

export_sample() {
  "$bin" dev --sample --nodes 1 --port "$PORT" --data-dir "$work/sample" > "$work/sample.log" 2>&1 < /dev/null &
  dev_pid=$!
  until_ok 900 grep -q Ctrl-C "$work/sample.log" || die "the sample company did not start: $(cat "$work/sample.log")"
  step export-sample
  stop_conclave
}

openssl genrsa -out "$work/client.key" 2048
load_slapd "$work" < "$suite/directory.ldif"
start_slapd "$work" "ldap://127.0.0.1:$((PORT + 7))" || die "slapd did not start"
printf '%s' "$slapd_pid" > "$work/pid-5"

if [ "$mode" = quick ]; then step load-recording; else ask_keycloak; fi
[ "$mode" != record ] || step save-recording
"$venv/bin/python" -m unittest discover --buffer --start-directory "$suite" --pattern test_compare.py

export CONCLAVE_RATE_LIMIT_{LOGIN,REFRESH,SERVICE,REGISTER,API}=off CONCLAVE_OUTBOUND_ALLOW=127.0.0.1
up "$PORT"
step move
step compare
[ "$mode" != quick ] || exit 0

orders use
step update
step change-conclave
step export-moved-realm
stop_conclave
export_sample

start_keycloak "$PORT"
use_kcadm
step go-back
step import-sample
step import-moved-realm
