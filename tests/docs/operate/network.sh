# shellcheck shell=bash
own_nodes
prepare() { start_three_nodes; }

move_all_nodes() {
  local node new=(127.0.0.1:9084 127.0.0.1:9085 127.0.0.1:9086)
  for node in 1 2 3; do stop_node "$node"; done
  for node in 1 2 3; do
    sed -i '/^peer_listen/d' "node-$node.toml"
    printf '%s\n' "peer_listen = \"${new[node - 1]}\"" "join = [\"${new[node % 3]}\"]" >> "node-$node.toml"
    run_node "$node"
  done
  for node in "${new[@]}"; do eventually members_show "$node"; done
  eventually members_show '^3 voters, can lose 1'
}
before 'conclave node members' move_all_nodes
