//! Users reach an application by SCIM, and are deactivated there however they lose access.

mod access_views;
mod large_groups;
mod listener;
mod mappings;
mod quirks;
mod reconciliation;

use std::collections::BTreeSet;

use conclave::app::backups::RestoreLimits;
use conclave::clock::{Clock, LogTime, SystemClock, rfc3339};
use conclave_scim::outbound::Response;
use conclave_scim::outbound::mock::{Application, Fault, TOKEN};
use serde_json::{Value, json};
use support::client::{Client, Reply};
use support::harness::{Account, Own, TEST_TIMEOUT, eventually};
use support::scim::Directory;
use tokio::time::Instant;

const ALLOWED: &str = "outbound_allow = ['127.0.0.1']\n";
const SETTINGS: &str = "/clients/wiki/provisioning";

/// The client `wiki`, which is provisioned.
pub(crate) struct Wiki<'w> {
    client: &'w Client,
    account: &'w Account,
    pub(crate) application: Application,
}

impl<'w> Wiki<'w> {
    pub(crate) async fn provision(client: &'w Client, account: &'w Account) -> Self {
        let wiki = Self { client, account, application: Application::default() };
        wiki.send("POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await;

        let url = listener::serve(&wiki.application).await;
        let attributes = json!([{"name": "userName", "from": "login"}]);
        let settings = json!({"url": url, "token": TOKEN, "state": "active", "attributes": attributes});
        wiki.send("PUT", SETTINGS, settings).await;
        wiki
    }

    /// Waits until the application shows the user as active, or as deactivated.
    pub(crate) async fn await_user(&self, name: &str, is_active: bool) {
        let what = format!("{name} has active = {is_active}");
        eventually(&what, async || (self.application.is_active(name) == Some(is_active)).then_some(())).await;
    }

    async fn await_hold(&self, login: &str) -> Value {
        eventually("the hold", async || {
            let held = self.ask("GET", &format!("{SETTINGS}/users?state=held")).await.json;
            held["items"]
                .as_array()?
                .iter()
                .find(|user| user["login"] == login)
                .map(|user| user["hold"].clone())
        })
        .await
    }

    async fn await_members(&self, group: &str, names: &[&str]) {
        let names: BTreeSet<String> = names.iter().copied().map(str::to_owned).collect();
        eventually("the members", async || (self.application.members(group) == names).then_some(())).await;
    }

    async fn create_user(&self, name: &str) {
        self.send("POST", "/users", json!({"name": name, "passwordless": true})).await;
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        succeeded(self.account.send(self.client, 0, method, path, body).await)
    }

    async fn ask(&self, method: &str, path: &str) -> Reply {
        succeeded(self.account.ask(self.client, 0, method, path).await)
    }
}

#[track_caller]
fn succeeded(response: Reply) -> Reply {
    assert!(response.status < 300, "{}", response.json);
    response
}

#[tokio::test]
async fn each_way_to_lose_access_deactivates() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = Wiki::provision(&cluster, &account).await;
    let directory = Directory::create(&cluster, &account, json!({"name": "entra"})).await;
    let synced = directory.user(&json!({"userName": "synced"})).await;
    let names = ["member", "nested", "assigned", "listed", "expiring", "deleted", "disabled"];
    for name in names {
        wiki.create_user(name).await;
    }

    account.role(&cluster, "editor", &[]).await;
    for group in ["staff", "team"] {
        wiki.send("POST", "/groups", json!({"name": group})).await;
    }
    for name in ["member", "expiring", "deleted", "disabled", "synced"] {
        wiki.ask("PUT", &format!("/groups/staff/members/users/{name}")).await;
    }
    for path in [
        "/groups/team/members/users/nested",
        "/groups/staff/members/groups/team",
        "/users/assigned/roles/editor",
    ] {
        wiki.ask("PUT", path).await;
    }
    let rule = |users: &[&str]| json!({"access": {"groups": ["staff"], "roles": ["editor"], "users": users}});
    wiki.send("PATCH", "/clients/wiki", rule(&["listed"])).await;
    wiki.send("PATCH", SETTINGS, json!({"groups": ["staff"]})).await;
    wiki.await_members("staff", &["member", "nested", "expiring", "deleted", "disabled", "synced"]).await;
    for name in names {
        wiki.await_user(name, true).await;
    }

    let soon = rfc3339(LogTime(SystemClock.now().0 + 3_000));
    wiki.send("POST", "/groups/staff/members", json!({"member": "users/expiring", "expires_at": soon})).await;
    for (name, method, path) in [
        ("member", "DELETE", "/groups/staff/members/users/member"),
        ("nested", "DELETE", "/groups/staff/members/groups/team"),
        ("assigned", "DELETE", "/users/assigned/roles/editor"),
        ("deleted", "DELETE", "/users/deleted"),
        ("disabled", "POST", "/users/disabled/disable"),
    ] {
        wiki.ask(method, path).await;
        wiki.await_user(name, false).await;
    }
    wiki.send("PATCH", "/clients/wiki", rule(&[])).await;
    wiki.await_user("listed", false).await;
    directory.set_active(&synced, false).await.is(200);
    wiki.await_user("synced", false).await;
    wiki.await_user("expiring", false).await;
    wiki.await_members("staff", &[]).await;
}

#[tokio::test]
async fn a_new_leader_sends_the_waiting_deactivation_and_an_echoed_token_is_never_shown() {
    let cluster = Own::start(3, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = Wiki::provision(&cluster, &account).await;
    wiki.create_user("amara").await;
    wiki.await_user("amara", true).await;

    let echo = json!({"detail": format!("Unknown token {TOKEN}")});
    wiki.application.set_fault(Some(Fault::Respond(Response::new(401, echo.to_string()))));
    wiki.ask("POST", "/users/amara/disable").await;
    let shown = eventually("the application's error", async || {
        Some(wiki.ask("GET", SETTINGS).await.json.to_string()).filter(|shown| shown.contains("Unknown token"))
    })
    .await;
    assert!(!shown.contains(TOKEN), "{shown}");

    let leader = &cluster.nodes[cluster.leader().await];
    let [_, _, (_, unavailable)] = leader.app().count_provisioning_requests();
    assert!(unavailable > 0);
    leader.cluster().transfer_leader(None, Instant::now() + TEST_TIMEOUT).await.unwrap();
    wiki.application.set_fault(None);
    wiki.await_user("amara", false).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_restore_reactivates_no_leaver_and_spares_newer_users() {
    let cluster = Own::start(1, ALLOWED).await;
    // Whole, and in steps.
    for rows in [10_000_u32, 5] {
        let account = Account::open(&cluster).await;
        let wiki = Wiki::provision(&cluster, &account).await;
        for name in ["leaver", "witness"] {
            wiki.create_user(name).await;
            wiki.await_user(name, true).await;
        }
        let limits = RestoreLimits { rows_at_once: u64::from(rows), rows_per_step: rows };
        let restore = account.backup_within(&cluster.nodes[0], limits).await;

        wiki.ask("POST", "/users/leaver/disable").await;
        wiki.create_user("newer").await;
        wiki.await_user("leaver", false).await;
        wiki.await_user("newer", true).await;
        restore.await;
        assert_eq!(wiki.ask("GET", SETTINGS).await.json["state"], "removals_only");

        // This deactivation shows that the reconciler has seen the restored rows.
        wiki.ask("POST", "/users/witness/disable").await;
        wiki.await_user("witness", false).await;
        assert_eq!(wiki.application.is_active("leaver"), Some(false));
        assert_eq!(wiki.application.is_active("newer"), Some(true));

        let preview = wiki.ask("POST", &format!("{SETTINGS}/preview")).await.json;
        assert_eq!(preview["held_reactivations"]["first"][0]["name"], "leaver", "{preview}");

        wiki.send("PATCH", SETTINGS, json!({"state": "active"})).await;
        wiki.await_user("newer", false).await;
        let hold = wiki.await_hold("leaver").await;
        assert_eq!(hold["reason"], "reactivation");
        assert_eq!(wiki.application.is_active("leaver"), Some(false));

        let confirm = format!("{SETTINGS}/users/leaver/confirm");
        wiki.send("POST", &confirm, json!({"remote_id": hold["remote_id"]})).await;
        wiki.await_user("leaver", true).await;
    }
}
