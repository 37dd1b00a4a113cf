"""Single sign-ins with an expected outcome, for the steps after the observer."""

from applications import CLIENTS, Client
from browser import Browser, EnrollingBrowser
from oidc import Provider
from people import PASSWORD
from wire import ISSUER, Json, post_form


def expect_user(outcome: str, username: str, *, password: str = PASSWORD, phone: str = "", issuer: str = ISSUER) -> Json:
    # The observer may have used the code of the current period.
    browser = Browser(username, password, phone, periods_ahead=1)
    seen = Provider(issuer).sign_in(browser, find_client("spa"), "code", "openid")
    assert seen["outcome"] == outcome, f"{username} at {issuer}: {seen['outcome']}, not {outcome}"
    return seen


def enroll_and_sign_in(username: str, client_id: str, scope: str = "openid") -> Json:
    seen = Provider(ISSUER).sign_in(EnrollingBrowser(username), find_client(client_id), "code", scope)
    # Proves that the user now has a factor, so that a failed enrollment does not count as a refusal.
    expect_user("code rejected", username)
    return seen


def find_client(client_id: str) -> Client:
    return next(client for client in CLIENTS if client.id == client_id)


def accepts_secret(client_id: str, secret: str) -> bool:
    form = {"grant_type": "client_credentials", "client_id": client_id, "client_secret": secret}
    return post_form(f"{ISSUER}/protocol/openid-connect/token", form).status == 200
