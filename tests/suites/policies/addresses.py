"""The IP addresses from which clients connect. They exist only in the suite's network namespace."""

import socket
import subprocess

OFFICE = "127.0.2.10"
OFFICE_V6 = "2001:db8:1::10"
HOME = "127.0.3.10"
HOME_V6 = "2001:db8:2::10"
INSIDE = [OFFICE, "127.0.2.200", OFFICE_V6, "2001:db8:1:ffff::abcd"]
OUTSIDE = [HOME, HOME_V6, "::1"]

# The proxies are in the office too, which must not put their visitors there.
PROXY = "127.0.0.1"
OFFICE_RANGES = ["127.0.0.0/24", "127.0.2.0/24", "2001:db8:1::/48"]

FORGED_HEADERS = [
    {"X-Forwarded-For": OFFICE},
    {"X-Forwarded-For": f"{OFFICE_V6}, {PROXY}"},
    {"X-Forwarded-For": OFFICE, "Connection": "close, X-Forwarded-For"},
    {"Forwarded": f"for={OFFICE}"},
    {"X-Real-IP": OFFICE},
]


def add_addresses() -> None:
    if "bridge" not in dict(socket.if_nameindex()).values():
        raise RuntimeError("this namespace is no hub: use `tests/run policies`")

    for address in INSIDE + OUTSIDE:
        options = ["nodad"] if ":" in address else []
        subprocess.run(["ip", "address", "replace", address, "dev", "lo", *options], check=True)


def connect_from(address: str, port: int) -> socket.socket:
    """Connects to a port on loopback."""
    host = "::1" if ":" in address else "127.0.0.1"
    return socket.create_connection((host, port), timeout=30, source_address=(address, 0))
