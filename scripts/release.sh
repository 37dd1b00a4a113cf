#!/usr/bin/env bash
# Every check that is too slow for .ci/run, except the benchmarks. Run it before a release; all parts take several hours.
#
#   scripts/release.sh            all parts; a failed part does not stop the others
#   scripts/release.sh PART ...   only these
#   scripts/release.sh --list     the parts
#
# A part is a suite of tests/suites/list. `providers`, `xml` and `directory` are other names of saml_providers, saml_xml and
# ldap_source. `smoke` includes walk, and `containers` includes image and compose.
#
# BIN=FILE tests that binary instead of building one. `tests/run --failed` repeats the parts that failed.
# Without a Docker engine, NO_DOCKER=ok reports the parts that require one as NOT RUN.
set -euo pipefail

arguments=()
for part in "$@"; do
  case $part in
    -h | --help) sed -n '2,12s/^# \{0,1\}//p' "$0"; exit ;;
    providers) arguments+=(saml_providers) ;;
    xml) arguments+=(saml_xml) ;;
    directory) arguments+=(ldap_source) ;;
    smoke) arguments+=(smoke walk) ;;
    containers) arguments+=(image containers compose) ;;
    *) arguments+=("$part") ;;
  esac
done
exec "$(dirname "$0")/../tests/run" --release "${arguments[@]}"
