"""Asks the cluster what a verified token cannot tell: whether it is still active, and what its owner may do now."""

from ._call import Call, read_field
from ._errors import ApiError, InvalidTokenError, RevokedTokenError
from ._principal import Claims, Principal
from ._verifier import NO_STATUS, Verifier
from .types import Check


def check_active(verifier: Verifier, token: str, claims: Claims) -> None:
    """Checks the revocation of a token that has no status list."""
    client = verifier.client
    if verifier._profile == "v1":
        is_active = read_field(client.validate_token({"token": token}), "valid", bool)
    elif verifier._profile == "keystone":
        call = Call("POST", "/api/v1/auth/introspect", json={"token": token}, headers={"X-Account-Id": claims["acct"]})
        is_active = _ask(verifier, call, "active", token)
    elif client._session.client_credentials:
        call = client._session.client_call("introspect", {"token": token})
        is_active = _ask(verifier, call, "active")
    else:
        raise InvalidTokenError(NO_STATUS)
    if not is_active:
        raise RevokedTokenError


def is_allowed(verifier: Verifier, token: str, principal: Principal, check: Check) -> bool:
    if verifier._profile == "v1":
        return _ask(verifier, Call("POST", "/v1/accounts/{account}/check", json=check), "allowed", token)
    # `/v1` accepts no other tokens, so the application asks with its own credentials. The prefixes keep a subject from
    # matching somebody else's name or ID.
    client = verifier.client
    if not principal.is_service:
        check = {**check, "user": f"by-id/{principal.id}"}
    elif verifier._profile == "keystone":
        check = {**check, "service_account": f"by-name/{principal.id}"}
    elif service_account := client.get_client(principal.id).get("service_account"):
        check = {**check, "service_account": f"by-id/{service_account}"}
    else:
        return False
    return read_field(client.check_in_body(check), "allowed", bool)


def _ask(verifier: Verifier, call: Call, field: str, token: str | None = None) -> bool:
    """Sends a call with `token` in place of the client's own."""
    call.authenticated = False
    call.authorize(token)
    try:
        return read_field(verifier.client._json(call), field, bool)
    except ApiError as error:
        if token and error.status == 401:
            raise RevokedTokenError from None
        raise
