"""Gets the token that a platform has issued to a workload. Errors never quote what was read."""

import inspect
import json
import os
import re
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager

from ._errors import ConclaveError

type AssertionSource = Callable[[], str | bytes | Awaitable[str | bytes]] | str | os.PathLike[str]
"""A function that returns the token, or the path of its file."""


class Assertion:
    """The token of one sign-in. An attempt with an unknown outcome may use it up, so the next one reads it again."""

    def __init__(self, source: AssertionSource) -> None:
        self._source = source
        self._name = "The result of client_assertion" if callable(source) else f"The token file {source}"
        self.token = ""
        self.may_be_spent = False

    def read(self) -> None:
        with _wrapping_errors():
            content = self._fetch()
        self._accept(content)

    async def read_async(self) -> None:
        with _wrapping_errors():
            pending = self._fetch()
            content = await pending if inspect.isawaitable(pending) else pending
        self._accept(content)

    def _fetch(self) -> object:
        return self._source() if callable(self._source) else _read_file(os.fspath(self._source))

    def _accept(self, content: object) -> None:
        if not isinstance(content, str | bytes):
            raise ConclaveError(f"{self._name} is not text. Only AsyncClient takes an async function.")

        token = _extract_token(content.encode() if isinstance(content, str) else content, self._name)
        self.may_be_spent = token == self.token
        self.token = token


@contextmanager
def _wrapping_errors() -> Iterator[None]:
    """A client whose access token is still valid outlasts only a `ConclaveError`."""
    try:
        yield
    except ConclaveError:
        raise
    except Exception as error:
        raise ConclaveError(f"The function client_assertion raised {type(error).__name__}.") from error


def _read_file(path: str) -> bytes:
    try:
        with open(path, "rb") as file:
            return file.read(_MAX_BYTES + 1)
    except OSError as error:
        problem = f"Cannot read the token file {path}: {error.strerror}."
    # The header and the claims of a JWT begin like this. Out here, the error has no context that quotes the path.
    raise ConclaveError("The path of the token file is a token: write it to a file." if "eyJ" in path else problem)


def _extract_token(content: bytes, name: str) -> str:
    if len(content) > _MAX_BYTES:
        raise ConclaveError(f"{name} has more than 64 KiB, too much for a token.")

    # A token is ASCII. So without the byte order mark and the zero bytes, UTF-16 is the same as UTF-8.
    text = _BYTE_ORDER_MARK.sub(b"", content).replace(b"\0", b"").decode("latin-1").strip()
    if not text:
        raise ConclaveError(f"{name} is empty.")

    # `jq .value` keeps the quotes.
    token = _read_value(text) if text.startswith("{") else text.strip('"')
    if not isinstance(token, str):
        raise ConclaveError(f"{name} has JSON without a token in the field `value`.")
    # This keeps another secret, in a file that was named by mistake, from being sent.
    if not _JWT.fullmatch(token):
        raise ConclaveError(f"{name} is not a JWT: three parts with dots between them.")
    return token


def _read_value(response: str) -> object:
    """The token in the response of GitHub's token endpoint."""
    try:
        return json.loads(response).get("value")
    except ValueError, RecursionError:
        return None


_MAX_BYTES = 64 * 1024
_BYTE_ORDER_MARK = re.compile(b"^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)")
_JWT = re.compile(r"[\w=-]+\.[\w=-]+\.[\w=-]+", re.ASCII)
