"""main.py URL PID quick|full [TEXT]: see run.sh. Commas separate several texts. Times are only printed, because they depend on the machine."""

import os
import signal
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPException
from pathlib import Path

from accounts import Account, LargeAccount, Shape
from applications import (
    Applications,
    QuietAccount,
    check_large_groups,
    time_deactivation,
)
from reads import Read, list_reads
from wire import Response, send
from writes import check_writes

MEMORY_CAP_MIB = 1024
BURST = 8
SLOW_SECONDS = 0.2
# What a 503 may say. The first two report the same deadline, depending on who notices it first.
TEMPORARY_LIMITS = (b"request_timeout", b"The plan took too long", b"large reads")

SHAPES = {
    "quick": [Shape("wide", teams=100, depth=2, colleagues=10, bindings=10_000, roles=5, applications=2)],
    "full": [
        Shape("wide", teams=1_000, depth=1, colleagues=1_000, bindings=10_000, roles=300, applications=50),
        Shape("deep", teams=1_000, depth=8_000, colleagues=200, bindings=10_000, roles=10, applications=5),
    ],
}


def read_peak_mib(pid: int) -> int:
    return int(Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")[2].split()[0]) // 1024


def enforce_cap(pid: int) -> None:
    """Does what a cgroup would, without requiring root. The kernel keeps the peak, so none is missed."""
    while read_peak_mib(pid) <= MEMORY_CAP_MIB:
        time.sleep(0.05)
    print(f"FAILED: the node needs more than {MEMORY_CAP_MIB} MiB", flush=True)
    os.kill(pid, signal.SIGKILL)


def request(url: str, read: Read) -> Response:
    try:
        response = send(url, read.method, read.path, read.headers, read.body)
    except (OSError, HTTPException) as error:
        raise AssertionError(f"no response to {read.method} {read.path}") from error

    is_limit = response.status == 503 and (is_page(response) or any(text in response.body for text in TEMPORARY_LIMITS))
    assert response.status < 500 or response.status == 501 or is_limit, (read.path, response.status, response.body[:500])
    return response


def is_page(response: Response) -> bool:
    return response.headers.get_content_type() == "text/html"


def request_all(account: LargeAccount, pid: int, wanted: str, burst: int) -> None:
    reads = [read for read in list_reads(account) if any(text in read.route for text in wanted.split(","))]
    # An account has one realm issuer, and both of its possible prefixes have the same handlers.
    reads = [read for read in reads if not read.path.startswith("/auth/realms/")]
    statuses: dict[str, Counter[int]] = {}
    slow_paths = set()
    for read in reads:
        if read.path in slow_paths and not burst:
            continue

        response = request(account.url, read)
        reads.extend(read.list_tabs(response))
        statuses.setdefault(read.route, Counter())[response.status] += 1
        if response.seconds < SLOW_SECONDS:
            continue

        slow_paths.add(read.path)
        with ThreadPoolExecutor(BURST) as pool:
            others = Counter(other.status for other in pool.map(request, [account.url] * burst, [read] * burst))
        figures = f"{response.status} {response.seconds:4.1f} s {response.size / 1e6:5.1f} MB, peak {read_peak_mib(pid)} MiB"
        print(figures, read.route, read.path.partition("?")[2], f"as {read.caller}", dict(others) or "", flush=True)

    # Routes about something that the account lacks, such as a logo, end with 404. Those that require the key file end with 401.
    unreached = [route for route, seen in statuses.items() if not seen.keys() & {200, 302, 303, 308, 422, 503}]
    for route in unreached:
        print("not reached:", route, sorted(statuses[route]))
    print(f"time: {account.shape.name}: {sum(seen.total() for seen in statuses.values())} requests to {len(statuses)} routes, {len(unreached)} not reached")
    assert wanted or len(unreached) < len(statuses) / 6


def time_read(account: Account) -> float:
    response = send(account.url, "GET", f"{account.api}/users/me", account.root)
    assert response.status == 200, response
    return response.seconds


def repeat_until(stop: threading.Event, pause: float, measure: Callable[[], float]) -> str:
    times = [measure()]
    while not stop.wait(pause):
        times.append(measure())

    times.sort()
    p50, p99, worst = (1000 * times[int(share * (len(times) - 1))] for share in (0.5, 0.99, 1))
    return f"{len(times)} times, p50 {p50:.0f} ms, p99 {p99:.0f} ms, worst {worst:.0f} ms"


def request_beside_others(account: LargeAccount, pid: int, wanted: str, burst: int) -> None:
    reader = Account(account.url)
    stop = threading.Event()
    with QuietAccount(account.url) as quiet, ThreadPoolExecutor(2) as pool:
        reads = pool.submit(repeat_until, stop, 0.05, lambda: time_read(reader))
        deactivations = pool.submit(repeat_until, stop, 5, quiet.time_deactivation)
        try:
            request_all(account, pid, wanted, burst)
        finally:
            stop.set()
        print("time: reads of another account:", reads.result())
        print("time: its deactivations:", deactivations.result())


def main(url: str, pid: int, size: str, wanted: str = "") -> None:
    threading.Thread(target=enforce_cap, args=(pid,), daemon=True).start()
    mock = Applications()
    is_full = size == "full"

    for shape in SHAPES[size]:
        begun = time.monotonic()
        account = LargeAccount(url, shape, f"http://127.0.0.1:{mock.server_port}")
        print(f"{shape}: {time.monotonic() - begun:.0f} s, peak {read_peak_mib(pid)} MiB", flush=True)
        request_beside_others(account, pid, wanted, BURST if is_full else 0)
        check_writes(account)

    if is_full and not wanted:
        check_large_groups(url)
        print(f"time: a deactivation beside 300 slow applications: {1000 * time_deactivation(url):.0f} ms")

    print(f"time: peak memory: {read_peak_mib(pid)} MiB")
    assert read_peak_mib(pid) <= MEMORY_CAP_MIB


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), *sys.argv[3:])
