"""Loses all nodes, restores the cluster from the bucket, and checks what docs/operate/backups.md promises."""

import json
import shutil
import time
from dataclasses import dataclass
from pathlib import Path

import buckets
from account import Account
from company import Company
from nodes import TRAILS, Cluster
from outcomes import require, retry
from transport import send_json

TARGET = f"s3://{buckets.BUCKET}/soak"
STORED_WITHIN_S = 10
# Fewer than the target keeps, so that `backup verify` replays the whole run.
FULL_BACKUPS = 4
# The default of `retention.checks`.
KEPT_CHECKS = 10_000


@dataclass(frozen=True, repr=False)
class LostCluster:
    key_file: Path
    audit_logs: dict[str, list[str]]
    pending_request: str
    valid_api_key: str
    revoked_api_key: str


def start_bucket(minutes: int) -> dict[str, str]:
    """Returns the settings for the nodes."""
    return {
        "backup_target": TARGET,
        "backup_every": f"{minutes * 60 // FULL_BACKUPS}s",
        "backup_s3_endpoint": f"http://{buckets.start_minio().host}",
        "backup_s3_region": buckets.REGION,
        "backup_s3_access_key_id": buckets.ACCESS_KEY_ID,
        "backup_s3_secret_access_key": buckets.SECRET,
    }


def lose_cluster(company: Company) -> LostCluster:
    """Follows the clock, and never waits for an upload."""
    cluster = company.cluster
    account = company.account
    pending_request = company.governance.leave_requests()
    keys = f"service-accounts/{account.write('POST', 'service-accounts', {'name': 'deployer'})['id']}/keys"
    valid = account.write("POST", keys, {})
    revoked = account.write("POST", keys, {})
    require(try_api_key(account, revoked["api_key"]), "a new API key is rejected")

    audit_logs = {trail: cluster.verify_audit_log(cluster.survivor, account.id, trail) for trail in TRAILS}
    lost = LostCluster(cluster.survivor.key_file, audit_logs, pending_request, valid["api_key"], revoked["api_key"])

    account.write("DELETE", f"{keys}/{revoked['key_id']}")
    company.personnel.disable(company.teams[0].members.pop())
    time.sleep(STORED_WITHIN_S)
    cluster.destroy()
    print(f"All nodes are destroyed, {STORED_WITHIN_S} s after the last write")
    return lost


def restore_cluster(cluster: Cluster, lost: LostCluster) -> None:
    """The new node has only the key file and the settings."""
    node = cluster.add_node(cluster.machines[0])
    shutil.copy(lost.key_file, node.key_file)
    print(node.operate("backup", "list", TARGET))
    print(node.operate("backup", "verify", TARGET))

    started = time.monotonic()
    result = json.loads(node.operate("backup", "restore", TARGET, "--keep-api-keys", "--json"))
    require(result["loss"] is None, f"the restore reports a loss: {result['loss']}")
    node.start()
    print(f"Revision {result['backup_revision']:,} is restored and served after {time.monotonic() - started:.1f} s")
    cluster.join_other_nodes()


def check_restored(company: Company, lost: LostCluster) -> None:
    cluster = company.cluster
    account = company.account
    # Everybody must sign in again.
    account.read("users").expect(401)
    account.sign_in_as_root()
    for person in company.everybody:
        person.end_sessions()

    for trail, before in lost.audit_logs.items():
        compare_audit_logs(trail, before, cluster.verify_audit_log(cluster.survivor, account.id, trail))

    require(try_api_key(account, lost.valid_api_key), "the restore has lost an API key")
    require(not try_api_key(account, lost.revoked_api_key), "the restore has revived an API key")
    state = account.read(lost.pending_request).expect(200).json["state"]
    require(state == "canceled", f"a pending access request is {state} after the restore")

    company.policies.travel()
    for team in company.teams:
        team.hire()
        for person in team.members:
            team.open_session(person)
    # The digests cover the other nodes.
    company.check_state([cluster.survivor])
    print(f"ok     restored: every person, the API keys, the policies, and {sum(map(len, lost.audit_logs.values())):,} audit records")


def compare_audit_logs(trail: str, before: list[str], after: list[str]) -> None:
    """A leader deletes expired records once an hour, and a new leader at once."""
    deleted = json.loads(after[0])["sequence"] - json.loads(before[0])["sequence"]
    have_expired = trail == "checks" and len(after) >= KEPT_CHECKS and 0 < deleted < len(before)
    require(deleted == 0 or have_expired, f"the restored audit log `{trail}` begins {deleted} records after the lost one")

    kept = before[deleted:]
    require(after[: len(kept)] == kept, f"the restored audit log `{trail}` does not begin with the lost one")


def try_api_key(account: Account, key: str) -> bool:
    path = account.resolve("service-accounts/sign-in")
    response = retry(lambda: send_json(account.cluster.pick_node().http_port, "POST", path, {"api_key": key}))
    return response.expect(200, 401).status == 200
