"""The I/O of `Client`. `_async_base.py` is its twin: change both."""

import threading
import time
from collections.abc import Callable, Generator, Iterator, Mapping, Sequence
from contextlib import closing
from typing import Any, Self, Unpack

import httpx

from ._call import Call, RequestOptions, read_field, read_json
from ._errors import ApiError, ConclaveError, UnavailableError
from ._events import RECONNECT_PAUSE, Event, EventStream
from ._failover import Attempts
from ._process import PerProcess
from ._session import Session
from ._settings import Configured, Settings, with_environment


class BaseClient(Configured):
    def __init__(
        self,
        urls: str | Sequence[str],
        account: str | None = None,
        *,
        token: str | Callable[[], str] | None = None,
        transport: httpx.BaseTransport | None = None,
        **settings: Unpack[Settings],
    ) -> None:
        """Sends no request yet.

        `urls` are those of the nodes or of their load balancer. `account` is an ID or a slug: by default that of
        `session`, or `main`. `token` is an access token, or a function that returns the current one. `transport`
        replaces the network, in tests.
        """
        super().__init__(urls, account, token, settings)
        self._given_token = token
        self._session = Session(settings)
        self._refreshing = PerProcess(threading.Lock)
        self._http = PerProcess(lambda: httpx.Client(verify=settings.get("ssl_context", True), transport=transport))

    @classmethod
    def from_env(cls, **settings: Unpack[Settings]) -> Self:
        """Reads `CONCLAVE_URL`, `CONCLAVE_ACCOUNT` and the credentials.

        These are `CONCLAVE_TOKEN`, `CONCLAVE_API_KEY`, or `CONCLAVE_CLIENT_ID` with `CONCLAVE_CLIENT_SECRET` or
        `CONCLAVE_CLIENT_ASSERTION_FILE`.
        """
        return cls(**with_environment(settings))

    def request(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, Any] | None = None,
        json: object = None,
        **options: Unpack[RequestOptions],
    ) -> httpx.Response:
        """Calls any route of the account, such as `roles`, with failover. `path` is not escaped."""
        path = "/v1/accounts/{account}/" + path
        call = Call(method.upper(), path, RequestOptions, options, query=dict(query or {}), json=json)
        return self._send(call)

    def close(self) -> None:
        """Closes the connections. The session stays open."""
        self._http.get().close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _json(self, call: Call) -> Any:
        return read_json(self._send(call))

    def _items(self, call: Call) -> Iterator[Any]:
        while True:
            page = self._json(call)
            yield from read_field(page, "items", list)
            if not page.get("next"):
                return
            call.turn_page(page["next"])

    def _results(self, call: Call) -> Iterator[Any]:
        while True:
            page = self._json(call)
            yield from read_field(page, "results", list)
            if not call.turn_search_page(page):
                return

    def _events(self, call: Call) -> Generator[Event]:
        stream = EventStream(call)
        while True:
            try:
                with closing(self._send(call)) as response:
                    stream.opened(response)
                    for chunk in response.iter_bytes():
                        yield from stream.feed(chunk)
            except (httpx.RequestError, UnavailableError, ApiError) as error:
                if not stream.survives(error):
                    raise
            if stream.is_complete:
                return
            time.sleep(RECONNECT_PAUSE)

    def _send(self, call: Call) -> httpx.Response:
        deadline = time.monotonic() + call.options.get("timeout", self._timeout)
        token = self._token(call, deadline) if call.authenticated else None
        call.authorize(token)
        response = self._fail_over(call, deadline)
        if token and self._session.is_rejected(token, response) and (newer := self._token(call, deadline)) != token:
            call.authorize(newer)
            response = self._fail_over(call, deadline)
        if not response.is_success:
            raise self._explain(ApiError.from_response(response), call)
        return response

    def _fail_over(self, call: Call, deadline: float) -> httpx.Response:
        attempts = Attempts(self._nodes, self.account, call, deadline)
        for pause in attempts.pauses():
            if pause:
                time.sleep(pause)
            if assertion := call.assertion_to_read():
                assertion.read()
            try:
                response = self._http.get().send(attempts.request(), stream=call.is_stream)
                if not response.is_success:
                    response.read()
            except httpx.RequestError as error:
                attempts.lost(error)
            else:
                if attempts.is_final(response):
                    return response
        raise attempts.error()

    def _token(self, call: Call, deadline: float) -> str | None:
        if self._given_token:
            return self._given_token() if callable(self._given_token) else self._given_token
        session, lock = self._session, self._refreshing.get()
        if not session.is_due or (session.is_valid and lock.locked()):
            return session.token
        if not lock.acquire(timeout=max(deadline - time.monotonic(), 0)):
            raise call.unavailable("The access token was not refreshed in time.")
        try:
            if session.is_due:
                refresh = session.refresh_call()
                session.refreshed(self._fail_over(refresh, session.refresh_deadline(deadline)), refresh)
        except ConclaveError as error:
            session.failed(self._explain(error, call), call)
        finally:
            lock.release()
        return session.token
