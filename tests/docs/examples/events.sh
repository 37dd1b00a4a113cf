# shellcheck shell=bash

# The first node is down, so the program has to use the next one.
# shellcheck disable=SC2016
rewrite 'NODES=$URL' 'NODES="http://127.0.0.1:8099 $URL"'

create_first() {
  eventually test -s last-id
  create_user amara
  eventually test -s events.txt
}

# A restarted program gets the event that it missed, and no other.
resume() {
  local sequence missed
  sequence=$(api GET audit/head | jq .sequence)
  eventually grep -q "^$sequence-" last-id
  kill %+
  missed=$(create_user ben | jq -er .id)
  NODES=$URL python3 follow.py > more.txt &
  eventually test -s more.txt
  [ "$(cat more.txt)" = "user.create user/$missed" ]
}

before 'cat events.txt' create_first
after 'cat events.txt' resume

# The WebSocket begins at node 2 of three, which is then killed.
add_two_nodes() {
  local node
  for node in 2 3; do
    configure_node "$node"
    run_node "$node" join "$(conclave node token create 2> /dev/null)"
    eventually members_show "^$node "
  done
  eventually members_show '^3 voters, can lose 1'
}
# shellcheck disable=SC2016
rewrite 'NODES=${URL/http/ws}' 'NODES="ws://127.0.0.1:8081 ws://127.0.0.1:8082"'

all_users_arrived_once() {
  diff <(api GET 'audit?action=user.*' | jq -r '.items[] | "\(.action) \(.target)"') socket.txt
}

resume_after_a_crash() {
  eventually all_users_arrived_once
  stop_node 2 KILL
  eventually create_user chen
  eventually all_users_arrived_once
}

before websockets add_two_nodes
after websockets resume_after_a_crash
