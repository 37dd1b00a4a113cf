"""Decides which node a call tries next, and when. It does no I/O, so both clients share it.

A write can be repeated because it has an idempotency key, which the cluster stores with it. A write without one is
repeated only if it certainly was not applied.
"""

import ipaddress
import random
import re
import time
from collections.abc import Iterator, Sequence
from urllib.parse import urlsplit

import httpx

from ._call import Call
from ._errors import ApiError, UnavailableError, log


class Nodes:
    """The URLs of a cluster. Calls stay with one node until it fails, because its connections are open."""

    def __init__(self, urls: str | Sequence[str], *, allow_http: bool) -> None:
        listed = urls.replace(",", " ").split() if isinstance(urls, str) else urls
        self.urls = [_checked(url, allow_http) for url in listed]
        if not self.urls:
            raise ValueError("urls must name at least one node")
        self.current = 0


class Attempts:
    """The attempts of one call."""

    def __init__(self, nodes: Nodes, account: str, call: Call, deadline: float) -> None:
        self._nodes, self._account, self._call, self._deadline = nodes, account, call, deadline
        self._node = nodes.current
        self._not_before = [0.0] * len(nodes.urls)
        self._failures: dict[str, str] = {}
        self._last: Exception | None = None

    def pauses(self) -> Iterator[float]:
        """Yields the seconds to wait before each attempt, and ends when no further attempt is possible."""
        yield 0
        backoff, count = _FIRST_PAUSE, len(self._nodes.urls)
        while self._call.repeatable or not self._call.outcome_unknown:
            now = time.monotonic()
            # The random part keeps clients that failed together from returning together.
            earliest = now + backoff * random.uniform(0.5, 1)
            order = [(self._node + step) % count for step in range(1, count + 1)]
            ready = {node: max(earliest, self._not_before[node]) for node in order}
            self._node = min(order, key=ready.__getitem__)
            if ready[self._node] >= self._deadline:
                return
            yield ready[self._node] - now
            backoff = min(2 * backoff, _LONGEST_PAUSE)

    def request(self) -> httpx.Request:
        seconds_left = max(self._deadline - time.monotonic(), _FIRST_PAUSE)
        return self._call.request(self._nodes.urls[self._node], self._account, seconds_left)

    def is_final(self, response: httpx.Response) -> bool:
        """Records a response, and returns whether it is the result of the call."""
        if response.status_code in (429, 502, 503, 504):
            self._declined(ApiError.from_response(response))
            return False
        # `/oidc` redirects a slug to the account's ID. Only the ID is taken, so credentials go to no other host.
        if response.status_code == 307 and (location := response.headers.get("location", "")).startswith("/oidc/"):
            self._account = location.split("/")[2]
            self._failures[self._nodes.urls[self._node]] = "redirected"
            self._node -= 1  # The next attempt goes to the same node.
            return False
        try:
            if self._call.validate:
                self._call.validate(response)
        except ValueError as error:
            self._failed(error)
            return False
        self._nodes.current = self._node
        if response.is_server_error:
            self._failed(ApiError.from_response(response))
        self._call.fill_info(response)
        return True

    def lost(self, error: httpx.RequestError) -> None:
        if not isinstance(error, _NOT_SENT):
            self._call.may_have_acted()
        # An attempt that the deadline cuts short must not hide why the node has failed before.
        is_cut_short = isinstance(error, httpx.TimeoutException) and time.monotonic() >= self._deadline
        if not (is_cut_short and self._nodes.urls[self._node] in self._failures):
            self._failed(error)

    def error(self) -> ApiError | UnavailableError:
        """The result of a call whose attempts have all failed."""
        if isinstance(self._last, ApiError) and self._last.status == 429 and not self._call.outcome_unknown:
            return self._last
        reasons = "; ".join(f"{url}: {why}" for url, why in self._failures.items())
        error = self._call.unavailable(f"Conclave is unavailable. {reasons}")
        error.__cause__ = self._last
        return error

    def _declined(self, error: ApiError) -> None:
        until = time.monotonic() + (error.retry_after or 0)
        if error.status == 429:
            # The nodes count requests together, so the next one would respond the same.
            self._not_before = [until] * len(self._not_before)
            self._last = error
            return
        self._not_before[self._node] = until
        # A response without a code is from a proxy, which cannot know what the node did.
        if error.body.get("outcome_unknown", "code" not in error.body):
            self._call.may_have_acted()
        self._failed(error)

    def _failed(self, error: Exception) -> None:
        url = self._nodes.urls[self._node]
        self._last, self._failures[url] = error, str(error) or type(error).__name__
        log.debug("A request to %s failed: %s", url, self._failures[url])
        if self._nodes.current == self._node:
            self._nodes.current = (self._node + 1) % len(self._nodes.urls)


def _checked(url: str, allow_http: bool) -> str:
    parts = urlsplit(url.strip())
    # Credentials come first: the error for an invalid port would quote a password with a slash.
    if set(url) & set("@?#") or parts.scheme not in ("http", "https") or not parts.hostname or parts.port == 0:
        raise ValueError("a node's URL must look like https://id.example.com, without credentials or a query")
    if re.search("/(oidc|v1/accounts)/[^/]+/*$", parts.path):
        raise ValueError(f"{url} is an account's issuer or API URL: pass the cluster's URL, and the account separately")
    if parts.scheme == "http" and not allow_http and not _is_loopback(parts.hostname):
        raise ValueError(f"{url} is not encrypted: use https, or pass allow_http=True")
    return parts.geturl().rstrip("/")


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


_NOT_SENT = (httpx.ConnectError, httpx.ConnectTimeout, httpx.PoolTimeout)
_FIRST_PAUSE = 0.02
_LONGEST_PAUSE = 1.0
