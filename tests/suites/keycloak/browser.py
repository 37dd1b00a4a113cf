"""A user who fills in the pages of Keycloak or Conclave, and notes what they ask for."""

import base64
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

    def __init__(self, username: str, password: str = PASSWORD, phone: str = "", periods_ahead: int = 0) -> None:
        self.username = username
        self.password = password
        # The TOTP secret is derived from this name.
        self.phone = phone or username
        self.periods_ahead = periods_ahead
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

            step, form = self.read_page(response.text)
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

    def read_page(self, html: str) -> tuple[str, Form | None]:
        return find_step(html)

    def arrive(self, visit: Visit, url: str, fields: dict[str, str] | None) -> Visit:
        parts = urlsplit(url)
        visit.parameters = fields or dict(parse_qsl(parts.query or parts.fragment))
        if "error" not in visit.parameters:
            visit.outcome = "admitted"
        return visit

    def fill_in(self, form: Form) -> dict[str, str]:
        code = totp_code(self.phone, self.periods_ahead)
        answers = {"username": self.username, "login": self.username, "password": self.password, "otp": code, "code": code}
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


class EnrollingBrowser(Browser):
    """Adds an authenticator app where a page demands one, and goes on."""

    def read_page(self, html: str) -> tuple[str, Form | None]:
        step, form = find_step(html)
        return ("totp", Page(html).forms[0]) if step == "must add a factor" else (step, form)

    def fill_in(self, form: Form) -> dict[str, str]:
        fields = super().fill_in(form)
        if "totpSecret" in fields:
            fields["totp"] = code_of(fields["totpSecret"].encode())
        elif "key" in fields:
            fields["code"] = code_of(base64.b32decode(fields["key"].replace(" ", "")))
        return fields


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


def totp_code(username: str, periods_ahead: int = 0) -> str:
    return code_of(totp_secret(username).encode(), periods_ahead)


def code_of(key: bytes, periods_ahead: int = 0) -> str:
    period = int(time.time()) // 30 + periods_ahead
    digest = hmac.digest(key, period.to_bytes(8), "sha1")
    offset = digest[-1] & 15
    return f"{(int.from_bytes(digest[offset : offset + 4]) & 0x7FFFFFFF) % 10**6:06}"


STEP_BY_FIELD = {"SAMLResponse": "saml", "password": "password", "otp": "totp", "code": "totp"}

STOPS = {
    "must add a factor": ('name="totpSecret"', "otpauth:"),
    "must change the password": ('name="password-new"',),
}
