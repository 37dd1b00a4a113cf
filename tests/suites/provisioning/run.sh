#!/usr/bin/env bash
# Three nodes provision scim2-server, django-scim2 and a second Conclave, through a proxy with vendors' rules and faults.
#
#   tests/run provisioning -- quick      a user's life in these three and AWS, a few faults, a killed leader
#   tests/run provisioning -- -k TEXT    only the tests with this text in their name
#
# SEEDS ["1 2 … 12"] are those of the property test. PATIENCE_S [120] limits each wait.
# PORT [18930] to PORT + 25, and the ports 1000 and 2000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
source "$here/tests/suites/ldap_source/slapd.sh"
use_binary
suite=$here/tests/suites/provisioning
first_port=${PORT:-18930}
install_python_packages -r "$suite/requirements.txt"

if [ "$*" = quick ]; then
  set -- -k Scim2Server.test_a_user_joins -k DjangoScim2.test_a_user_joins -k SecondConclave.test_a_user_joins \
    -k Aws.test_a_user_joins -k lost_response_to_a_new_user -k token_in_a_rejection -k killed_leader -k without_active
else
  export LDAP_URL=ldap://127.0.0.1:$((first_port + 7))
  { person amara change-me && person bo change-me; } | load_slapd "$work"
  start_slapd "$work" "$LDAP_URL" || die "slapd did not start"
  printf '%s' "$slapd_pid" > "$work/pid-5"
fi

export CONCLAVE_RATE_LIMIT_{LOGIN,REFRESH,SERVICE,REGISTER,API}=off CONCLAVE_OUTBOUND_ALLOW=127.0.0.1
# The tests search the logs for the token.
export CONCLAVE_LOG_LEVEL=info,conclave=debug
up "$first_port"
WORK=$work VENV=$venv PORT=$first_port URLS="${urls[*]}" NODE_PIDS="$(pid_of 1) $(pid_of 2) $(pid_of 3)" \
  PYTHONDONTWRITEBYTECODE=1 python3 -m unittest discover --verbose --start-directory "$suite" "$@"
