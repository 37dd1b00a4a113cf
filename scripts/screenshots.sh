#!/usr/bin/env bash
# Takes the screenshots of README.md and docs/ from a new `conclave dev --sample`.
#
#   scripts/screenshots.sh [DIRECTORY]    writes console.png and images/ there; the default is docs/
#
# Needs Python 3 with pip, and Debian's chromium-headless-shell and fonts-inter. BIN is the binary; without it, cargo builds one.
# PORT [18960], PORT + 20 and PORT + 1000 must be free.
set -euo pipefail
source "$(dirname "$0")/lib.sh"

chromium=$(command -v chromium-headless-shell) || die "this needs the Debian package chromium-headless-shell"
[ -n "$(fc-list Inter)" ] || die "this needs the Debian package fonts-inter"
use_binary
install_python_packages -r "$here/scripts/screenshots/requirements.txt"

port=${PORT:-18960}
"$bin" dev --sample --nodes 1 --port "$port" --data-dir "$work/dev" > "$work/dev.log" 2>&1 < /dev/null &
dev_pid=$!
until grep -qs Ctrl-C "$work/dev.log"; do
  kill -0 "$dev_pid" 2> /dev/null || die "the cluster did not start: $(cat "$work/dev.log")"
  sleep 0.2
done

awk '$1 == "password" { print $2 }' "$work/dev.log" |
  "$venv/bin/python3" "$here/scripts/screenshots/take.py" "$chromium" "http://localhost:$port" "${1:-$here/docs}"
