"""The Python SDK of Conclave.

`Client` and `AsyncClient` call the API, and `Verifier` validates access tokens. The modules `fastapi`, `flask` and
`django` protect routes with a verifier. `types` has the bodies of requests and responses.
"""

from . import types
from ._async_client import AsyncClient
from ._call import ResponseInfo
from ._client import Client
from ._errors import ApiError, ConclaveError, ForbiddenError, InvalidTokenError, RevokedTokenError, UnavailableError
from ._events import Event
from ._guard import AccessDeniedError
from ._principal import Claims, Organization, Principal
from ._verifier import Verifier
from ._version import __version__

__all__ = [
    "AccessDeniedError",
    "ApiError",
    "AsyncClient",
    "Claims",
    "Client",
    "ConclaveError",
    "Event",
    "ForbiddenError",
    "InvalidTokenError",
    "Organization",
    "Principal",
    "ResponseInfo",
    "RevokedTokenError",
    "UnavailableError",
    "Verifier",
    "__version__",
    "types",
]
