#!/usr/bin/env bash
# Lints the Python files, except the older ones that .ruff.toml lists. Needs Python 3 with pip.
set -euo pipefail
cd "$(dirname "$0")/.."

version=0.17.8
tools=target/ruff-$version
[ -x "$tools/bin/ruff" ] ||
  python3 -m pip install --quiet --disable-pip-version-check --root-user-action=ignore --target "$tools" "ruff==$version"
git ls-files -z '*.py' | xargs -0 "$tools/bin/ruff" check --no-cache --force-exclude
