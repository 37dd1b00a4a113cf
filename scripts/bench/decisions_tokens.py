"""An API's two ways to decide about a request with an access token: one check of the token, or introspection and then a check."""

import base64
import json
import os
import random
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import seed
import tokens
from decisions_data import DEPARTMENTS, TEAMS, Data, Question
from load import SPAN, Saw
from openid import FORM, Provider, send
from processes import Failed, cpu_seconds

from cluster import expect

API = "https://records.example.com"
SCRIPT = Path(__file__).with_suffix(".lua")
EVALUATION = "/access/v1/evaluation"


@dataclass(frozen=True)
class Caller:
    token: str
    sub: str


def draw_question(data: Data, rng: random.Random) -> Question:
    """Caller N is in team N. Two in three questions are about a record of its department, and the rest about any."""
    caller = rng.randrange(TEAMS)
    record = rng.randrange(caller % DEPARTMENTS, data.records, DEPARTMENTS) if rng.randrange(3) else rng.randrange(data.records)
    return Question(caller, "read", str(record), record % DEPARTMENTS == caller % DEPARTMENTS)


class Api:
    """An API in the account of `side`, and a signed-in user of each team who calls it."""

    def __init__(self, side: Any, questions: list[Question]) -> None:
        self.side, self.questions, self.url = side, questions, side.leader.url
        provider = Provider(self.url, side.account, f"/oidc/{side.account.id}")
        api = provider.client(resources=[API], grant_types=[], redirect_uris=[])
        self.basic = "Basic " + base64.b64encode(f"{api['client_id']}:{api['client_secret']}".encode()).decode()
        self.introspection = f"{provider.path}/introspect"

        client = provider.client(default_resource=API)
        self.callers = [self.create_caller(provider, client, team) for team in range(TEAMS)]

    def create_caller(self, provider: Provider, client: dict[str, str], team: int) -> Caller:
        name = f"caller-{team}"
        self.side.write(201, "POST", "/users", {"name": name, "password": seed.PASSWORD})
        self.side.write(200, "PUT", f"/groups/team-{team}/members/users/{name}")

        provider.sign_in(name)
        token = provider.tokens(client)["access_token"]
        return Caller(token, tokens.part(token, 1)["sub"])

    def by_token(self, question: Question) -> dict[str, Any]:
        subject = {"type": "access_token", "id": self.callers[question.user].token, "properties": {"audience": API}}
        return question.body() | {"subject": subject}

    def by_sub(self, question: Question) -> dict[str, Any]:
        return question.body() | {"subject": {"type": "identity", "id": self.callers[question.user].sub}}

    def verify(self, count: int) -> None:
        for caller in self.callers:
            claims = json.loads(send(self.url, "POST", self.introspection, {"token": caller.token}, authorization=self.basic)[1])
            if not claims["active"] or claims["sub"] != caller.sub:
                raise Failed(f"the introspection of a new token returns {claims}")

        for question in self.questions[:count]:
            for body in (self.by_token(question), self.by_sub(question)):
                response = expect(200, self.url, "POST", EVALUATION, self.side.token, body)
                if response["decision"] is not question.is_allowed:
                    raise Failed(f"{question} by {body['subject']['type']} returns {response}")

    def load_single(self, connections: int) -> Saw:
        bodies = [json.dumps(self.by_token(question)) for question in self.questions]
        return self.load(connections, bodies, TARGET=EVALUATION, TYPE="application/json", CALLER=f"Bearer {self.side.token}")

    def load_pairs(self, connections: int) -> Saw:
        bodies = [urlencode({"token": self.callers[question.user].token}) for question in self.questions]
        return self.load(connections, bodies, TARGET=self.introspection, TYPE=FORM["content-type"], CALLER=self.basic)

    def load(self, connections: int, first_bodies: list[str], **first_request: str) -> Saw:
        """The rate counts decisions, not requests. Both ways use one script, so that the client costs the same for a request."""
        lines, pids = self.side.cluster.work / "questions-tokens", self.side.cluster.pids
        lines.write_text("\n".join(
            f"{self.callers[question.user].sub}\t{first}\t{json.dumps(self.by_sub(question))}"
            for question, first in zip(self.questions, first_bodies, strict=True)))
        environment = os.environ | first_request | {"LINES": str(lines), "CHECKER": f"Bearer {self.side.token}"}
        command = ["wrk", "-t1", f"-c{connections}", f"-d{max(1, round(SPAN))}", "--timeout", "6s", "-s", str(SCRIPT), self.url]

        before = cpu_seconds(pids)
        done = subprocess.run(command, capture_output=True, text=True, env=environment, check=False)
        cpu_s = cpu_seconds(pids) - before

        _, found, summary = done.stdout.partition("\nSAW ")
        saw = json.loads(summary) if found else {}
        if not saw.get("decided") or saw["failed"]:
            raise Failed(f"wrk {self.url}{first_request['TARGET']}: {done.stdout}{done.stderr}")
        return Saw(saw["decided"] / saw["seconds"], cpu_s=cpu_s, per_1000=1000 * cpu_s / saw["decided"], requests=saw["decided"])
