"""A user who fills in the pages of Keycloak or Conclave, and notes what they ask for."""

import hmac
import time
from dataclasses import dataclass, field
from html.parser import HTMLParser
from urllib.parse import parse_qsl, urljoin, urlsplit

from people import PASSWORD, totp_secret
from wire import Response, post_form, send


@dataclass
class Form:
    action: str
    fields: dict[str, str] = field(default_factory=dict)
    buttons: list[tuple[str, str]] = field(default_factory=list)


@dataclass
class Visit:
    # `admitted`, `refused`, or what the user must do first.
    outcome: str = "refused"
    # What the application receives.
    parameters: dict[str, str] = field(default_factory=dict)
    asked_consent: bool = False


class Browser:
    """Keeps one session, because a one-time code works only once. It never changes a credential."""

    def __init__(self, username: str) -> None:
        self.username = username
        self.cookies: dict[str, dict[str, str]] = {}
        self.factors: set[str] = set()

    def visit(self, url: str, callback: str) -> Visit:
        visit = Visit()
        answered: set[str] = set()
        fields = None
        for _ in range(20):
            if url.startswith(callback):
                return self.arrive(visit, url, fields)

            response = self.load(url, fields)
            if target := response.headers["location"] or skip_recovery_codes(response.text):
                url = urljoin(url, target)
                fields = None
                continue

            step, form = find_step(response.text)
            if step in STOPS:
                visit.outcome = step
                return visit
            if step == "totp" and step in answered:
                visit.outcome = "code rejected"
            if form is None or step in answered:
                return visit

            answered.add(step)
            self.factors |= answered & {"password", "totp"}
            visit.asked_consent = "consent" in answered
            url = urljoin(url, form.action)
            fields = self.fill_in(form)
        raise AssertionError(f"{self.username} goes in circles at {url}")

    def arrive(self, visit: Visit, url: str, fields: dict[str, str] | None) -> Visit:
        parts = urlsplit(url)
        visit.parameters = fields or dict(parse_qsl(parts.query or parts.fragment))
        if "error" not in visit.parameters:
            visit.outcome = "admitted"
        return visit

    def fill_in(self, form: Form) -> dict[str, str]:
        code = totp_code(self.username)
        answers = {"username": self.username, "login": self.username, "password": PASSWORD, "otp": code, "code": code}
        fields = {name: value or answers.get(name, "") for name, value in form.fields.items()}
        return fields | dict(filter(is_approval, form.buttons))

    def load(self, url: str, fields: dict[str, str] | None) -> Response:
        host = urlsplit(url).netloc
        cookies = self.cookies.setdefault(host, {})
        headers = {"accept": "text/html", "cookie": "; ".join(f"{name}={value}" for name, value in cookies.items() if value)}
        if fields is None:
            response = send("GET", url, None, headers)
        else:
            response = post_form(url, fields, headers | {"origin": f"http://{host}"})

        for cookie in response.headers.get_all("set-cookie", []):
            name, _, value = cookie.partition(";")[0].partition("=")
            cookies[name] = value
        return response


class Page(HTMLParser):
    def __init__(self, html: str) -> None:
        super().__init__()
        self.forms: list[Form] = []
        self.primary_link = ""
        self.feed(html)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        values = {name: value or "" for name, value in attrs}
        if tag == "form":
            self.forms.append(Form(values.get("action", "")))
        elif tag == "a" and "primary" in values.get("class", ""):
            self.primary_link = values["href"]
        elif self.forms and "name" in values:
            if tag == "button" or values.get("type") == "submit":
                self.forms[-1].buttons.append((values["name"], values.get("value", "")))
            elif tag == "input" and values.get("type") != "checkbox":
                self.forms[-1].fields[values["name"]] = values.get("value", "")


def skip_recovery_codes(html: str) -> str:
    """Conclave shows them at the first sign-in with an imported factor. Returns the link that continues."""
    return Page(html).primary_link if 'class="codes"' in html else ""


def find_step(html: str) -> tuple[str, Form | None]:
    for stop, signs in STOPS.items():
        if any(sign in html for sign in signs):
            return stop, None

    for form in Page(html).forms:
        if any(map(is_approval, form.buttons)):
            return "consent", form
        for name, step in STEP_BY_FIELD.items():
            if name in form.fields:
                return step, form
    return "", None


def is_approval(button: tuple[str, str]) -> bool:
    return button[0] == "accept" or button[1] == "allow"


def totp_code(username: str) -> str:
    period = int(time.time()) // 30
    digest = hmac.digest(totp_secret(username).encode(), period.to_bytes(8), "sha1")
    offset = digest[-1] & 15
    return f"{(int.from_bytes(digest[offset : offset + 4]) & 0x7FFFFFFF) % 10**6:06}"


STEP_BY_FIELD = {"SAMLResponse": "saml", "password": "password", "otp": "totp", "code": "totp"}

STOPS = {
    "must add a factor": ('name="totpSecret"', "otpauth:"),
    "must change the password": ('name="password-new"',),
}
