#!/usr/bin/env bash
# Runs ruff on the Python files, except the older ones that .ruff.toml lists, and mypy on those of them that are no tests.
# Sees only files that Git tracks.
# The Python SDK has stricter settings and needs its libraries' types, so tests/suites/sdk/python.sh runs mypy on it.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
cd "$here"
install_python_packages 'ruff==0.17.9' 'mypy==2.5.0'

ruff_check() { git ls-files -z "${@:2}" | xargs -0 "$venv/bin/ruff" check --no-cache --force-exclude "$1"; }
ruff_check --output-format=full '*.py' tests/run

# One run for each directory, because scripts in different directories have the same module names.
typed=$(ruff_check --show-files '*.py' ':!tests/' ':!*/test_*.py' ':!src/sdk/')
# The programs that drive suites count as source.
typed+=$'\n'$(ruff_check --show-files 'tests/suites/*.py' ':!tests/suites/*/test_*.py' ':!tests/suites/cli/')
declare -A files_in=()
while read -r file; do
  [ -z "$file" ] || files_in[${file%/*}]+=$file$'\n'
done <<< "$typed"
for files in "${files_in[@]}"; do
  printf '%s' "$files" | xargs -d '\n' "$venv/bin/mypy"
done
"$venv/bin/mypy" tests/run

# The suite `sdk` does the same for the TypeScript SDK.
install_npm_project scripts/clients/mcp_typescript
(cd "$npm_project" && npm run lint && npm run typecheck)

# The console's scripts since these checks. Each is a module of its own.
cp src/console/pages/theme.js "$npm_project/theme.mjs"
(cd "$npm_project" && npx biome lint --error-on-warnings theme.mjs &&
  npx tsc --ignoreConfig --noEmit --strict --checkJs --target esnext --lib esnext,dom --types '' theme.mjs)
