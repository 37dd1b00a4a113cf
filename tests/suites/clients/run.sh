#!/usr/bin/env bash
# Foreign clients, unpatched, and browsers against a fresh cluster of three nodes each, over TLS, every request at another
# node than the one before. Fails where one does not get what the standards promise it.
#
#   scripts/clients.sh [NAME ...]    all by default; `quick` is one library and one browser walk, for .ci/run
#
# NAME is that of a script in scripts/clients/, without its end: apache, authlib, conformance, django, forward_auth, mcp ...
# Needs Python 3 with pip and venv; installs the Debian packages of scripts/clients/packages.txt where apt is there, and
# takes the libraries from PyPI into target/clients. BIN=FILE takes another binary.
set -euo pipefail
source "$(dirname "$0")/lib.sh"
[ -x "$bin" ] || (cd "$here" && cargo build --release)
BIN=$(realpath "$bin")
export BIN PYTHONDONTWRITEBYTECODE=1
scripts=$here/scripts/clients

names=("$@")
[ "${names[*]}" != quick ] || names=(authlib console)
if [ "$#" = 0 ]; then
  mapfile -t names < <(grep -l '__main__\|with Cluster' "$scripts"/*.py | xargs -n 1 basename | sed 's/\(_client\)\?\.py$//' | grep -v '^cluster$')
fi

# Only what a script names in its head is installed for it.
needed() { sed -n '/^"""/,/"""$/p' "$1" | grep -ow -f "$scripts/packages.txt" || true; }
for name in "${names[@]}"; do
  file=$scripts/$name.py
  [ -f "$file" ] || file=$scripts/${name}_client.py
  [ -f "$file" ] || die "there is no client $name"
  missing=()
  for package in haproxy openssl $(needed "$file"); do
    dpkg -s "$package" > /dev/null 2>&1 || missing+=("$package")
  done
  if [ "${#missing[@]}" -gt 0 ]; then
    apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" > /dev/null
  fi
  wanted=$scripts/requirements-$name.txt
  [ -f "$wanted" ] || wanted=$scripts/requirements.txt
  site=$here/target/clients/$(cksum < "$wanted" | cut -d ' ' -f 1)
  if [ ! -x "$site/bin/ready" ]; then
    python3 -m venv "$site"
    "$site/bin/pip" install --quiet --disable-pip-version-check -r "$wanted"
    ln -s python3 "$site/bin/ready"
  fi
  begun=$SECONDS
  "$site/bin/python3" "$file" || die "$name"
  say "clients: $name, $((SECONDS - begun)) s"
done
