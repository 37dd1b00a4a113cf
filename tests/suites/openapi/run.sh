#!/usr/bin/env bash
# Holds the API document, as a node serves it, against the rules of OpenAPI with a validator that others wrote. Needs
# Python 3 with pip.
set -euo pipefail
source "$(dirname "$0")/lib.sh"
[ -x "$bin" ] || (cd "$here" && cargo build --release)
python3 -m pip --version > /dev/null 2>&1 || die "this needs Python 3 with pip"
python3 -m pip install --quiet --no-warn-conflicts --disable-pip-version-check --root-user-action=ignore \
  --target "$work/site" 'openapi-spec-validator==0.9.0'

up "${PORT:-18280}" 1
expect 200 GET "${urls[0]}/openapi.json" > "$work/openapi.json"
PYTHONPATH=$work/site python3 -m openapi_spec_validator "$work/openapi.json" || die "the API document is not valid"
say "openapi: the document is valid"
