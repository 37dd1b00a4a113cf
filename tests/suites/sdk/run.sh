#!/usr/bin/env bash
# The SDKs in src/sdk match the OpenAPI specification, and pass their tests.
#
#   tests/run sdk -- quick    the generated files are up to date; lints, types, unit tests and a run on real nodes
#
# PORT [18880] to PORT + 29, and the ports 1000 above, must be free. python.sh and src/sdk/typescript/README.md say what
# each SDK needs.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
cd "$here"

[[ $* =~ ^(quick)?$ ]] || die "usage: tests/run sdk -- [quick]"
export PORT=${PORT:-18880}

python3 -B scripts/sdk/test_model.py
python3 -B scripts/sdk/test_released.py
scripts/sdk.sh generate --check
tests/suites/sdk/python.sh "$@"

install_npm_project src/sdk/typescript
cd "$npm_project"
npm run lint
npm run typecheck
python3 -B "$here/scripts/sdk/released.py" calls typescript > released.ts
npx tsc --ignoreConfig --strict --noEmit --module Node16 --lib ES2020,DOM --types '' released.ts
npm test
[ "$*" = quick ] || CERTIFICATES=$here/scripts/sdk/certificates.sh npm run test:cluster

# The tarball has the version of the binary, and works with the oldest TypeScript and jose that the manual names.
mkdir "$work/oldest"
npm pack --loglevel error --pack-destination "$work/oldest"
cd "$work/oldest"
echo '{"type": "module"}' > package.json
version=$("$bin" --version)
npm install --prefer-offline --no-audit --no-fund "./conclave-iam-${version#conclave }.tgz" typescript@4.8.4 jose@4.11.4
cp -R "$npm_project/tests" node_modules/conclave-iam/sample .
npx tsc -p tests/tsconfig.browser.json --target ES2020 --skipDefaultLibCheck
node --no-warnings --test --test-reporter dot tests/unit/verifier.test.js
