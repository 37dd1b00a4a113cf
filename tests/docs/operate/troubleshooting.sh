# shellcheck shell=bash

the_messages_exist() {
  local message
  for message in 'holds no data, but this machine ran node' 'another process runs as node' 'this data was written by a newer release'; do
    grep -rqF --include='*.rs' "$message" "$PROJECT/src" "$PROJECT/cluster/src" || { echo "no source has: $message"; return 1; }
  done
}

missing_data_stops_the_node() {
  kill %1 && wait %1
  mv "$SCRATCH/data" "$SCRATCH/elsewhere"
  { conclave start 2>&1 || true; } | grep 'holds no data, but this machine ran node'
}
after 'conclave doctor' the_messages_exist
after 'conclave doctor' missing_data_stops_the_node
