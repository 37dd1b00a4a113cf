# shellcheck shell=bash
own_nodes
prepare() { start_three_nodes; }

# join_as N FILE SUMMARY: the new machine.
join_as() {
  configure_node "$1"
  conclave join - --config "node-$1.toml" < "$2" > "node-$1.log" 2>&1 &
  node_pids[$1]=$!
  eventually members_show "^$1 "
  eventually members_show "$3"
}
instead 'join - < join-token' join_as 4 join-token '^4 voters'
before 'conclave node replace' stop_node 3 KILL
instead 'join - < replacement-token' join_as 5 replacement-token '^3 voters, can lose 1'

revoke_an_unused_token() {
  conclave node token create > /dev/null 2>&1
  conclave node token revoke "$(conclave token list | awk '$2 == "open" { print $1 }')"
}
before 'conclave node demote' revoke_an_unused_token

quorum_is_protected() {
  stop_node 5 KILL
  eventually members_show '^3 voters, can lose 0'
  if conclave node remove 2; then return 1; fi
}
after 'join - < replacement-token' quorum_is_protected
