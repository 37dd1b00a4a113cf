"""A browser without an engine: it follows redirects, submits SAML forms, signs in, and opens the frames of a logout."""

import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable
from dataclasses import dataclass
from html.parser import HTMLParser
from typing import Any

from clients.cluster import Cluster, Failed, Person

PASSWORD = "seven kettles on a shelf"


@dataclass
class Request:
    """A GET request, or a POST if it has a form."""

    url: str
    form: dict[str, str] | None = None

    @property
    def parameters(self) -> dict[str, str]:
        return self.form or dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.url).query))


class Page(HTMLParser):
    """A response that is not a redirect."""

    def __init__(self, url: str, status: int, text: str) -> None:
        super().__init__()
        self.url, self.status, self.text = url, status, text
        self.forms: list[Request] = []
        self.frames: list[Request] = []
        self.next: Request | None = None
        self.feed(text)

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        values = {name: value or "" for name, value in attrs}
        if tag == "form":
            (self.frames if "target" in values else self.forms).append(Request(values.get("action", ""), {}))
        elif tag == "input" and values.get("type") == "hidden":
            request = (self.forms or self.frames)[-1]
            request.form = (request.form or {}) | {values["name"]: values["value"]}
        elif tag == "iframe" and "src" in values:
            self.frames.append(Request(values["src"]))
        elif values.get("id") == "next":
            self.next = Request(urllib.parse.urljoin(self.url, values["href"]))

    def __str__(self) -> str:
        return f"{self.status} at {self.url[:200]}: {self.text.partition('<main')[2][:1500] or self.text[:1500]}"


class Browser:
    """One user's cookies. `applications` handle the requests to their URL in this process."""

    def __init__(self, cluster: Cluster, login: str) -> None:
        self.cluster, self.person = cluster, Person(cluster, login, PASSWORD)
        self.applications: dict[str, Callable[[Request], Request | Page]] = {}
        self.sign_ins = 0
        https = urllib.request.HTTPSHandler(context=cluster.context())
        self._opener = urllib.request.build_opener(_NoRedirects(), https, urllib.request.HTTPCookieProcessor())

    def visit(self, start: str | Request) -> Page:
        """The page on which the user comes to rest."""
        step: Request | Page = Request(start) if isinstance(start, str) else start
        for _ in range(40):
            if isinstance(step, Request):
                step = self.fetch(step)
            elif following := self._react(step):
                step = following
            else:
                return step
        raise Failed(f"a redirect loop: {step}")

    def fetch(self, request: Request) -> Request | Page:
        """One request: the redirect or the page that it gets."""
        parts = urllib.parse.urlsplit(request.url)
        if application := self.applications.get(f"{parts.scheme}://{parts.netloc}"):
            return application(request)
        data = None if request.form is None else urllib.parse.urlencode(request.form).encode()
        origin = "null" if _is_saml(request) else self.cluster.base
        try:
            response = self._opener.open(urllib.request.Request(request.url, data, {"Origin": origin} if data else {}), timeout=30)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            if "Location" in response.headers:
                return Request(urllib.parse.urljoin(request.url, response.headers["Location"]))
            return Page(request.url, response.status, response.read().decode())

    def _react(self, page: Page) -> Request | None:
        if page.frames:
            for frame in page.frames:
                self.visit(frame)
            return page.next
        if page.forms and _is_saml(page.forms[0]):
            return page.forms[0]
        if page.status == 200 and 'name="password"' in page.text and (filled := self.person.fill(page.text)):
            self.sign_ins += 1
            return Request(urllib.parse.urljoin(page.url, filled[0]), filled[1])
        return None


class _NoRedirects(urllib.request.HTTPRedirectHandler):
    def redirect_request(self, *_: Any) -> None:
        return None


def _is_saml(request: Request) -> bool:
    return "SAMLRequest" in request.parameters or "SAMLResponse" in request.parameters
