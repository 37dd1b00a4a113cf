"""Times every GET route and page in a small and a large account, and reports those that grow."""

import base64
import hmac
import html
import itertools
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from company_account import Company, Response
from figures import Figures
from load import bearer
from openid import CALLBACK, Provider
from processes import say
from table import HERE

from cluster import ADMIN

# A request grows if it takes so many times as long in the large account, and so much longer.
RATIO, FLOOR_MS = 2, 2
# Routes of the cluster have no small account to be compared with.
SLOW_MS = 50
# A request that seems to grow is repeated more often, for at most so long, to rule out noise.
TIMES, TIMES_IF_GROWN, BUDGET_S = 2, 15, 0.3
# Such a time is no noise, and is taken only once.
CERTAIN_MS = 500

ACCOUNT, CONSOLE = "/v1/accounts/{account}", "/console/{account}"
# These return all users, groups, members or records, so they grow by nature. So does `format=csv`. Only their QUERIES
# are measured.
EXPORTS = {
    "/v1/cluster/backup",
    "/scim/v2/Groups",
    "/scim/v2/Groups/{id}",
    f"{ACCOUNT}/export",
    f"{ACCOUNT}/config",
    f"{CONSOLE}/users/{{user}}/export",
    f"{CONSOLE}/access-reviews/{{review}}/evidence.csv",
    "/me/{account}/export",
    *(f"{CONSOLE}/{page}" for page in ("export", "config", "users.csv", "check.csv", "audit/export", "audit/verify")),
    *(f"{CONSOLE}/{page}/users.csv" for page in ("applications/{client}", "groups/{group}", "roles/{role}")),
}
# Other requests that are known to grow or to be slow, as scans. The reason, and a part of the request.
KNOWN = {
    "counts all matches": re.compile(r"^/api/v1/admin/users(\?|$)"),
    "reads the index of names": re.compile(r"/(users|administrators|search)\?(q|search)="),
    "reads a limited number of audit records": re.compile(r"/audit(/ocsf)?\?|/activity$"),
    "previews for two seconds at most": re.compile(r"/delete$"),
}
# A test keeps this list complete.
ROUTES = HERE / "tests/api/route_needs.golden"
ID = re.compile(r"[0-9a-f-]{36}|[\w-]*\d{3}[\w.%-]*")


@dataclass
class Side:
    company: Company
    # The values to try for each parameter of a path.
    parameters: dict[str, list[str]]

    def find_path(self, pattern: str) -> tuple[str, Response]:
        """The first path for the pattern that is served, or else the last."""
        names = re.findall(r"\{(\w+)\}", pattern)
        for values in itertools.product(*(self.parameters[name] for name in names)):
            path = pattern.format(**{name: quote(value) for name, value in zip(names, values, strict=True)})
            response = self.company.get(path)
            if is_served(response):
                break
        return path, response

    def time_ms(self, path: str) -> float:
        begun = time.perf_counter()
        self.company.get(path)
        return 1000 * (time.perf_counter() - begun)


class Survey:
    def __init__(self, small: Company, large: Company) -> None:
        operators = sign_in_operators(large)
        self.sides = []
        for company in (small, large):
            company.credentials = operators | company.credentials
            self.sides.append(Side(company, company.add_samples() | list_query_values(company)))
        self.measured: set[str] = set()
        self.grown = self.slow = 0
        self.known: dict[str, list[float]] = {}

    def run(self, figures: Figures) -> None:
        patterns = list_patterns(self.sides[0].company.read_json("/openapi.json"))
        skipped = {}
        for pattern, queries in sorted(patterns.items()):
            requests = [] if pattern in EXPORTS else [pattern, *(f"{pattern}?{query}" for query in queries)]
            requests += [f"{pattern}?{query}" for query in QUERIES.get(pattern, [])]
            if reason := self.measure_route(pattern, requests):
                skipped[pattern] = reason

        say("  exports, which grow by nature: " + " ".join(sorted(EXPORTS & patterns.keys())) + ", and format=csv")
        for reason in sorted(set(skipped.values())):
            say(f"  not measured ({reason}): " + " ".join(name for name in skipped if skipped[name] == reason))
        figures.add("routes and pages measured", len(patterns.keys() - EXPORTS - skipped.keys()), f"of {len(patterns)}")
        for reason, times in self.known.items():
            figures.add(f"longest request that {reason}", max(times), "ms", (), f"of {len(times)}")
        figures.add("other requests that grow", self.grown, f"of {len(self.measured)}", at_most=0)
        figures.add(f"other requests above {SLOW_MS} ms", self.slow, "", at_most=0)

    def measure_route(self, pattern: str, requests: list[str]) -> str | None:
        """Measures the requests, and the tabs and filters that the page links to. Returns why none could be measured."""
        if pattern.startswith("/api/") and not pattern.startswith("/api/v1/"):
            return "only for accounts that a client key owns"

        count, reason = len(self.measured), None
        for request in requests:
            if unknown := set(re.findall(r"\{(\w+)\}", request)) - self.sides[0].parameters.keys():
                reason = reason or f"no value for {', '.join(sorted(unknown))}"
                continue

            found = [side.find_path(request) for side in self.sides]
            if not is_served(found[0][1]):
                reason = reason or f"status {found[0][1].status}"
                continue
            self.compare(request, [path for path, _ in found], found[1][1])

            if request == pattern:
                small, large = (find_own_links(path, response) for path, response in found)
                for query in sorted(small.keys() & large.keys()):
                    self.compare(
                        f"{pattern}?{query}", [small[query], large[query]], self.sides[1].company.get(large[query])
                    )
        return None if len(self.measured) > count else reason

    def compare(self, request: str, paths: list[str], of_large: Response) -> None:
        """Takes the shortest of a few times, in turns: the first response may have filled a cache."""
        if request in self.measured:
            return
        self.measured.add(request)

        small = large = float("inf")
        end = time.monotonic() + BUDGET_S
        for done in range(1, TIMES_IF_GROWN + 1):
            small = min(small, self.sides[0].time_ms(paths[0]))
            large = min(large, self.sides[1].time_ms(paths[1]))
            has_grown = large > max(RATIO * small, small + FLOOR_MS)
            if large > CERTAIN_MS or (done >= TIMES and (not has_grown or time.monotonic() > end)):
                break

        # What only the small account can get has hit a limit or a timeout.
        failure = "" if is_served(of_large) else f", status {of_large.status}"
        reason = next((reason for reason, part in KNOWN.items() if part.search(request)), None)
        if reason and not failure:
            self.known.setdefault(reason, []).append(large)
        elif has_grown or failure:
            self.grown += 1
            say(f"  GROWS {large / small:5.1f} x {small:7.1f} ms {large:7.1f} ms  {request}{failure}")
        elif large > SLOW_MS:
            self.slow += 1
            say(f"  SLOW          {small:7.1f} ms {large:7.1f} ms  {request}")


def list_patterns(specification: Any) -> dict[str, list[str]]:
    """The queries for each pattern. The specification lacks pages and protocols, so ROUTES is read too."""
    routes = re.findall(r"^GET (\S+):", ROUTES.read_text(), re.MULTILINE)
    patterns: dict[str, list[str]] = {pattern: [] for pattern in routes}
    for pattern, methods in specification["paths"].items():
        if "get" in methods:
            patterns[pattern] = list(list_queries(methods["get"].get("parameters", [])))
    return patterns


def list_queries(parameters: list[Any]) -> Iterator[str]:
    """The required parameters of an operation, alone and with each value of each optional one."""
    parameters = [parameter for parameter in parameters if parameter.get("in") == "query"]
    required = [f"{each['name']}={{{each['name']}}}" for each in parameters if each.get("required")]
    if required:
        yield "&".join(required)

    for parameter in (each for each in parameters if not each.get("required")):
        name, schema = parameter["name"], parameter["schema"]
        values = [value for each in schema.get("oneOf", [schema]) for value in each.get("enum", [])]
        values += ["true", "false"] if "boolean" in schema.get("type", "") else VALUES.get(name, [])
        yield from ("&".join([*required, f"{name}={value}"]) for value in values if value != "csv")


def list_query_values(company: Company) -> dict[str, list[str]]:
    return {
        "permission": ["canteen:enter"],
        "login": [company.login],
        "team": [company.team],
        "team_id": [company.team_id],
    }


def find_own_links(path: str, page: Response) -> dict[str, str]:
    """The links of a page to itself with a query, such as tabs and filters, by that query without its IDs."""
    queries = map(
        html.unescape, re.findall(rf'href="(?:{re.escape(path)})?\?([^"#]+)', page.body.decode(errors="replace"))
    )
    return {ID.sub("…", query): f"{path}?{query}" for query in reversed(list(queries))}


def is_served(response: Response) -> bool:
    is_sent_to_sign_in = "/sign-in" in response.headers.get("location", "")
    return response.status < 400 and not is_sent_to_sign_in


def sign_in_operators(company: Company) -> dict[str, dict[str, str]]:
    """The credentials for the routes and pages of the cluster, by the start of their paths."""
    key = base64.b64decode((company.node.cluster.folder / "conclave.kek").read_text())
    token = base64.urlsafe_b64encode(hmac.digest(key, b"conclave operator token 1", "sha256")).decode().rstrip("=")
    browser = Provider(company.node.url, company.account, "/oidc/default")
    browser.sign_in(ADMIN["CONCLAVE_BOOTSTRAP_ADMIN_USERNAME"])
    return {"/v1/cluster/": bearer(token), "/console/cluster": {"cookie": browser.cookie}}


SEARCHES = ["nobody-has-this", "example", "{login}"]
# Values for optional parameters of the specification, besides those of booleans and enumerations.
VALUES = {
    "search": SEARCHES, "role": ["employee", "owner"], "group": ["{group}", "{team_id}"], "user": ["{user}"], "name": ["{team}"],
    "principal": ["users/{user}"], "on": ["*"], "permission": ["{permission}"], "involves": ["{user}"], "action": ["role.create"],
}  # fmt: skip
# Queries that neither the specification nor a link has.
QUERIES = {
    **{
        f"{CONSOLE}/{page}": [f"q={text}" for text in SEARCHES]
        for page in ("search", "groups", "groups/{group}", "audit")
    },
    f"{CONSOLE}/users": [*(f"q={text}" for text in SEARCHES), "group={group}", "group={team_id}"],
    f"{CONSOLE}/check": ["permission={permission}", "who={login}", "who={login}&permission={permission}"],
    "/api/v1/admin/users": [
        *(f"search={text}" for text in SEARCHES),
        *(f"sort={order}" for order in ("username", "email", "lastLogin,desc")),
    ],
    "/oidc/{account}/authorize": [f"client_id=portal&response_type=code&scope=openid+groups&redirect_uri={CALLBACK}"],
    "/scim/v2/Users": ["filter=userName+eq+%22{login}%22", "filter=externalId+eq+%22nobody%22"],
    "/scim/v2/Groups": ["excludedAttributes=members", "filter=displayName+eq+%22{team}%22"],
    "/scim/v2/Groups/{id}": ["excludedAttributes=members"],
}
