#!/usr/bin/env bash
# The examples of docs/migrate/compatible-apis.md and of the older systems' own READMEs, against a fresh cluster of three real
# processes, each page once on each node. Fails on any difference from what a page says is printed.
# The clients themselves (httpx, auth) come from PyPI.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary

# The versions that the pages were written for; 2.0.0 is the last auth whose client is the README's.
install_python_packages 'httpx==0.28.1' 'auth==2.0.0'

export CONCLAVE_BOOTSTRAP_ADMIN_USERNAME=boss CONCLAVE_BOOTSTRAP_ADMIN_EMAIL=boss@example.com
CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD=$(od -An -N18 -tx1 /dev/urandom | tr -d ' \n')Aa!
export CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD
up "${PORT:-18180}"
KEYSTONE_ADMIN=$CONCLAVE_BOOTSTRAP_ADMIN_USERNAME KEYSTONE_PASSWORD=$CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD
export KEYSTONE_ADMIN KEYSTONE_PASSWORD

# What the page on KatamariIAM calls setting up: a program with a key that may manage users and roles.
base=${urls[0]}/v1/accounts/default
signed_in() {
  token=$(ask POST "$base/sign-in" '' "{\"login\":\"$KEYSTONE_ADMIN\",\"password\":\"$KEYSTONE_PASSWORD\"}" | member access_token)
  [ -n "$token" ]
}
until_ok 20 signed_in || die "the first administrator does not sign in"
signed_in
CONCLAVE_API_KEY=$(expect 201 POST "$base/service-accounts" "$token" '{"name":"katamari","roles":["admin"]}' | member api_key)
CONCLAVE_URLS=$(IFS=,; printf '%s' "${urls[*]}")
export CONCLAVE_API_KEY CONCLAVE_URLS
say "three nodes, their first administrator, and a key for a program"

export PATH=$venv/bin:$PATH PYTHONPATH=$here/scripts/coming_from PYTHONDONTWRITEBYTECODE=1
python3 "$here/tests/suites/guide/main.py" --binary "$bin" --port "$port" --running-nodes 3 \
  "$here"/docs/migrate/compatible-apis.md "$here"/tests/docs/examples/{katamari-iam,keystone,rodmena-auth,root-and-iam-user}.md
say "coming from older systems: all pages hold on all nodes"
