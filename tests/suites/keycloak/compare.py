"""Prints the differences from Keycloak, and the share of clients that need no change."""

from collections import defaultdict

from applications import ROLE_PREFIX
from differences import Difference, find_differences
from observer import Case, Observations
from report import announces, logins_of
from wire import REALM, Json

Findings = dict[str, list[tuple[Case, Difference]]]


def compare(expected: Observations, seen: Observations, report: list[Json]) -> bool:
    """Returns whether the report announces each difference."""
    assert expected.keys() == seen.keys(), "the recording has other cases: run `tests/run keycloak -- record`"
    announced: Findings = defaultdict(list)
    silent: Findings = defaultdict(list)
    changes: dict[str, set[str]] = defaultdict(set)

    for case in expected:
        for difference in find_differences(expected[case], seen[case]):
            title = f"{difference.kind} {'.'.join(difference.path)} {difference.item}".strip()
            line = next((line for line in report if announces(line, case, difference)), None)
            if line:
                announced[f"{title} ({line['code']})"].append((case, difference))
            else:
                silent[title].append((case, difference))

            # An application cannot mend what the report says about one user.
            is_personal = line and case.user and line["login"] in logins_of(case)
            if affects_application(difference) and not is_personal:
                changes[case.client].add(difference.path[0])

    print_findings("In the report", announced)
    print_findings("NOT in the report", silent)
    print_share(expected, changes)

    failed = {case for findings in silent.values() for case, _ in findings}
    print(f"{len(silent)} kinds of difference are not in the report. They affect {len(failed)} of {len(expected)} cases.")
    return not silent


def affects_application(difference: Difference) -> bool:
    if difference.kind == "added":
        # Applications ignore a claim that they do not know, but not one more role.
        return bool(difference.item) and difference.absent_depth != 1
    return KEYCLOAKS_OWN.isdisjoint({*difference.path, difference.item.removeprefix(ROLE_PREFIX)})


def print_findings(heading: str, findings: Findings) -> None:
    print(f"{heading}: {len(findings)}")
    for title, found in sorted(findings.items()):
        clients = shorten({case.client for case, _ in found})
        users = shorten({case.user or "its service account" for case, _ in found})
        print(f"  {title}: at {clients}, for {users} [{found[0][1].example}]")


def print_share(expected: Observations, changes: dict[str, set[str]]) -> None:
    admitted = [case for case, seen in expected.items() if seen["outcome"] == "admitted"]
    clients = {case.client for case in admitted if case.flow in ("code", "credentials")}
    unchanged = clients - changes.keys()

    print(f"{len(unchanged)} of {len(clients)} clients with the code flow or client credentials need no change.")
    for client in sorted(clients - unchanged):
        print(f"  {client}: {', '.join(sorted(changes[client]))}")


def shorten(names: set[str]) -> str:
    return ", ".join(sorted(names)[:4]) + (f" and {len(names) - 4} more" if len(names) > 4 else "")


# Roles and claims that serve Keycloak itself. Losing one needs a line in the report, but counts as no change of a client.
KEYCLOAKS_OWN = {
    f"default-roles-{REALM}",
    "offline_access",
    "uma_authorization",
    "account",
    "allowed-origins",
    "clientHost",
    "clientAddress",
}
