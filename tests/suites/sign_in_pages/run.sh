#!/usr/bin/env bash
# Checks themes and an own sign-in page in Chromium. Every hosted page is shown in the three themes of the sample, and the sample
# page of the TypeScript SDK signs in to Auth.js and pysaml2 through three nodes.
#
#   tests/run sign_in_pages [-- themes | own_page]    SCREENSHOTS=DIRECTORY keeps a picture of each page
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
use_node
suite=$here/tests/suites/sign_in_pages
install_python_packages -r "$suite/requirements.txt"

PYTHONPATH=$here/scripts:$here/scripts/clients:$here/tests/suites/recipes PYTHONDONTWRITEBYTECODE=1 \
  "$venv/bin/python3" "$suite/main.py" "$@"
