#!/usr/bin/env bash
# A release's own manual examples, CLI and SDKs still work after an upgrade.
#
#   tests/run programs                for each release since 0.5.0
#   tests/run programs --             only for the last release, or for OLD=FILE
#   tests/run programs -- TEXT ...    of these, only the checks with one of the texts in their name
#
# main.py describes the checks. SDK=DIR replaces src/sdk as the new SDKs. PORT [26100] to PORT + 79, and the ports 1000 above,
# must be free.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
suite=$here/tests/suites/programs
export PORT=${PORT:-26100} PYTHONDONTWRITEBYTECODE=1

install_python_packages --no-compile -r "$here/tests/suites/sdk/requirements.txt"
install_npm_project src/sdk/typescript
# Debian has no Traefik.
use_conda traefik traefik

# A new cluster has the feature level that an upgraded one must reach.
up "$PORT" 1
level=$(expect 200 GET "${urls[0]}/metrics" | sed -n 's/^conclave_level //p')
kill "$dev_pid"
wait "$dev_pid"
dev_pid=

check_release() {
  LEVEL=$level NEW=$bin OLD=$(realpath -e "$1") WORK=$work VENV=$venv MODULES=$npm_project/node_modules \
    python3 "$suite/main.py" "${@:2}"
}

if [ "$*" = full ]; then
  failed=
  mapfile -t versions < <(grep -oP '^ +\K[0-9.]+(?=.*commit=)' "$here/scripts/build_release.sh" | sed -n '/^0.5.0$/,$p')
  for version in "${versions[@]}"; do
    old=$("$here/scripts/build_release.sh" "$version")
    check_release "$old" || failed+=" $version"
  done
  [ -z "$failed" ] || die "programs of$failed"
else
  old=${OLD:-$("$here/scripts/build_release.sh" last)}
  check_release "$old" "$@"
fi
