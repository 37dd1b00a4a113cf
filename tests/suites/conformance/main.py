"""Runs plans of a conformance suite against a new cluster. run.sh describes the arguments."""

import html
import json
import os
import re
import secrets
import signal
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

from browser_tasks import configure_browser
from clients.cluster import EMAIL, Cluster, expect
from plans import PLANS
from suite_api import RESULTS, Log, Suite

PASSWORD = secrets.token_urlsafe(18)


def list_findings(log: Log) -> Iterator[str]:
    """The failed conditions, the reason for a skip, and the headings of the pages to review."""
    for entry in log:
        if entry.get("result") in ("FAILURE", "WARNING", "SKIPPED"):
            yield f"{entry['result']} {entry['src']}: {' '.join(str(entry.get('msg')).split())[:200]}"
        elif heading := re.search(r"<h1>(.*?)</h1>", entry.get("page_source") or "", re.DOTALL):
            yield "PAGE " + html.unescape(" ".join(re.sub(r"<.*?>", "", heading[1]).split()))


def save_log(directory: Path, module: str, log: Log) -> None:
    directory.mkdir(parents=True, exist_ok=True)
    (directory / f"{module}.json").write_text(json.dumps(log, indent=1), encoding="utf-8")

    for stale in directory.glob(f"{module}.*.html"):
        stale.unlink()
    pages = [entry["page_source"] for entry in log if entry.get("page_source")]
    for number, page in enumerate(pages, 1):
        (directory / f"{module}.{number}.html").write_text(page, encoding="utf-8")


def run_plan(suite: Suite, cluster: Cluster, argument: str) -> bool:
    """Returns whether the plan has passed."""
    # The earlier plans may have outlasted the token.
    cluster.token = ""
    cluster.token = cluster.ask("POST", "/v1/sign-in", {"email": EMAIL, "password": cluster.password})["access_token"]

    name, _, parts = argument.partition(":")
    plan = PLANS[name]
    alias = f"conclave-{name}-{secrets.token_hex(3)}"
    configuration = {
        "alias": alias,
        "server": {"discoveryUrl": f"{cluster.issuer}/.well-known/openid-configuration"},
        **configure_browser(cluster.base, suite.url, PASSWORD, plan.has_own_page),
        **plan.prepare(cluster, f"{suite.url}/test/a/{alias}"),
    }

    created = suite.call("POST", "plan", configuration, planName=plan.name, variant=plan.variant)
    modules = [one for one in created["modules"] if any(part in one["testModule"] for part in parts.split(","))]
    expect(bool(modules), f"no module matches {argument}")

    counts: Counter[str] = Counter()
    has_warning = False
    for module in modules:
        result, log = suite.run_module(created["id"], module)
        counts[result] += 1
        print(f"  {result} {module['testModule']}", *dict.fromkeys(list_findings(log)), sep="\n      ", flush=True)
        save_log(Path(os.environ["LOGS"], name), module["testModule"], log)

        # The result of a module that is to review or skipped may hide a warning.
        has_warning |= result == "WARNING" or any(entry.get("result") == "WARNING" for entry in log)

    summary = ", ".join(f"{counts[result]} {word}" for result, word in RESULTS.items())
    print(f"test result: {name}: {summary}", flush=True)
    return not counts["FAILED"] and (plan.may_warn or not has_warning)


def main() -> int:
    arguments = sys.argv[1:] or list(PLANS)
    if any(argument.partition(":")[0] not in PLANS for argument in arguments):
        sys.exit(f"the plans are: {' '.join(PLANS)}")
    suite = Suite(os.environ["SUITE_URL"])

    # The nodes send logout tokens to the suite.
    with tempfile.NamedTemporaryFile("w", suffix=".pem", encoding="ascii") as trusted:
        trusted.write(suite.certificate)
        trusted.flush()

        with Cluster(CONCLAVE_OUTBOUND_ALLOW="localhost", SSL_CERT_FILE=trusted.name) as cluster:
            for name in ("ada", "ben"):
                email = f"{name}@example.com"
                cluster.user(name, PASSWORD, email=email, first_name=name.title(), last_name="Berg", language="en")
            passed = [run_plan(suite, cluster, argument) for argument in arguments]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    # An exception stops the cluster too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    sys.exit(main())
