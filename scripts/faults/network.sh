#!/usr/bin/env bash
# Builds a test network: one network namespace for each machine, and a bridge in the hub, where clients and operators run.
#
#   network.sh run COMMAND...          runs the command in a new hub; the network disappears with its last process
#   network.sh hub                     turns the current namespace, which must be new, into a hub
#   network.sh add N [NAMESPACE]       in a hub: adds machine N, counted from 0, as the namespace machine-N
#   network.sh publish N PORT...       in a hub: forwards these ports of 127.0.0.1 to machine N
#
# Machine N has the addresses 192.0.2.(11+N) and 127.0.1.(11+N). The hub has 192.0.2.1 and 127.0.0.1, and machines reach
# both. The loopback addresses exist because Conclave allows LDAP, SMTP and SCIM without TLS only on those.
# links.py adds distance between the machines. Requires root, iproute2, nftables and util-linux.
set -euo pipefail

die() { printf 'network.sh: %s\n' "$*" >&2; exit 1; }

run_in_new_hub() {
  mkdir -p /run/netns
  # A private /run/netns leaves no names behind.
  # shellcheck disable=SC2016
  exec unshare --net --mount bash -ec 'mount -t tmpfs netns /run/netns; "$0" hub; exec "$@"' "$0" "$@"
}

create_hub() {
  [ -z "$(ip -o address)" ] || die "a hub requires a new network namespace"
  ip -batch - << END
link set lo up
route del table local 127.0.0.0/8
link add bridge address 02:00:00:00:00:01 type bridge
address add 192.0.2.1/24 dev bridge
link set bridge up
route add 127.0.1.0/24 dev bridge src 127.0.0.1
END
  echo 1 > /proc/sys/net/ipv4/conf/bridge/route_localnet
}

require_hub() { [[ $(ip -o address show dev bridge) == *' 192.0.2.1/24 '* ]] || die "this namespace is no hub"; }

add_machine() {
  local port=m$1 host=$((11 + $1)) namespace=${2:-machine-$1}
  ip netns add "$namespace"
  # The kernel deletes the port of an earlier machine only some time after its namespace.
  ip link del "$port" 2> /dev/null || true
  ip link add "$port" type veth peer name eth0 netns "$namespace"
  ip link set "$port" master bridge up

  nsenter "--net=/run/netns/$namespace" sh -c 'echo 1 > /proc/sys/net/ipv4/conf/eth0/route_localnet'
  # CUBIC is the default of most servers. Without it, results would depend on the default of this kernel.
  ip -n "$namespace" -batch - << END
link set lo up
address del 127.0.0.1/8 dev lo
address add 192.0.2.$host/24 dev eth0 noprefixroute
address add 127.0.1.$host/8 dev eth0 scope link
link set eth0 up
route add 192.0.2.0/24 dev eth0 src 192.0.2.$host congctl cubic
END
}

publish_ports() {
  local port
  nft 'add table ip published; add chain ip published output { type nat hook output priority -100; }'
  for port in "${@:2}"; do
    nft "add rule ip published output ip daddr 127.0.0.1 tcp dport $port dnat to 127.0.1.$((11 + $1))"
  done
}

case ${1:-} in
  run) run_in_new_hub "${@:2}" ;;
  hub) create_hub ;;
  add) require_hub; add_machine "${@:2}" ;;
  publish) require_hub; publish_ports "${@:2}" ;;
  *) die "usage: network.sh run|hub|add|publish" ;;
esac
