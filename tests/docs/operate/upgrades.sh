# shellcheck shell=bash
# scripts/upgrade.sh tests real upgrades. Here node 2 restarts with the same binary.
own_nodes
rewrite /usr/local/bin/ "$PWD/"

prepare() {
  start_three_nodes
  touch conclave-new
}

systemctl() {
  case $1 in
    stop) stop_node 2 ;;
    start) run_node 2; eventually conclave health --config node-2.toml ;;
  esac
}
