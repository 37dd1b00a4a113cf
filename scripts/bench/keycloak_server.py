"""One node of Keycloak in production mode on PostgreSQL, with a realm like the account of the benchmark."""

import json
import os
import shutil
import signal
from pathlib import Path
from typing import Any

import seed
from openid import CALLBACK
from processes import Failed, end, run, start, until

from cluster import ask

REALM = "/realms/bench"
ALGORITHMS = ("RS256", "ES256")
SECRET = "a-secret-of-the-benchmark"
# Copies the user :original with her password. The API would take a request for each.
COPY_USERS = """
INSERT INTO user_entity (id, username, email, email_constraint, first_name, last_name, enabled, realm_id, created_timestamp)
SELECT gen_random_uuid(), 'u-' || n, 'u-' || n || '@example.com', 'u-' || n || '@example.com', first_name, last_name, true, realm_id, created_timestamp
FROM user_entity, generate_series(0, :count - 1) AS n WHERE username = :'original';

INSERT INTO credential (id, user_id, type, secret_data, credential_data, priority, created_date)
SELECT gen_random_uuid(), copy.id, type, secret_data, credential_data, priority, created_date
FROM credential JOIN user_entity AS original ON original.id = user_id, user_entity AS copy
WHERE original.username = :'original' AND copy.username LIKE 'u-%';

ANALYZE;
"""


def build_client(algorithm: str) -> dict[str, Any]:
    # Only a client of the audience may introspect a token.
    audience = {"included.client.audience": algorithm, "access.token.claim": "true", "introspection.token.claim": "true"}
    mapper = {"name": "audience", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper", "config": audience}
    return {
        "clientId": algorithm,
        "secret": SECRET,
        "redirectUris": [CALLBACK],
        "serviceAccountsEnabled": True,
        "protocolMappers": [mapper],
        "attributes": {f"{kind}.token.signed.response.alg": algorithm for kind in ("access", "id")},
    }


def build_user(login: str) -> dict[str, Any]:
    profile = {"email": f"{login}@example.com", "firstName": "Bench", "lastName": login}
    return {"username": login, "enabled": True, "credentials": [{"type": "password", "value": seed.PASSWORD}], **profile}


class Keycloak:
    def __init__(self, bench: Any, port: int) -> None:
        self.work: Path = bench.work
        self.home = self.work / "keycloak"
        self.port = port
        self.url = f"http://127.0.0.1:{port}"
        self.database: Any = None
        self.process: Any = None

    def create(self, logins: list[str]) -> None:
        # A copy, because the build for PostgreSQL changes it.
        shutil.copytree(os.environ["KEYCLOAK_HOME"], self.home)
        run(self.home / "bin" / "kc.sh", "build", "--db", "postgres")

        realm = {"realm": "bench", "enabled": True, "clients": list(map(build_client, ALGORITHMS)), "users": list(map(build_user, logins))}
        imports = self.home / "data" / "import"
        imports.mkdir(parents=True)
        (imports / "bench-realm.json").write_text(json.dumps(realm))

        self.start_database()
        self.start("--import-realm")
        until("Keycloak", self.is_ready, 600, 0.5)

    def start_database(self) -> None:
        # PostgreSQL does not run as root.
        user = ["unshare", "--user", "--map-user=nobody"] if os.geteuid() == 0 else []
        data = self.work / "postgres"
        log = self.work / "postgres.log"
        run(*user, "initdb", "--username", "keycloak", "--auth", "trust", "--encoding", "UTF8", data)

        self.database = start([*user, "postgres", "-D", data, "-h", "127.0.0.1", "-p", self.port + 1, "-k", ""], log)
        until("PostgreSQL", lambda: "ready to accept connections" in log.read_text())

    def start(self, *flags: str) -> None:
        options = {
            "cache": "local",
            "http-enabled": "true",
            "http-host": "127.0.0.1",
            "http-port": self.port,
            "hostname": self.url,
            "db-url": f"jdbc:postgresql://127.0.0.1:{self.port + 1}/postgres",
            "db-username": "keycloak",
        }
        command = [self.home / "bin" / "kc.sh", "start", "--optimized", *(f"--{name}={value}" for name, value in options.items())]
        self.process = start([*command, *flags], self.work / "keycloak.log")

    def copy_users(self, original: str, count: int) -> None:
        connection = f"postgresql://keycloak@127.0.0.1:{self.port + 1}/postgres"
        variables = ("ON_ERROR_STOP=1", f"original={original}", f"count={count}")
        run("psql", "--no-psqlrc", *(f"--set={variable}" for variable in variables), connection, input=COPY_USERS)

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise Failed(f"Keycloak has exited: {(self.work / 'keycloak.log').read_text()[-1500:]}")
        return ask(self.url, "GET", REALM)[0] == 200

    def list_pids(self) -> list[int]:
        parents = [self.process.pid, self.database.pid]
        children = run("pgrep", "--parent", ",".join(map(str, parents))).split()
        return [*parents, *map(int, children)]

    def end(self) -> None:
        end(self.process)

    def remove(self) -> None:
        self.end()
        end(self.database, signal.SIGINT)
