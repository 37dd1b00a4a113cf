#!/usr/bin/env bash
# Figures of real nodes on this machine, most as a ratio to something known that is measured in the same run, in turns.
# Absolute figures of a shared machine mean nothing alone.
#
#   scripts/bench.sh              lists the benchmarks
#   scripts/bench.sh NAME...      runs them; figures also go to target/bench/NAME.json
#   scripts/bench.sh plot         puts those into docs/internals/performance.md, if all of that page are of one binary
#
# BIN is the program; without that it is built as for the image. What is missing is installed: wrk, argon2, etcd,
# openssl and faketime by apt-get, the server that has_permission is compared with by pip, below target/bench. Only what
# the named benchmarks use is installed or built. Ports from PORT (18080) on. More or less is measured by
#
#   SPAN      seconds of each measurement (5)             TIMES   how often gap kills and handover steps down (10)
#   ROUNDS    how often each is taken (3)                 COUNT   revocations (300)
#   SIZES     users for growth (1000,10000,100000)        TOKENS  new ones for each round of introspect (20000)
#   ACCOUNTS  the same of accounts (10,1000,10000)        USERS   for large (100000), console, import and LARGE=1 idle (1000000)
#   FEEDS     event feeds for console (10000)             MEMBERS of the large group, for scim (100000)
#   RECORDS   of the audit log, for history (1000000,10000000); these alone take a quarter of an hour to write, or more
#
# mixed is the headline figure: the highest arrival rate with a p99 of 250 ms for sign-ins and 20 ms for the rest. The
# rate must hold for ROUNDS times SPAN. A wrong response fails the run. With OLD=FILE, that binary takes turns with ours.
#
# company fills two accounts of one node with SIZES (30000,300000) users. It times LDAP searches, SCIM pages and user
# searches; then every GET route and page, and prints those that grow; then another account's writes while the group
# and the role that everybody has are deleted. With OLD=FILE, it repeats all but the routes for that binary.
#
# join fills a node with USERS (3000000) and restarts it. Then a second node joins, under RATE (300) requests a second.
# With OLD=FILE, that binary fills and restarts first. FILLED=DIRECTORY keeps the data, so that later runs do not fill.
#
# scale_users and scale_accounts (both: scale) put the mixed load, saturated, on a large and a small cluster.
#
#   USERS     on one node (10000000), which needs 10 GB   ACCOUNTS  on three nodes (100000); 1 in 100 has OpenID keys
#   FILL_S    go on with what exists after so long        IDLE_S    seconds in which idle CPU time is measured (30)
#   SESSIONS  with which the load begins (12000; at most 1000 for scale_users)
#
# burst makes CHANGES (470000), restarts the node two days later, and watches its memory for at most REST_S (600). For
# that clock, BIN must be linked dynamically, as `cargo build --release --features jemalloc` does.
#
# groups also compares checks of a user without groups with those of an earlier release, if OLD=FILE is its binary.
# import_rate does the same for an import of USERS (1000000), and gap for the pause after a killed leader.
# So do decisions, keycloak, leases, rolling, and writes with its WRITERS (1,16,64,256).
# bindings compares a node that has BINDINGS (1000000) role bindings with one that has 1000.
#
# decisions compares AuthZEN evaluations with those of OPA's server, which micromamba installs from conda-forge. Its large
# account has BINDINGS (1000000), RESOURCES (100000) and USERS (100000). PARTS selects among the comparisons that
# scripts/bench/decisions.py lists. For a quick trial, also of a development build:
#
#   BIN=FILE SPAN=1 ROUNDS=1 BINDINGS=2000 RESOURCES=1000 USERS=1000 scripts/bench.sh decisions
#
# backup uploads to MinIO, also from conda-forge. It restores USERS (1000000) and CHANGES (100000) after their full backup.
#
# access lists the users of applications, groups and roles among USERS (300000), and exports them as CSV.
#
# provisioning disables users while an application is idle, and during a first sync of USERS (100000), for at most SYNC_S (90).
# Then it syncs LIMITED_USERS (1000; 0 for none) at 5 requests a second, which takes about twelve minutes.
#
# end_dates lets MEMBERS (100000) memberships expire at one moment. With OLD=FILE, it also compares checks with that binary's.
#
# governance starts a review of ITEMS (50000), opens its pages, approves COUNT requests, and closes the review.
#
# policies compares an account at the limits of access policies with one that has none, and that with OLD=FILE.
#
# status_list revokes COUNT of SESSIONS (10000) tokens, of /v1 and then of OIDC, which the Python SDK validates offline.
#
# ldap compares searches with those of slapd, which gets a copy of the tree with its USERS (100000).
#
# credentials measures the memory of LIVE (100000) tokens, then rates. With BESIDE=FILE, it does so for that binary too.
#
# regions runs Conclave and etcd in network namespaces, with round trips of 70, 100 and 150 ms. It kills each leader TIMES
# times, and lets a follower catch up ROUNDS times. It requires root, and so does leases, which uses the same links.
#
# keycloak runs the Keycloak of the migration suite, which Maven installs, on PostgreSQL from conda-forge. Before it is
# measured, Keycloak gets the same loads for WARM_UP_S (600). At the end, both restart with USERS (1000000).
#
# Users bring their hashes with them, so that some 10,000 are made in a second.
set -euo pipefail
source "$(dirname "$0")/lib.sh"
venv=$here/target/bench/venv
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=$here/scripts/faults

names=" $* "
# Whether one of these benchmarks is named.
runs() {
  local name
  for name in "$@"; do [[ $names != *" $name "* ]] || return 0; done
  return 1
}

# Debian starts etcd as it installs it.
install_tools() {
  local missing=() was_there=1
  command -v wrk > /dev/null || missing+=(wrk)
  if runs regions leases; then hash ip nft curl 2> /dev/null || missing+=(iproute2 nftables curl); fi
  if runs writes regions; then
    command -v etcd > /dev/null || { was_there= && missing+=(etcd-server); }
    command -v etcdctl > /dev/null || missing+=(etcd-client)
  fi
  if runs credentials; then command -v openssl > /dev/null || missing+=(openssl); fi
  if runs burst; then command -v faketime > /dev/null || missing+=(faketime); fi
  if runs ldap ldap_sync; then [ -x /usr/sbin/slapd ] && command -v ldapsearch > /dev/null || missing+=(slapd ldap-utils); fi
  command -v argon2 > /dev/null || missing+=(argon2)
  [ "${#missing[@]}" -gt 0 ] || return 0
  command -v apt-get > /dev/null || die "these are missing: ${missing[*]}"
  { apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "${missing[@]}"; } > /dev/null 2>&1 ||
    die "apt-get does not install ${missing[*]}: are you root?"
  [ -n "$was_there" ] || service etcd stop > /dev/null 2>&1 || true
}

command -v python3 > /dev/null || die "this needs Python 3"
if [ $# -gt 0 ] && [ "$*" != plot ]; then
  install_tools
  if runs has_permission && [ ! -x "$venv/bin/waitress-serve" ]; then
    python3 -m venv "$venv" || die "this needs the venv of Python"
    "$venv/bin/pip" install --quiet --disable-pip-version-check 'auth==3.7.1' waitress
  fi
  if runs status_list; then
    python3 -m venv "$here/target/bench/sdk" || die "this needs the venv of Python"
    "$here/target/bench/sdk/bin/pip" install --quiet --disable-pip-version-check "$here/src/sdk/python"
  fi
  if runs decisions; then from_conda opa=1.17.0; fi
  if runs keycloak; then
    # shellcheck source=tests/suites/keycloak/keycloak.sh
    source "$here/tests/suites/keycloak/keycloak.sh"
    download_keycloak
    use_java
    from_conda postgresql=17
    export KEYCLOAK_HOME=$keycloak_home
  fi
  if runs backup && ! command -v minio > /dev/null; then from_conda minio-server=2025.01.20.14.49.07; fi
  [ -n "${BIN:-}" ] || "$here/scripts/image.sh" binary
fi
examples=()
if runs check introspect oidc; then examples+=(--example bare); fi
if runs passwords oidc; then examples+=(--example hashes); fi
if runs introspect; then examples+=(--example eddsa); fi
if runs oidc saml; then examples+=(--example signatures); fi
if runs history; then examples+=(--example history); fi
if runs plot; then examples+=(--example plot); fi
[ "${#examples[@]}" -eq 0 ] || (cd "$here" && cargo build --quiet --release --locked -p conclave --features bench,jemalloc "${examples[@]}")
if runs ldap; then (cd "$here" && cargo build --quiet --release --locked -p conclave-ldap --features bench --example ldap_load); fi
export BIN=${BIN:-$here/target/release/conclave}
hub=()
if runs regions leases; then hub=("$here/scripts/faults/network.sh" run); fi
rm -r "$work"
exec "${hub[@]}" python3 "$here/scripts/bench/main.py" "$@"
