#!/usr/bin/env bash
# Sends every read to a node with 1 GiB, in accounts that are at several limits at once, and serves another account meanwhile.
#
#   tests/run budgets -- quick            a tenth of the groups, and each slow request once
#   tests/run --release budgets           all limits, each slow request eight times at once, and the figures
#   tests/run budgets -- quick TEXT       only the requests with this text in their route
#
# PORT [19230] is the node's port.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary

export CONCLAVE_RATE_LIMIT_{LOGIN,REFRESH,SERVICE,REGISTER,API}=off CONCLAVE_{,ORGANIZATION_}OUTBOUND_ALLOW=127.0.0.1
export CONCLAVE_KEYSTONE_ACCESS_TOKEN_LIFETIME=1h
# The defaults on a machine with 1 GiB.
export CONCLAVE_MAX_READ_BYTES=$((160 << 20)) CONCLAVE_MAX_OUTBOUND_BYTES=$((256 << 20))
# Without jemalloc, each arena of the C library keeps what was freed, and their number depends on the processors.
export MALLOC_ARENA_MAX=2
up "${PORT:-19230}" 1

export PASSWORD='seven kettles on a shelf'
config=(--config "$work/dev/node-1.toml")
"$bin" admin create --username olga --password-stdin "${config[@]}" <<< "$PASSWORD" > /dev/null
"$bin" operator add olga "${config[@]}" > /dev/null

BIN=$bin CONFIG=$work/dev/node-1.toml python3 -B "$here/tests/suites/budgets/main.py" "http://localhost:$port" "$(pid_of 1)" "${@:-full}"
