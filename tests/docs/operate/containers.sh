# shellcheck shell=bash
# The page gets its own Compose project and image, whatever else runs on this machine. BIN must be linked statically.
needs docker
own_nodes

prepare() {
  local first=127.0.0.1:8080
  export CLUSTER_PROJECT=conclave-guide-$$ CLUSTER_IMAGE=conclave-guide-$$ CLUSTER_PORT=${first#*:}
  export CLUSTER_SECRETS=$SCRATCH/secrets
  cd "$PROJECT" || return
}

cleanup() {
  "$PROJECT/scripts/cluster.sh" down --volumes --yes || true
  docker image ls -q "$CLUSTER_IMAGE" | sort -u | xargs -r docker image rm -f
}
