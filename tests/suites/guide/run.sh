#!/usr/bin/env bash
# The commands of the manual, except the page on containers and those of coming_from.
#
#   tests/run guide -- quick       the README, the quick start, and one page after the setup that the manual gives
#   tests/run guide -- PAGE ...    these pages; tests/suites/guide/pages.sh describes how they run
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
cd "$here"

check_first_pages() {
  python3 -B tests/suites/guide/test_compare.py
  tests/suites/guide/pages.sh README.md docs/get-started/quick-start.md
  tests/suites/guide/pages.sh --setup docs/connect/machine-to-machine.md
}

check_all_pages() {
  local pages
  mapfile -t pages < <(git ls-files README.md 'docs/*.md' 'tests/docs/*.md' ':!docs/migrate/' ':!docs/operate/containers.md' \
    ':!tests/docs/examples/'{katamari-iam,keystone,rodmena-auth,root-and-iam-user}.md)
  # Debian has no Traefik.
  use_conda traefik traefik

  tests/suites/guide/pages.sh "${pages[@]}"
  tests/suites/guide/pages.sh --setup
  tests/suites/guide/pages.sh --sample
}

case $* in
  quick) check_first_pages ;;
  '') check_all_pages ;;
  *) tests/suites/guide/pages.sh "$@" ;;
esac
