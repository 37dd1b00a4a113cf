"""One call of the API, with its options, and the HTTP request for it."""

import re
import uuid
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any, TypedDict, cast
from urllib.parse import quote

import httpx

from ._assertion import Assertion
from ._errors import ConclaveError, UnavailableError
from ._version import __version__

type Upload = bytes | Sequence[tuple[str, tuple[str | None, bytes]]]
"""One file, or the parts of a form: `[("file", ("users.csv", content)), ("pepper", (None, pepper))]`."""


@dataclass
class ResponseInfo:
    """Pass one as `info`, and the call fills it from the response's headers."""

    revision: int | None = None
    etag: str | None = None
    request_id: str | None = None


class CallOptions(TypedDict, total=False):
    timeout: float
    """The seconds for all attempts together."""
    info: ResponseInfo


class ReadOptions(CallOptions, total=False):
    consistency: str
    """`linearizable`, `acknowledged`, `bounded`, `bounded=MS`, `at-least=REVISION` or `as-of=REVISION`."""


class WriteOptions(CallOptions, total=False):
    idempotency_key: str | None
    """Replaces the random key, for a caller that may repeat the call later."""


class ConditionalOptions(WriteOptions, total=False):
    if_match: str | None
    """The `etag` of an earlier response. If the resource has changed since, the call fails with 412."""


class RequestOptions(ReadOptions, ConditionalOptions):
    pass


@dataclass(repr=False)
class Call:
    method: str
    path: str
    """`{name}` stands for one of `path_values`, or for the client's account."""
    accepts: type[CallOptions] = CallOptions
    options: Mapping[str, Any] = field(default_factory=dict)
    path_values: Mapping[str, object] = field(default_factory=dict)
    query: dict[str, Any] = field(default_factory=dict)
    headers: dict[str, str] = field(default_factory=dict)
    json: object = None
    form: Mapping[str, str] | None = None
    assertion: Assertion | None = None
    """Its token joins `form`."""
    upload: Upload | None = None
    authenticated: bool = True
    repeatable: bool = True
    """Whether an attempt may follow one with an unknown outcome."""
    is_transfer: bool = False
    """An attempt may outlast the call's timeout, which then limits only the retries."""
    is_stream: bool = False
    attempt_timeout: float = 5.5
    """A node responds within 5 seconds, if only with an error."""
    validate: Callable[[httpx.Response], object] | None = None
    """Raises `ValueError` if a response is unusable, and another node should be asked."""
    outcome_unknown: bool = field(default=False, init=False)
    """Whether an attempt so far may have been applied."""

    def __post_init__(self) -> None:
        accepted = self.accepts.__annotations__.keys()
        # A misspelled filter ends up among the options, and must not be ignored.
        if unknown := self.options.keys() - accepted:
            raise TypeError(f"unexpected keyword argument {min(unknown)!r}")
        if "idempotency_key" in accepted:
            self.headers["Idempotency-Key"] = str(uuid.uuid4())
        for option, header in _HEADERS.items():
            if (value := self.options.get(option)) is not None:
                self.headers[header] = _header_value(option, str(value))

    def request(self, node: str, account: str, seconds_left: float) -> httpx.Request:
        seconds = _TRANSFER_SILENCE if self.is_transfer else min(self.attempt_timeout, seconds_left)
        timeout = httpx.Timeout(seconds, connect=min(_CONNECT, seconds))
        values = {"account": account, **self.path_values}
        headers = {"User-Agent": f"conclave-iam-python/{__version__}", **self.headers}
        if isinstance(self.upload, bytes):
            headers["Content-Type"] = "application/octet-stream"
        return httpx.Request(
            self.method,
            node + re.sub(r"\{(\w+)\}", lambda match: _segment(match[1], values[match[1]]), self.path),
            params={name: _parameter(value) for name, value in self.query.items() if value is not None} or None,
            headers=headers,
            json=self.json,
            data={**(self.form or {}), "client_assertion": self.assertion.token} if self.assertion else self.form,
            content=self.upload if isinstance(self.upload, bytes) else None,
            files=None if isinstance(self.upload, bytes) else self.upload,
            extensions={"timeout": timeout.as_dict()},
        )

    def authorize(self, token: str | None) -> None:
        if token is not None:
            self.headers["Authorization"] = "Bearer " + _header_value("token", token.strip())

    def turn_page(self, cursor: str) -> None:
        # The audit log's `after` only selects the first page.
        self.query |= {"cursor": cursor, "after": None}

    def turn_search_page(self, response: Mapping[str, Any]) -> bool:
        """Returns whether a search has a next page. Even an empty page can have one."""
        token = (response.get("page") or {}).get("next_token")
        # A copy, because the body is the caller's.
        body = dict(cast("Mapping[str, Any]", self.json))
        page = body.get("page") or {}
        if token and page.get("limit") == 0:
            raise ValueError("page.limit must be above 0, or the pages never end")
        self.json = {**body, "page": {**page, "token": token}}
        return bool(token)

    def assertion_to_read(self) -> Assertion | None:
        """The assertion, if it has no token yet or an attempt may have used that up."""
        return self.assertion if self.assertion and (self.outcome_unknown or not self.assertion.token) else None

    def may_have_acted(self) -> None:
        self.outcome_unknown = self.method != "GET"

    def unavailable(self, message: str) -> UnavailableError:
        key = self.headers.get("Idempotency-Key") if self.repeatable else None
        return UnavailableError(message, outcome_unknown=self.outcome_unknown, idempotency_key=key)

    def fill_info(self, response: httpx.Response) -> None:
        if info := self.options.get("info"):
            revision, etag = response.headers.get("conclave-revision"), response.headers.get("etag")
            info.revision = int(revision) if revision else None
            # A proxy that compresses responses makes the tag weak.
            info.etag = etag and etag.removeprefix("W/")
            info.request_id = response.headers.get("x-request-id")


def read_json(response: httpx.Response) -> Any:
    try:
        return response.json()
    except ValueError:
        raise ConclaveError(f"The response from {response.url.host} is not JSON. Is that Conclave's URL?") from None


def read_field[T](body: object, name: str, kind: type[T]) -> T:
    """Returns a field that the SDK itself relies on."""
    value = body.get(name) if isinstance(body, dict) else None
    if not isinstance(value, kind):
        raise ConclaveError(f"The response has no valid {name}. Is the URL that of Conclave?")
    return value


def _parameter(value: Any) -> Any:
    # RFC 3339 requires an offset. Like Python, this takes a time without one as local.
    return value.astimezone(UTC).isoformat() if isinstance(value, datetime) else value


def _segment(name: str, value: object) -> str:
    text = "" if value is None else str(value)
    # These would lead to another route, even if they were escaped.
    if text in ("", ".", ".."):
        raise ValueError(f"{name} must not be empty, '.' or '..'")
    return quote(text, safe="")


def _header_value(name: str, value: str) -> str:
    # The HTTP library's error would quote the value.
    if not re.fullmatch("[!-~]+", value):
        raise ValueError(f"{name} must consist of visible ASCII characters, without spaces")
    return value


_HEADERS = {"consistency": "Conclave-Consistency", "idempotency_key": "Idempotency-Key", "if_match": "If-Match"}
_CONNECT = 1.0
# A node parses the files of an import before it responds.
_TRANSFER_SILENCE = 120.0
