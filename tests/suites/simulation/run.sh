#!/usr/bin/env bash
# More seeds of the simulations, and more damaged data directories.
#
#   tests/run simulation -- SEEDS [FIRST]    only the simulation of the cluster, so that a seed replays exactly: see seeds.sh
set -euo pipefail
cd "$(dirname "$0")/../../.."

[ "$#" = 0 ] || exec tests/suites/simulation/seeds.sh "$@"

CONCLAVE_SIM_SEEDS=100 cargo test --workspace --lib --locked simulation_loses_nothing
CONCLAVE_SIM_SEEDS=3 cargo test --workspace --lib --locked testing::membership
CONCLAVE_SIM_SEEDS=12 cargo test --workspace --test cluster --locked simulation::what_people_are_told
CONCLAVE_SIM_SEEDS=3 cargo test --workspace --test cluster --locked simulation::haste
CONCLAVE_SIM_SEEDS=40 cargo test --workspace --lib --locked provisioning::tests::simulation
CONCLAVE_TEST_ROT=400 cargo test --workspace --test real --locked rot::
tests/suites/simulation/seeds.sh 200 101
