# shellcheck shell=bash
own_nodes
rewrite /var/lib/conclave/data node-3
varies '(?<=here  )\d+' '\S*node-3'

prepare() {
  start_three_nodes
  stop_node 1 KILL
  stop_node 2 KILL
  stop_node 3
  CONCLAVE_CONFIG=$PWD/node-3.toml
}

# Without a terminal, the command prints its preview and fails.
preview() { if conclave node recover --from-this-node; then return 1; fi; }
instead $'--from-this-node\n' preview

start_the_survivor() { run_node 3; eventually conclave health; }
before 'conclave node members' start_the_survivor
