#!/usr/bin/env bash
# Follows the customers of a B2B product through Chromium: sign-up, invitations, domains, SSO, SCIM and switching. The product is
# Auth.js, DNS is dnsmasq, and the customers' identity providers are oidc-provider and pysaml2, all on loopback.
#
#   tests/run organizations    SCREENSHOTS=DIRECTORY keeps a picture of each page
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
use_node
suite=$here/tests/suites/organizations
install_python_packages -r "$suite/requirements.txt"

PATH=$PATH:/usr/sbin PYTHONPATH=$here/scripts:$here/scripts/clients:$here/tests/suites/recipes PYTHONDONTWRITEBYTECODE=1 \
  "$venv/bin/python3" "$suite/main.py"
