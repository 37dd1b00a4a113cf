"""What the checks of all products share: the console's configuration, processes, a user, and a browser without scripts."""

import html
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Mapping
from contextlib import ExitStack, suppress
from urllib.parse import parse_qsl, urljoin, urlsplit

import requests
from clients.cluster import Cluster, Failed, Person, expect

PASSWORD = "KettleOnShelf9"

# The environment before the cluster replaces the trusted CAs.
MACHINE = dict(os.environ)
NPM = {"npm_config_audit": "false", "npm_config_update_notifier": "false", "npm_config_ignore_scripts": "true"}

HAPROXY = """
global
  maxconn 100
defaults
  mode http
  option forwardfor
  timeout connect 5s
  timeout client 60s
  timeout server 60s
listen product
  bind 127.0.0.1:{port} ssl crt {certificate}
  http-request set-header X-Forwarded-Proto https
  http-request set-header X-Forwarded-Port {port}
  server product 127.0.0.1:{backend}
"""


class Browser(requests.Session):
    """Fills in Conclave's hosted pages, and counts how often they ask for the password."""

    def __init__(self, person: Person) -> None:
        super().__init__()
        self.person = person
        self.passwords = 0

    def visit(self, url: str, form: Mapping[str, str] | None = None, until: str | None = None) -> requests.Response:
        """Returns the first page that asks nothing, or the redirect to a URL that begins with `until`."""
        for _ in range(20):
            origin = {"Origin": urljoin(url, "/").rstrip("/")} if form else {}
            page = self.request("POST" if form else "GET", url, data=form, headers=origin, allow_redirects=False, timeout=60)
            if page.is_redirect:
                url, form = urljoin(url, page.headers["Location"]), None
                if until and url.startswith(until):
                    return page
            elif url.startswith(self.person.cluster.issuer) and (filled := self.person.fill(page.text)):
                url, form = urljoin(url, filled[0]), filled[1]
                self.passwords += "password" in filled[1]
            else:
                return page
        raise Failed(f"too many redirects at {url}")


class Rig(ExitStack):
    """One product at `url`, where HAProxy terminates TLS for `port`. The six ports after that one are free too."""

    def __init__(self, cluster: Cluster, recipe: str) -> None:
        super().__init__()
        self.cluster = cluster
        self.recipe = recipe
        self.directory = cluster.folder / recipe
        self.directory.mkdir()
        # The cluster keeps other scripts away from the ports behind its own.
        self.url = f"https://localhost:{cluster.port + 1}"
        self.port = cluster.port + 2
        self.environment = os.environ | {"HOME": str(self.directory)}
        self.api = f"/v1/accounts/{cluster.account}"
        self.user = f"ada-{recipe}"
        self.user_id = cluster.user(self.user, PASSWORD, email=f"{self.user}@example.com")["id"]
        self.browser = Browser(Person(cluster, self.user, PASSWORD))
        self._groups: dict[str, str] = {}
        self._processes: list[subprocess.Popen[bytes]] = []
        self.steps = self._create_application()

    def _create_application(self) -> list[str]:
        """Uses the console's form, and returns the code of each step on the next page."""
        admin = Browser(Person(self.cluster))
        console = f"{self.cluster.base}/console/{self.cluster.account}/new-application"
        form = admin.visit(f"{console}?type={self.recipe}").text
        fields = {"once": find(r'name="once" value="([^"]+)"', form), "name": self.recipe, "id": self.recipe}
        page = admin.visit(f"{console}/{self.recipe}", fields | {"home_page": self.url})
        steps = [html.unescape(code) for code in re.findall(r'<code id="step-\d+">([^<]*)', page.text)]
        expect(bool(steps), f"the console shows no configuration: {page.status_code} {page.text}")
        return steps

    def join(self, group: str) -> None:
        """Creates the group, with the user in it."""
        created = self.cluster.ask("POST", f"{self.api}/groups", {"name": group})
        self._groups[group] = f"{self.api}/groups/{created['id']}/members/users/{self.user}"
        self.cluster.ask("PUT", self._groups[group])

    def leave(self, group: str) -> None:
        self.cluster.ask("DELETE", self._groups[group])

    def sign_out(self) -> None:
        """Ends the SSO session at Conclave."""
        page = self.browser.visit(f"{self.cluster.issuer}/logout")
        expect("signed out" in page.text, page.text)

    def write(self, name: str, *parts: str) -> None:
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text("\n".join(parts) + "\n")

    def install(self, script: str) -> None:
        """Runs a package manager, with the registries and caches of this machine."""
        self.shell(script, MACHINE | NPM)

    def shell(self, script: str, environment: Mapping[str, str] | None = None) -> str:
        """Runs commands to their end, and returns their output."""
        command = ["bash", "-ec", script]
        environment = environment or self.environment
        done = subprocess.run(command, cwd=self.directory, env=environment, capture_output=True, text=True, check=False)
        expect(done.returncode == 0, f"{script}\n{done.stdout}{done.stderr}")
        return done.stdout

    def start(self, script: str) -> None:
        """Runs commands in the background, until the check ends."""
        with (self.directory / "output.log").open("ab") as log:
            process = subprocess.Popen(
                ["bash", "-ec", script], cwd=self.directory, env=self.environment, stdout=log, stderr=log, start_new_session=True
            )
        self._processes.append(process)
        self.callback(stop, process)

    def serve(self, script: str, ready: str) -> None:
        """Starts a product that speaks HTTP on `port`, and waits until the path `ready` responds."""
        certificate = self.cluster.folder / "site.pem"
        self.write("haproxy.cfg", HAPROXY.format(port=self.port - 1, backend=self.port, certificate=certificate))
        self.start("haproxy -db -f haproxy.cfg")
        self.start(script)
        self.wait_for(ready)

    def wait_for(self, path: str) -> None:
        self.until(f"{path} responds", lambda: requests.get(self.url + path, allow_redirects=False, timeout=10).ok)

    def until(self, what: str, is_so: Callable[[], bool]) -> None:
        deadline = time.monotonic() + 240
        while time.monotonic() < deadline:
            expect(all(process.poll() is None for process in self._processes), f"a process has ended: see {self.directory}")
            with suppress(requests.ConnectionError, requests.Timeout):
                if is_so():
                    return
            time.sleep(0.5)
        raise Failed(f"timed out waiting until {what}")


def stop(process: subprocess.Popen[bytes]) -> None:
    """Ends a process with its children. Their data is thrown away, so they need no orderly shutdown."""
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def find(pattern: str, text: str) -> str:
    """The first group of the first match."""
    found = re.search(pattern, text)
    if not found:
        raise Failed(f"no {pattern} in {text}")
    return found[1]


def query_of(redirect: requests.Response) -> dict[str, str]:
    expect(redirect.is_redirect, f"{redirect.url}: {redirect.status_code} {redirect.text[:2000]}")
    return dict(parse_qsl(urlsplit(redirect.headers["Location"]).query))


def expect_status(response: requests.Response, status: int) -> requests.Response:
    expect(response.status_code == status, f"{response.url}: {response.status_code}, not {status}: {response.text[:2000]}")
    return response
