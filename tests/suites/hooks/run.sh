#!/usr/bin/env bash
# Runs each receiver of docs/administer/hooks.md against three nodes, with Chromium, openid-client, pysaml2 and ldapsearch.
#
#   tests/run hooks [-- python | js]    SCREENSHOTS=DIRECTORY keeps a picture of each page
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
use_node
suites=$here/tests/suites
install_python_packages -r "$suites/sign_in_pages/requirements.txt" flask==3.1.3 standardwebhooks==1.4.2

PYTHONPATH=$here/scripts:$here/scripts/clients:$suites/recipes:$suites/sign_in_pages PYTHONDONTWRITEBYTECODE=1 \
  "$venv/bin/python3" "$suites/hooks/main.py" "$@"
