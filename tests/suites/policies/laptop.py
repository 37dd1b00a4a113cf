"""A browser without an engine that keeps its cookies while it moves between IP addresses."""

import http.client
from contextlib import closing
from http.cookiejar import CookieJar
from urllib import request as urllib_request
from urllib.parse import urlencode, urljoin, urlsplit

from addresses import connect_from
from browser import Browser, Page, Request
from clients.cluster import Cluster

NAVIGATION = {"Sec-Fetch-Mode": "navigate", "Accept": "text/html"}


class Laptop(Browser):
    def __init__(self, cluster: Cluster, address: str, login: str = "grace") -> None:
        super().__init__(cluster, login)
        self.cookies = CookieJar()
        self.move(address)

    def move(self, address: str, headers: dict[str, str] | None = None) -> "Laptop":
        """All further requests come from this address, and have these headers."""
        self.address = address
        self.headers = headers or {}
        return self

    def fetch(self, request: Request) -> Request | Page:
        if application := self.applications.get(f"https://{urlsplit(request.url).netloc}"):
            return application(request)

        page, location = self._send(request, NAVIGATION | ({"Origin": self.cluster.base} if request.form else {}))
        return Request(urljoin(request.url, location)) if location else page

    def call(self, url: str, form: dict[str, str] | None = None) -> Page:
        """The request of a script, which follows no redirect."""
        return self._send(Request(url, form), {})[0]

    def _send(self, request: Request, headers: dict[str, str]) -> tuple[Page, str | None]:
        prepared = urllib_request.Request(request.url, headers=headers | self.headers)
        self.cookies.add_cookie_header(prepared)
        if request.form:
            prepared.data = urlencode(request.form).encode()
            prepared.add_header("Content-Type", "application/x-www-form-urlencoded")

        with closing(http.client.HTTPConnection(prepared.host)) as connection:
            connection.sock = connect_from(self.address, connection.port)
            if prepared.type == "https":
                connection.sock = self.cluster.context().wrap_socket(connection.sock, server_hostname=connection.host)
            connection.request(prepared.get_method(), prepared.selector, prepared.data, dict(prepared.header_items()))

            response = connection.getresponse()
            self.cookies.extract_cookies(response, prepared)
            return Page(request.url, response.status, response.read().decode()), response.headers["Location"]


def assert_denied(page: Page, address: str) -> None:
    """The hosted page names the user's address, and no network."""
    assert page.status == 403 and "A policy of your organization" in page.text, str(page)
    assert address in page.text and "office" not in page.text, str(page)
