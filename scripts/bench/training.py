"""No figures: the work that `scripts/profile.sh` takes its profile from. The frequent requests, in a few
minutes, with most time for what takes most at each request."""

import json
import uuid

import oauth
import openid
import permissions
import saml
import seed
import tokens
from checks import asking
from cluster import ADMIN, CHEAP, Cluster
from load import wrk
from passwords import signing_in
from processes import say
from writes import roles

READ_S, WRITE_S = 3, 8
NEW_TOKENS = 10_000


def training(bench):
    with Cluster(bench, bench.port, **ADMIN, **CHEAP) as cluster:
        lead, follower = cluster.leader().url, cluster.followers()[0].url
        account, client = seed.account(lead), seed.client(lead)
        key = str(uuid.uuid4())
        permissions.allow(lead, key)
        fresh = tokens.Fresh(bench, follower, client)
        caller = fresh.one()
        known = tokens.asking(caller, "bounded", json.dumps({"token": caller}))
        spare = fresh.take(200).read_text().split()
        new = tokens.asking(caller, "bounded", '{"token":"{line}"}', lines=fresh.take(NEW_TOKENS), spare=spare)
        loads = {"checks, bounded": (asking(account, "bounded"), 64, READ_S),
                 "checks, linearizable": (asking(account, "linearizable"), 64, READ_S),
                 "grants": (oauth.granting(*client), 32, READ_S),
                 "introspection": (known, 64, READ_S),
                 "has_permission": (permissions.asking(key), permissions.CONNECTIONS, READ_S),
                 "sign-ins": (signing_in(account), 16, READ_S)}
        for url in (lead, follower):
            # Each makes roles with names of its own.
            writes = {f"writes, {connections}": (roles(account), connections, WRITE_S) for connections in (1, 64)}
            for label, (ask, connections, seconds) in {**loads, **writes}.items():
                say(f"  {label}: {wrk(url, ask, connections, seconds).rate:,.0f} a second")
        wrk(lead, oauth.refreshing(bench, lead, account), 32, READ_S)
        wrk(lead, new, 64, 1)
        openid.train(bench, lead, account, READ_S)
        wrk(lead, saml.signing_in(lead, account), openid.CONNECTIONS, READ_S)
        # A start reads what was written.
        for node in cluster.nodes:
            node.end()
            node.start()
            node.wait()
