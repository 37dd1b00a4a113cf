#!/usr/bin/env bash
# Foreign clients, unpatched, and browsers against a fresh cluster of three nodes each, over TLS, every request at another
# node than the one before. Fails where one does not get what the standards promise it.
#
#   tests/run clients -- [NAME ...]    all by default; `quick` is one library and one browser walk, for .ci/run
#
# NAME is that of a script in scripts/clients/, without its end: apache, authlib, conformance, django, forward_auth, mcp ...
# Its libraries are in requirements-NAME.txt there, or else in requirements.txt; those from npm in NAME/package-lock.json.
set -euo pipefail
source "$(dirname "$0")/../../../scripts/lib.sh"
use_binary
export PYTHONDONTWRITEBYTECODE=1
scripts=$here/scripts/clients

names=("$@")
if [ "${names[*]}" = quick ]; then
  names=(authlib console)
  export QUICK=1
fi
if [ "$#" = 0 ]; then
  mapfile -t names < <(grep -l '__main__\|with Cluster' "$scripts"/*.py | xargs -n 1 basename | sed 's/\(_client\)\?\.py$//' | grep -v '^cluster$')
fi

for name in "${names[@]}"; do
  file=$scripts/$name.py
  [ -f "$file" ] || file=$scripts/${name}_client.py
  [ -f "$file" ] || die "there is no client $name"
  if [ -f "$scripts/$name/package.json" ]; then
    install_npm_project "scripts/clients/$name"
    export NPM_PROJECT=$npm_project
  fi
  wanted=$scripts/requirements-$name.txt
  [ -f "$wanted" ] || wanted=$scripts/requirements.txt
  install_python_packages -r "$wanted"

  begun=$SECONDS
  "$venv/bin/python3" "$file" || die "$name"
  say "clients: $name, $((SECONDS - begun)) s"
done
