#!/usr/bin/env bash
# Licenses, sources and advisories of dependencies. Needs ADVISORY_DB, or NO_ADVISORIES=ok: see scripts/supply.sh.
#
#   tests/run supply -- quick    only the tests of the license notices and the SBOM
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
cd "$here"

if [ "$*" != quick ]; then
  scripts/supply.sh
  scripts/supply.sh sbom > target/sbom.json
  install_python_packages 'cyclonedx-python-lib[json-validation]==11.14.0'
  "$venv/bin/python" -B tests/suites/supply/validate_sbom.py target/sbom.json
fi
python3 -B -m unittest discover -s scripts/supply
