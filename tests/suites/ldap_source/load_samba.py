"""Fills a Samba domain before its server starts: load_samba.py SMB_CONF PASSWORD

It uses one transaction, because each commit rewrites the indexes and waits for the disk.
"""

import sys
import uuid

from samba.auth import system_session
from samba.param import LoadParm
from samba.samdb import SamDB
from samba.sd_utils import SDUtils

USERS = "CN=Users,DC=example,DC=com"
# A normal account that needs no password.
WITHOUT_PASSWORD = "544"

settings, password = LoadParm(), sys.argv[2]
settings.load(sys.argv[1])
domain = SamDB(session_info=system_session(), lp=settings)
many = [f"user{number}" for number in range(1, 1601)]
staff = [f"staff{number}" for number in range(1, 9)]


def add(name: str, kind: str, **attributes: str | list[str]) -> None:
    domain.add({"dn": f"CN={name},{USERS}", "objectClass": kind, "sAMAccountName": name, **attributes})


def hide(attributes: list[str], entries: str) -> None:
    """Denies the user `blind` these attributes of the entries that match a filter."""
    descriptors = SDUtils(domain)
    reader = descriptors.get_object_sid(f"CN=blind,{USERS}")
    denials = ""
    for name in attributes:
        [schema] = domain.search(domain.get_schema_basedn(), expression=f"(lDAPDisplayName={name})")
        denials += f"(OD;;RP;{uuid.UUID(bytes_le=schema['schemaIDGUID'][0])};;{reader})"
    for entry in domain.search(expression=entries, attrs=[]):
        descriptors.dacl_add_ace(entry.dn, denials)


domain.transaction_start()
for name in ["ann", "bob", "cat", "dan", "blind", "leaver", *staff]:
    domain.newuser(name, password, mailaddress=f"{name}@mail.example.com")
domain.newuser("eve", password, force_password_change_at_next_login_req=True)
for name in many:
    add(name, "user", userAccountControl=WITHOUT_PASSWORD)
for name, members in [("team", ["ann"]), ("all", ["team", "bob"]), ("large", many)]:
    add(name, "group", member=[f"CN={member},{USERS}" for member in members])
for name in staff:
    add(name.replace("staff", "desk"), "group", member=f"CN={name},{USERS}")
hide(["member"], "(objectClass=group)")
hide(["mail", "accountExpires", "pwdLastSet", "primaryGroupID"], "(mail=*)")
# A connection test reads only 100 users, in the order of their random GUIDs.
hide(["pwdLastSet"], "(&(objectClass=user)(cn=user*))")
domain.transaction_commit()
