"""Fills a Samba domain before its server starts: load_samba.py SMB_CONF PASSWORD

It uses one transaction, because each commit rewrites the indexes and waits for the disk.
"""

import sys

from samba.auth import system_session
from samba.param import LoadParm
from samba.samdb import SamDB

USERS = "CN=Users,DC=example,DC=com"
# A normal account that needs no password.
WITHOUT_PASSWORD = "544"

settings, password = LoadParm(), sys.argv[2]
settings.load(sys.argv[1])
domain = SamDB(session_info=system_session(), lp=settings)
many = [f"user{number}" for number in range(1, 1601)]


def add(name: str, kind: str, **attributes: str | list[str]) -> None:
    domain.add({"dn": f"CN={name},{USERS}", "objectClass": kind, "sAMAccountName": name, **attributes})


domain.transaction_start()
for name in ["ann", "bob", "cat", "dan"]:
    domain.newuser(name, password, mailaddress=f"{name}@mail.example.com")
domain.newuser("eve", password, force_password_change_at_next_login_req=True)
for name in many:
    add(name, "user", userAccountControl=WITHOUT_PASSWORD)
for name, members in [("team", ["ann"]), ("all", ["team", "bob"]), ("large", many)]:
    add(name, "group", member=[f"CN={member},{USERS}" for member in members])
domain.transaction_commit()
