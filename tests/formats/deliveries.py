"""What a stored node still owes to applications: the events of a webhook, and back-channel logout notices."""

import base64
import hmac
import json

from credentials import DAY, Browser, Issued, Outcomes, Site
from nodes import call, must
from peers import Receiver, claims_of


def redirect(site: Site, issued: Issued, receiver: Receiver) -> None:
    """Points the stored webhook and clients to this receiver, and signs the second browser out."""
    token = must(call(next(site.ports), "POST", "/v1/sign-in", issued["root"]))["access_token"]
    webhook = {"url": f"{receiver.url}/events", "state": "active"}
    must(site.api("PATCH", f"/webhooks/{issued['webhook']}", webhook, token))
    for name in ["signed-in", "signed-out"]:
        must(site.api("PATCH", f"/clients/{name}", {"backchannel_logout_uri": f"{receiver.url}/{name}"}, token))
    Browser(site, issued["signed-in"]["cookies"]).open(f"logout?id_token_hint={issued['signed-in']['id_token']}")


def receive(issued: Issued, receiver: Receiver, outcomes: Outcomes) -> None:
    """Waits for the deliveries. Old ones are not waited for: a node may have given them up."""
    is_fresh = outcomes.age < DAY / 24
    headers, body = receiver.first("/events") if is_fresh else ({}, "{}")
    key = base64.b64decode(issued["webhook secret"].removeprefix("whsec_"))
    message = f"{headers.get('webhook-id')}.{headers.get('webhook-timestamp')}.{body}".encode()
    is_signed = (
        headers.get("webhook-signature") == f"v1,{base64.b64encode(hmac.digest(key, message, 'sha256')).decode()}"
    )
    outcomes.note(
        "webhook event that waited", DAY // 24, [json.loads(body).get("type"), is_signed], ["role.create", True]
    )
    for name in ["signed-in", "signed-out"]:
        claims = claims_of(receiver.first(f"/{name}")[1]) if is_fresh else {}
        outcomes.note(f"logout notice of the {name} browser", DAY // 24, claims.get("sid"), issued[name]["sid"])
