# shellcheck shell=bash

prepare() {
  python3 -m pip install --quiet --no-compile --target "$SCRATCH/packages" "$PROJECT/src/sdk/python"
  export PYTHONPATH=$SCRATCH/packages CONCLAVE_URL=$URL CONCLAVE_ACCOUNT=$ACCOUNT CONCLAVE_TOKEN=$TOKEN
}
