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

check_partition() {
  scripts/cluster.sh partition 1
  [ "$(curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:8080/ready)" = 503 ] || return 1
  curl -fs -o /dev/null http://127.0.0.1:8081/ready || return 1
  for command in heal rolling-restart status down; do scripts/cluster.sh "$command" || return 1; done
}
after 'kill 3' check_partition

cleanup() {
  "$PROJECT/scripts/cluster.sh" down --volumes --yes || true
  docker image ls -q "$CLUSTER_IMAGE" | sort -u | xargs -r docker image rm -f
}
