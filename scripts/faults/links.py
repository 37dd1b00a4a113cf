#!/usr/bin/env -S python3 -B
"""Delays, drops, duplicates and throttles packets between the machines of network.sh, as `tc netem` would.

    links.py [SEED]

Each line of standard input is a profile (profiles.py), which applies to the machines that exist at that moment. Once it
does, this prints the longest round trip in milliseconds. The end of the input removes the distance. Packets to and from
the hub never pass through here, and firewall rules see the others when they arrive.

Not every kernel has netem, so a rule diverts the packets into a tap device, and this writes them back when they are due.
"""

import contextlib
import fcntl
import heapq
import itertools
import os
import re
import select
import socket
import struct
import subprocess
import sys
import time
from collections import defaultdict
from dataclasses import dataclass
from random import Random

from profiles import Profile, parse_profile

# From linux/if_tun.h.
TUNSETIFF = 0x400454CA
IFF_TAP = 0x0002
IFF_NO_PI = 0x1000

# The last bytes of the IPv4 addresses in an Ethernet frame, and their value for machine 0.
SOURCE_OFFSET = 29
TARGET_OFFSET = 33
FIRST_HOST = 11

# A router's buffer holds this much sending time, and drops what arrives beyond it.
QUEUE_S = 0.1
# Waking up for every frame would cost several times the CPU time.
TICK_S = 0.0005


@dataclass
class Direction:
    """One direction of the link between two machines."""

    busy_until: float = 0
    last_arrival: float = 0


class Links:
    def __init__(self, random: Random) -> None:
        self.random = random
        self.profile = Profile()
        self.directions: defaultdict[tuple[int, int], Direction] = defaultdict(Direction)
        # The counter keeps the order of frames that are due at the same time.
        self.in_flight: list[tuple[float, int, bytes]] = []
        self.counter = itertools.count()

    def send_frame(self, frame: bytes, now: float) -> None:
        for arrival in self.draw_arrivals(frame, now):
            heapq.heappush(self.in_flight, (arrival, next(self.counter), frame))

    def draw_arrivals(self, frame: bytes, now: float) -> list[float]:
        profile = self.profile
        pair = (frame[SOURCE_OFFSET] - FIRST_HOST, frame[TARGET_OFFSET] - FIRST_HOST)
        if not profile.applies_to(*pair):
            return [now]

        direction = self.directions[pair]
        if direction.busy_until - now > QUEUE_S or self.draw_chance(profile.loss):
            return []
        sending_s = len(frame) * 8 / (profile.mbit * 1e6) if profile.mbit else 0
        direction.busy_until = max(now, direction.busy_until) + sending_s

        delay_ms = profile.find_round_trip_ms(*pair) / 2 + self.random.uniform(-profile.jitter, profile.jitter)
        arrival = direction.busy_until + delay_ms / 1000
        if not profile.reorder:
            arrival = max(arrival, direction.last_arrival)
        direction.last_arrival = arrival
        return [arrival, arrival] if self.draw_chance(profile.duplicate) else [arrival]

    def draw_chance(self, percent: float) -> bool:
        return self.random.random() * 100 < percent

    def deliver_frames(self, device: int, now: float) -> None:
        while self.in_flight and self.in_flight[0][0] <= now:
            os.write(device, heapq.heappop(self.in_flight)[2])


def create_device() -> int:
    """The device has no offloads, so the kernel computes checksums and splits large packets first."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"links", IFF_TAP | IFF_NO_PI))

    # Only the rule leads frames here, and the kernel must send none of its own.
    commands = """link set links addrgenmode none
        link set links master bridge txqueuelen 10000
        link set links type bridge_slave learning off flood off mcast_flood off bcast_flood off
        link set links up"""
    subprocess.run(["ip", "-batch", "-"], input=commands, text=True, check=True)
    return device


def divert_packets(is_enabled: bool) -> None:
    ports = [name for _, name in socket.if_nameindex() if re.fullmatch(r"m\d+", name)]
    rules = "add table netdev links; delete table netdev links;"
    if is_enabled and ports:
        hook = f"type filter hook ingress devices = {{ {', '.join(ports)} }} priority 0"
        rule = f"ip daddr 192.0.2.{FIRST_HOST}-192.0.2.254 fwd to links"
        rules += f"table netdev links {{ chain sent {{ {hook}; {rule}; }}; }}"
    subprocess.run(["nft", rules], check=True)


def carry_frames(links: Links, device: int) -> None:
    """Returns when standard input is readable."""
    while True:
        timeout = max(0, links.in_flight[0][0] - time.monotonic()) if links.in_flight else None
        readable, _, _ = select.select([device, sys.stdin], [], [], timeout)
        if sys.stdin in readable:
            return

        now = time.monotonic()
        with contextlib.suppress(BlockingIOError):
            while True:
                links.send_frame(os.read(device, 2048), now)
        links.deliver_frames(device, now)
        time.sleep(TICK_S)


def main() -> None:
    links = Links(Random(sys.argv[1] if sys.argv[1:] else None))
    device = create_device()
    # Busy nodes must not slow down the network. Containers may forbid this.
    with contextlib.suppress(PermissionError):
        os.nice(-15)

    try:
        while line := sys.stdin.readline():
            links.profile = parse_profile(line.strip())
            divert_packets(links.profile != Profile())
            print(links.profile.longest_round_trip_ms, flush=True)
            carry_frames(links, device)
    except ValueError as error:
        sys.exit(str(error))
    finally:
        divert_packets(False)
        links.deliver_frames(device, float("inf"))


if __name__ == "__main__":
    main()
