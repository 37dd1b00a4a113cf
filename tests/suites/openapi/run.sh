#!/usr/bin/env bash
# Holds the API document, as a node serves it, against the rules of OpenAPI with a validator that others wrote.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
install_python_packages 'openapi-spec-validator==0.9.0'

up "${PORT:-18280}" 1
expect 200 GET "${urls[0]}/openapi.json" > "$work/openapi.json"
"$venv/bin/python3" -m openapi_spec_validator "$work/openapi.json" || die "the API document is not valid"
say "openapi: the document is valid"
