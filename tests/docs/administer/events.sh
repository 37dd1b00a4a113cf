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
