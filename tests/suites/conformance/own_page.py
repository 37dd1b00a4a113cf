"""An application's own sign-in page. The suite's browser runs no module scripts, so the server calls the API."""

import copy
import html
import threading
import urllib.parse
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from clients.cluster import Cluster, Failed

# Another site than the cluster's localhost, as an application would be.
HOST = "127.0.0.1"

# Without an action, the form posts to the URL that has the handle.
FORM = """<form method="post">
<input id="login" name="login"> <input id="password" name="password" type="password"> <button id="own">Sign in</button>
</form>"""


def complete_request(cluster: Cluster, handle: str, form: dict[str, str]) -> str:
    """Returns the URL at which the browser continues."""
    account = f"/v1/accounts/{cluster.account}"
    # The page must do without the root user's token.
    visitor = copy.copy(cluster)
    visitor.token = ""

    visitor.token = visitor.ask("POST", f"{account}/sign-in", form | {"request": handle})["access_token"]
    return str(visitor.ask("POST", f"{account}/sign-in-requests/{handle}/complete", {})["continue_url"])


def start_own_page(cluster: Cluster) -> str:
    """Returns the URL of the page, which is served until the process ends."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_page(HTTPStatus.OK, f"<h1>Own sign-in page</h1>{FORM}")

        def do_POST(self) -> None:
            query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
            form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
            try:
                continue_url = complete_request(cluster, query["request"], form)
            except Failed as error:
                self.send_page(HTTPStatus.BAD_GATEWAY, f"<h1>{html.escape(str(error))}</h1>")
                return

            self.send_response(HTTPStatus.SEE_OTHER)
            self.send_header("Location", continue_url)
            self.end_headers()

        def send_page(self, status: HTTPStatus, body: str) -> None:
            self.send_response(status)
            self.send_header("Content-Type", "text/html; charset=utf-8")
            self.end_headers()
            self.wfile.write(f"<!doctype html><title>Sign in</title>{body}".encode())

        def log_message(self, *_: object) -> None:
            """The suite's log already has each request."""

    server = ThreadingHTTPServer((HOST, 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://{HOST}:{server.server_port}/sign-in"
