"""The I/O of `AsyncClient`. `_base.py` is its twin: change both."""

import time
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import aclosing
from typing import Any, Self, Unpack

import anyio
import httpx

from ._call import Call, RequestOptions, read_field, read_json
from ._errors import ApiError, ConclaveError, UnavailableError
from ._events import RECONNECT_PAUSE, Event, EventStream
from ._failover import Attempts
from ._process import PerEventLoop
from ._session import Session
from ._settings import Configured, Settings, with_environment


class AsyncBaseClient(Configured):
    def __init__(
        self,
        urls: str | Sequence[str],
        account: str | None = None,
        *,
        token: str | Callable[[], str | Awaitable[str]] | None = None,
        transport: httpx.AsyncBaseTransport | None = None,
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
        self._refreshing = PerEventLoop(anyio.Lock)
        self._http = PerEventLoop(
            lambda: httpx.AsyncClient(verify=settings.get("ssl_context", True), transport=transport)
        )

    @classmethod
    def from_env(cls, **settings: Unpack[Settings]) -> Self:
        """Reads `CONCLAVE_URL`, `CONCLAVE_ACCOUNT` and the credentials.

        These are `CONCLAVE_TOKEN`, `CONCLAVE_API_KEY`, or `CONCLAVE_CLIENT_ID` with `CONCLAVE_CLIENT_SECRET` or
        `CONCLAVE_CLIENT_ASSERTION_FILE`.
        """
        return cls(**with_environment(settings))

    async def request(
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
        return await self._send(call)

    async def aclose(self) -> None:
        """Closes the connections. The session stays open."""
        await self._http.get().aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def _json(self, call: Call) -> Any:
        return read_json(await self._send(call))

    async def _items(self, call: Call) -> AsyncIterator[Any]:
        while True:
            page = await self._json(call)
            for item in read_field(page, "items", list):
                yield item
            if not page.get("next"):
                return
            call.turn_page(page["next"])

    async def _results(self, call: Call) -> AsyncIterator[Any]:
        while True:
            page = await self._json(call)
            for result in read_field(page, "results", list):
                yield result
            if not call.turn_search_page(page):
                return

    async def _events(self, call: Call) -> AsyncGenerator[Event]:
        stream = EventStream(call)
        while True:
            try:
                async with aclosing(await self._send(call)) as response:
                    stream.opened(response)
                    async for chunk in response.aiter_bytes():
                        for event in stream.feed(chunk):
                            yield event
            except (httpx.RequestError, UnavailableError, ApiError) as error:
                if not stream.survives(error):
                    raise
            if stream.is_complete:
                return
            await anyio.sleep(RECONNECT_PAUSE)

    async def _send(self, call: Call) -> httpx.Response:
        deadline = time.monotonic() + call.options.get("timeout", self._timeout)
        token = await self._token(call, deadline) if call.authenticated else None
        call.authorize(token)
        response = await self._fail_over(call, deadline)
        if (
            token
            and self._session.is_rejected(token, response)
            and (newer := await self._token(call, deadline)) != token
        ):
            call.authorize(newer)
            response = await self._fail_over(call, deadline)
        if not response.is_success:
            raise self._explain(ApiError.from_response(response), call)
        return response

    async def _fail_over(self, call: Call, deadline: float) -> httpx.Response:
        attempts = Attempts(self._nodes, self.account, call, deadline)
        for pause in attempts.pauses():
            if pause:
                await anyio.sleep(pause)
            if assertion := call.assertion_to_read():
                await assertion.read_async()
            try:
                response = await self._http.get().send(attempts.request(), stream=call.is_stream)
                if not response.is_success:
                    await response.aread()
            except httpx.RequestError as error:
                attempts.lost(error)
            else:
                if attempts.is_final(response):
                    return response
        raise attempts.error()

    async def _token(self, call: Call, deadline: float) -> str | None:
        if self._given_token:
            token = self._given_token() if callable(self._given_token) else self._given_token
            return token if isinstance(token, str) else await token
        session, lock = self._session, self._refreshing.get()
        if not session.is_due or (session.is_valid and lock.locked()):
            return session.token
        with anyio.move_on_after(deadline - time.monotonic()) as waiting:
            await lock.acquire()
        if waiting.cancelled_caught:
            raise call.unavailable("The access token was not refreshed in time.")
        try:
            if session.is_due:
                refresh = session.refresh_call()
                session.refreshed(await self._fail_over(refresh, session.refresh_deadline(deadline)), refresh)
        except ConclaveError as error:
            session.failed(self._explain(error, call), call)
        finally:
            lock.release()
        return session.token
