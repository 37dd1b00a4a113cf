#!/usr/bin/env bash
# Runs every command of README.md, docs/applications/ and docs/operate/, page by page, each in an empty folder with nodes
# of its own, and fails where a command fails or prints something else than its page says.
#
#   scripts/guide.sh [PAGE ...]     all pages by default
#
# PAGE is a path below the project's folder (docs/connect/own-sign-in-form.md), or the name of a page of docs/operate/ without
# .md (install).
#
# Needs Python 3 with pip, and curl; the page on proxies also nginx, HAProxy, Caddy and Traefik, the one on second factors
# oathtool. BIN=FILE takes another binary; PORT [18680] to PORT + 9 and 1000 above must be free.
# Blocks of a page that are not marked `sh` (what systemd, Kubernetes or another machine is told) are not run: those
# files are checked by scripts/deploy/check.sh. Pages on containers run where a Docker engine is there.
set -euo pipefail
source "$(dirname "$0")/lib.sh"
[ -x "$bin" ] || (cd "$here" && cargo build --release)

if [ "$#" = 0 ]; then
  pages=("$here"/README.md "$here"/docs/applications/*.md "$here"/docs/operate/*.md)
else
  pages=()
  for name in "$@"; do
    case $name in
      *.md) pages+=("$here/$name") ;;
      *) pages+=("$here/docs/operate/$name.md") ;;
    esac
  done
fi

# The pages say `conclave`.
mkdir "$work/bin"
ln -s "$(realpath "$bin")" "$work/bin/conclave"
export PATH=$work/bin:$PATH PYTHONDONTWRITEBYTECODE=1

clean() {
  if [ -n "${CLUSTER_PROJECT:-}" ]; then
    "$here/scripts/cluster.sh" down --volumes --yes || true
    docker image ls -q "$CLUSTER_IMAGE" | sort -u | xargs -r docker image rm -f || true
  fi > /dev/null 2>&1
  down
}
trap clean EXIT

failed=0
for page in "${pages[@]}"; do
  [ -f "$page" ] || die "there is no page $page"
  # Indexes and tables have no commands.
  grep -q '^```sh$' "$page" || continue
  if grep -q '^<!-- needs docker -->$' "$page" && ! docker version > /dev/null 2>&1; then
    say "NOT RUN: $(basename "$page") needs a Docker engine"
    [ "${NO_DOCKER:-}" = ok ] || failed=1
    continue
  fi
  needs=$(sed -n 's/^<!-- needs \([a-z ]*\) -->$/\1/p' "$page")
  lacks=
  for tool in ${needs/docker/}; do command -v "$tool" > /dev/null || lacks+=" $tool"; done
  if [ -n "$lacks" ]; then
    say "NOT RUN: $(basename "$page") needs$lacks: Debian and conda-forge have packages of that name"
    failed=1
    continue
  fi
  if grep -q '^<!-- needs docker -->$' "$page"; then
    # Its own cluster and image, whatever else runs here; its scripts are run from the folder of the project.
    export CLUSTER_PROJECT=conclave-guide-$$ CLUSTER_IMAGE=conclave-guide-$$ CLUSTER_PORT=${PORT:-18680}
    export CLUSTER_SECRETS=$work/secrets
    folder=$here
  else
    folder=$(mktemp -d "$work/$(basename "$page" .md)-XXXX")
  fi
  (cd "$folder" && python3 "$here/scripts/run_page.py" --alone "${PORT:-18680}" "$page") || failed=1
done
[ "$failed" = 0 ] || die "a page of the guide does not hold"
say "guide: every command does what its page says"
