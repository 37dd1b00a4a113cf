# shellcheck shell=bash
# Ends each sidecar. The release has started the node and runs `prepare`; then the new binary takes over for the examples.

use_cli() { ln -sf "$1" "$SCRATCH/bin/conclave"; }

has_new_level() { curl -fsS "$URL/metrics" | grep -x "conclave_level $LEVEL"; }

take_over() {
  local node
  node=$(jobs -p '%conclave start')
  kill "$node"
  wait "$node"

  use_cli "$NEW"
  conclave start >> "$SCRATCH/node.log" 2>&1 &
  { eventually conclave health && eventually has_new_level; } || { cat "$SCRATCH/node.log"; return 1; }
  use_cli "$PROJECT/conclave"
}

if grep -qsxz own_nodes "$SCRATCH/directives"; then
  use_cli "$NEW"
else
  eval "release_$(declare -f prepare)"
  prepare() {
    release_prepare
    take_over
  }
fi
