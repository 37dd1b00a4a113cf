#!/usr/bin/env python3
"""Sign-ins with OIDC, MFA and email links on a cluster that is being upgraded; for tests/suites/upgrade.

usage: sign_ins.py PORT ...

Prints the URL of its SMTP server. Then, for each line of standard input, it uses the credentials from the line before,
issues new ones, and prints one line. Each request goes to the next node, and each node begins once, so every step meets
every release. Ends at the first failure. Standard library only.
"""

import sys

from credentials import Issued, Outcomes, Site, issue, use
from nodes import Clock, Failure
from peers import Mailbox


def main() -> int:
    ports = [int(port) for port in sys.argv[1:]]
    orders = [ports[first:] + ports[:first] for first in range(len(ports))]
    with Mailbox() as mailbox:
        print(mailbox.url, flush=True)
        earlier = list[Issued]()
        for _ in sys.stdin:
            uses = 0
            for issued, order in zip(earlier, orders, strict=False):
                outcomes = Outcomes(age=0)
                use(Site(order, Clock(), mailbox), issued, outcomes)
                if outcomes.unexpected:
                    raise Failure("\n".join(outcomes.unexpected))
                uses += len(outcomes.facts)
            earlier = [issue(Site(order, Clock(), mailbox)) for order in orders]
            print(f"{uses} uses of earlier credentials and links succeeded; new ones are issued", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
