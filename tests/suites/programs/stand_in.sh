# shellcheck shell=bash
# Stands in for the binary in a release's tests of its CLI and SDKs. $OLD sets up the cluster of `dev`, $NEW runs all nodes, and
# $CLIENT runs the other commands.
set -euo pipefail

case ${1:-} in
  dev) ;;
  # These read stored data, which an earlier release cannot after the feature level has risen.
  start | join | backup | recover) exec "$NEW" "$@" ;;
  *) exec -a conclave "$CLIENT" "$@" ;;
esac

# Tests begin when `dev` mentions Ctrl-C, so that line waits for the feature level.
relay_output() {
  local line urls=() url
  while IFS= read -r line; do
    [[ ! $line =~ ^\ +[0-9]\ +(http[^ ]+) ]] || urls+=("${BASH_REMATCH[1]}")
    if [[ $line == *Ctrl-C* ]]; then
      for url in "${urls[@]}"; do until_ok 60 has_new_level "$url" || die "the feature level does not rise"; done
    fi
    say "$line"
  done
}

has_new_level() { curl -fsS "$1/metrics" | grep -x "conclave_level $LEVEL"; }

source "$(dirname "${BASH_SOURCE[0]}")/../../../scripts/lib.sh"
"$OLD" "$@" > "$work/dev.log" 2>&1 &
dev_pid=$!
until_ok 60 grep -q Ctrl-C "$work/dev.log" || die "the release did not start: $(< "$work/dev.log")"
# Only the first start shows the credentials.
grep -E '^ +(account|email|password) ' "$work/dev.log"
down

exec "$NEW" "$@" > >(relay_output)
