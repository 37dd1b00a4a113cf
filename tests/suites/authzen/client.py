"""Usage: TOKEN=... client.py URL accepted|rejected

Asks about the account that run.sh has filled: alice may read the record `inside`, through its parent, and nothing else.
"""

import asyncio
import os
import sys

from apparitor.client import AuthZENClient
from apparitor.config import ScannerConfig
from apparitor.errors import AuthZENClientError
from apparitor.models import (
    Action,
    BatchEvaluationRequest,
    EvaluationItem,
    EvaluationRequest,
    EvaluationSemantic,
    EvaluationsOptions,
    Resource,
    Subject,
)

ALICE = Subject(type="user", id="alice", properties={"department": "sales"})
READ = Action(name="read")
INSIDE, OUTSIDE = Resource(type="record", id="inside"), Resource(type="record", id="outside")


def compare(what: str, actual: object, expected: object) -> None:
    if actual != expected:
        sys.exit(f"{what}: got {actual}, expected {expected}")


async def check_evaluations(client: AuthZENClient) -> None:
    for subject, action, resource, expected in [
        (ALICE, READ, INSIDE, True),
        (ALICE, READ, OUTSIDE, False),
        (ALICE, Action(name="write"), INSIDE, False),
        (Subject(type="user", id="nobody"), READ, INSIDE, False),
        (Subject(type="agent", id="alice"), READ, INSIDE, False),
    ]:
        request = EvaluationRequest(subject=subject, action=action, resource=resource, context={"shift": "night"})
        compare(repr(request), (await client.evaluate(request)).decision, expected)


async def check_batches(client: AuthZENClient) -> None:
    # The third item has no resource, and there is no default.
    items = [EvaluationItem(resource=resource) for resource in (INSIDE, OUTSIDE, None, INSIDE)]
    for semantic, expected in [
        (EvaluationSemantic.EXECUTE_ALL, [True, False, False, True]),
        (EvaluationSemantic.DENY_ON_FIRST_DENY, [True, False]),
        (EvaluationSemantic.PERMIT_ON_FIRST_PERMIT, [True]),
    ]:
        options = EvaluationsOptions(evaluations_semantic=semantic)
        request = BatchEvaluationRequest(subject=ALICE, action=READ, evaluations=items, options=options)
        response = await client.evaluate_batch(request)
        compare(semantic.value, [item.decision for item in response.evaluations], expected)


async def check_rejection(client: AuthZENClient) -> None:
    try:
        await client.evaluate(EvaluationRequest(subject=ALICE, action=READ, resource=INSIDE))
    except AuthZENClientError as error:
        compare("the status", error.status_code, 401)
    else:
        sys.exit("the token was accepted")


async def main(url: str, expectation: str) -> None:
    config = ScannerConfig(
        pdp_url=url,
        # The test cluster is on a loopback address, without TLS.
        allow_insecure_pdp=True,
        default_headers={"Authorization": f"Bearer {os.environ['TOKEN']}"},
        request_budget_s=10,
        read_timeout_s=10,
    )
    async with AuthZENClient(config) as client:
        if expectation == "rejected":
            await check_rejection(client)
        else:
            await check_evaluations(client)
            await check_batches(client)


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
