#!/usr/bin/env bash
# Tests the Python SDK.
#
#   tests/suites/sdk/python.sh          all: ruff, mypy and all tests; then `oldest`
#   tests/suites/sdk/python.sh quick    ruff, mypy, the unit tests, and the sample application while the leader is killed
#   tests/suites/sdk/python.sh oldest   installs the last commit from its git URL, and tests it with the oldest
#                                       libraries that pyproject.toml allows
#   tests/suites/sdk/python.sh format   formats the sources
#
# Needs Python 3.15 with pip, and OpenSSL. BIN=FILE selects the binary. PORT [18880] to PORT + 29, and
# the ports 1000 above, must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
[ "${1:-}" = format ] || use_binary
export PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_ROOT_USER_ACTION=ignore RUFF_NO_CACHE=true
# Otherwise each process of the tests compiles the frameworks again.
unset PYTHONDONTWRITEBYTECODE
pytest_options=(-q -p no:cacheprovider --basetemp "$work/tests")
cd "$here/src/sdk/python"

install_tools() { install_python_packages --no-compile -r "$here/tests/suites/sdk/requirements.txt"; }

check() {
  install_tools
  "$venv/bin/ruff" check
  "$venv/bin/ruff" format --check
  python3 -B "$here/scripts/sdk/released.py" calls python > "$work/released.py"
  "$venv/bin/mypy" --cache-dir "$venv/mypy-cache" conclave_iam sample "$work/released.py"
  PYTHONPATH=$PWD "$venv/bin/pytest" "${pytest_options[@]}" "$@"
}

oldest() {
  local minimums
  python3 -m venv "$work/oldest"
  mapfile -t minimums < <(grep -v '^requires' pyproject.toml | grep -oE '[][a-z-]+>=[0-9.]+' | sed 's/>=/==/')
  "$work/oldest/bin/pip" install --quiet --no-compile "git+file://$here#subdirectory=src/sdk/python" \
    "${minimums[@]}" pytest uvicorn gunicorn
  "$work/oldest/bin/pytest" "${pytest_options[@]}"
}

case ${1:-all} in
  all) check; oldest ;;
  quick) check -k 'not test_cluster or leader_dies' ;;
  oldest) oldest ;;
  format) install_tools; "$venv/bin/ruff" format ;;
  *) die "usage: $0 [quick | oldest | format]" ;;
esac
