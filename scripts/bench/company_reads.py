"""The reads of a company that have an aim: LDAP searches, SCIM pages and user searches."""

import secrets
import statistics
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from functools import partial

from company_account import FIRST_POSIX_NUMBER, Company
from processes import Failed

TIMES = 9
# The first read may build an index. With three, that is not the median.
LEAST_TIMES = 3
# No further repetition of a read begins after so long.
BUDGET_S = 0.5
PERSON = "uid cn mail displayName entryUUID memberOf"


@dataclass
class Search:
    """An LDAP search. `{…}` stands for a value of one user."""

    label: str
    condition: str
    attributes: str = PERSON
    aim_ms: int = 20
    # The least number of entries.
    entries: int = 1
    limit: int = 0
    # Where the search begins, above the base DN.
    below: str = ""

    def time_ms(self, company: Company) -> float:
        base, number = company.base_dn, company.number
        condition = self.condition.format(
            login=company.login, id=company.user_id, dn=f"uid={company.login},ou=people,{base}", number=number,
            tens=number // 10, team=company.team, all=f"cn=all,ou=groups,{base}", uid=company.last_posix_number - 1,
            gid=FIRST_POSIX_NUMBER,
        )  # fmt: skip

        with closing(company.bind()) as client:
            search = partial(client.search, self.below + base, condition, self.attributes.split(), self.limit)
            return time_median_ms(search, self.entries)


@dataclass
class Get:
    """A request. `{…}` stands for a value of the company."""

    label: str
    path: str
    aim_ms: int
    # A text that the response has so many times, at least.
    text: bytes = b""
    count: int = 0
    follows_write: bool = False

    def time_ms(self, company: Company) -> float:
        account = company.account
        path = self.path.format(
            api=account.base, console=f"/console/{account.id}", login=company.login, end=company.size - 100
        )

        def read() -> int:
            response = company.get(path)
            if response.status != 200:
                raise Failed(f"status {response.status}")
            return response.body.count(self.text) if self.text else 0

        def write() -> None:
            company.create("/users", email=f"new-{secrets.token_hex(6)}@example.com", passwordless=True)

        return time_median_ms(read, self.count, write if self.follows_write else None)


def time_median_ms(read: Callable[[], int], least: int, prepare: Callable[[], None] | None = None) -> float:
    """The median time of a read, which returns the number of its results."""
    times: list[float] = []
    while len(times) < LEAST_TIMES or (len(times) < TIMES and sum(times) < BUDGET_S):
        if prepare:
            prepare()
        begun = time.perf_counter()
        results = read()
        times.append(time.perf_counter() - begun)
        if results < least:
            raise Failed(f"{results} results, not {least}")
    return 1000 * statistics.median(times)


SCIM_USER, EMAIL = b'"userName"', b"@example.com"
PEOPLE = "(|(objectclass=inetOrgPerson))"
POSIX_USER = "(objectclass=posixAccount)(uid=*)(&(uidNumber=*)(!(uidNumber=0)))"
POSIX_GROUP = "(objectClass=posixGroup)(cn=*)(&(gidNumber=*)(!(gidNumber=0)))"
# No index can serve these.
SCANS: list[Search | Get] = [
    Search("LDAP search for a part of a name", "(|(cn=*nobody*)(sn=*nobody*))", entries=0),
    Get("user search without a hit", "{console}/users?q=nobody-has-this", 50),
]
READS: list[Search | Get] = [
    Search("LDAP login filter", "(&(objectClass=inetOrgPerson)(|(uid={login})(cn={login})(mail={login})))"),
    Search("LDAP prefix search", "(|(uid=u{tens}*)(cn=u{tens}*)(mail=u{tens}*))", aim_ms=100, entries=10),
    Search("LDAP prefix search, cn", "(cn=First{tens}*)", aim_ms=100, entries=10),
    Search("LDAP prefix search, first 25 of all", "(|(uid=u*)(cn=u*)(mail=u*))", aim_ms=100, entries=25, limit=25),
    Search("Nextcloud, login", f"(&{PEOPLE}(|(uid={{login}})(|(mailPrimaryAddress={{login}})(mail={{login}}))))"),
    Search("Nextcloud, user by UUID", f"(&{PEOPLE}(entryUUID={{id}}))", "1.1"),
    Search("Nextcloud, user search", f"(&{PEOPLE}(displayname=*)(displayname=First{{tens}}*))", aim_ms=100, entries=10),
    Search(
        "Nextcloud, user search with two words",
        f"(&{PEOPLE}(displayname=*)(&(|(givenName=First{{number}}*)(sn=First{{number}}*))"
        "(|(givenName=Last{number}*)(sn=Last{number}*))))",
        "displayname",
        aim_ms=100,
    ),
    Search(
        "Nextcloud, user search in a group",
        f"(&{PEOPLE}(displayname=First{{tens}}*)(memberof={{all}}))",
        "displayname",
        aim_ms=100,
        entries=10,
    ),
    Search("Nextcloud, group search", "(&(|(objectclass=groupOfNames))(cn={team}*))", "cn entryuuid", aim_ms=100),
    Search("Nextcloud, groups of a user", "(&(|(objectclass=groupOfNames))(member={dn}))", "cn", entries=2),
    Search("GitLab and Jenkins, login", "(uid={login})"),
    Search("GitLab, user by email address", "(|(mail={login})(email={login})(userPrincipalName={login}))"),
    Search("GitLab, login with user_filter", "(&(uid={login})(memberOf={all}))"),
    Search(
        "GitLab, group sync", "(cn={team})", "cn memberuid member submember uniquemember memberof", below="ou=groups,"
    ),
    Search("GitLab, group search", "(cn={team}*)", "cn", aim_ms=100, below="ou=groups,"),
    Search(
        "Jenkins, group",
        "(&(cn=all)(|(objectclass=groupOfNames)(objectclass=groupOfUniqueNames)(objectclass=posixGroup)))",
        "cn",
    ),
    Search("Jenkins, groups of a user", "(|(member={dn})(uniqueMember={dn})(memberUid={login}))", "cn", entries=2),
    Search("SSSD, user by name", f"(&(uid={{login}}){POSIX_USER})"),
    Search("SSSD, user by number", f"(&(uidNumber={{uid}}){POSIX_USER})"),
    Search("SSSD, user by email address", f"(&(|(krbPrincipalName={{login}})(mail={{login}})){POSIX_USER})"),
    Search("SSSD, group by name", f"(&(cn={{team}}){POSIX_GROUP})", "cn gidNumber member"),
    Search("SSSD, group by number", f"(&(gidNumber={{gid}}){POSIX_GROUP})", "cn gidNumber member"),
    Search("SSSD, groups of a user, RFC 2307", f"(&(memberuid={{login}}){POSIX_GROUP})", "cn gidNumber", entries=2),
    Search(
        "SSSD, groups of a user, RFC 2307bis",
        "(&(member={dn})(objectClass=posixGroup)(cn=*))",
        "cn gidNumber",
        entries=2,
    ),
    Get("SCIM, first page of 2", "/scim/v2/Users?count=2", 20, SCIM_USER, 2),
    Get("SCIM, first page of 100", "/scim/v2/Users?count=100", 20, SCIM_USER, 100),
    Get("SCIM, last page of 100", "/scim/v2/Users?count=100&startIndex={end}", 20, SCIM_USER, 100),
    Get("SCIM, first page after a write", "/scim/v2/Users?count=100", 20, SCIM_USER, 100, follows_write=True),
    Get(
        "SCIM, last page after a write",
        "/scim/v2/Users?count=100&startIndex={end}",
        20,
        SCIM_USER,
        100,
        follows_write=True,
    ),
    Get("user search, API, no hit", "{api}/users?search=nobody-has-this", 50),
    Get("user search, API, one hit", "{api}/users?search={login}", 50),
    Get("user search, API, many hits", "{api}/users?search=example", 50, EMAIL, 50),
    Get("user search, console, no hit", "{console}/users?q=nobody-has-this", 50),
    Get("user search, console, one hit", "{console}/users?q={login}", 50, b'name="user"', 1),
    Get("user search, console, many hits", "{console}/users?q=example", 50, b'name="user"', 50),
    Get("numbered user list, many hits", "/api/v1/admin/users?search=example", 50, EMAIL, 20),
    Get("numbered user list, role of all", "/api/v1/admin/users?role=employee", 50, EMAIL, 20),
    Get("numbered user list, by email address", "/api/v1/admin/users?sort=email,desc", 50),
    Get("search of the console, no hit", "{console}/search?q=nobody-has-this", 50),
]
