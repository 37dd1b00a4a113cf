#!/usr/bin/env python3
"""Runs the tests in mcp_typescript/, which use both major versions of the MCP SDK for TypeScript.

Needs Node 26, `npm ci` in that directory or in its copy NPM_PROJECT, and the Debian packages haproxy and openssl.
"""

import os
import subprocess
from pathlib import Path

from cluster import Cluster

with Cluster(CONCLAVE_RATE_LIMIT_LOGIN="off") as cluster:
    project = os.environ.get("NPM_PROJECT") or Path(__file__).with_name("mcp_typescript")
    settings = {
        "NODE_EXTRA_CA_CERTS": str(cluster.ca),
        "ISSUER": cluster.issuer,
        "ACCOUNT_URL": f"{cluster.base}/v1/accounts/{cluster.account}",
        "TOKEN": cluster.token,
    }
    subprocess.run(["npm", "test"], cwd=project, env=os.environ | settings, check=True)
