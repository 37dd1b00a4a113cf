//! Roles, extensions and managers arrive as the application needs them, and names do not collide there.

use conclave_scim::outbound::Dialect;
use conclave_scim::outbound::mock::{Application, Quirk, TOKEN};
use serde_json::{Value, json};
use support::harness::{Account, Own, eventually};

use super::{ALLOWED, SETTINGS, Wiki, listener};

const VENDOR: &str = "urn:example:wiki:2.0:User";

/// A paused provisioning that allows only these new users.
async fn prepare<'w>(
    cluster: &'w Own,
    account: &'w Account,
    dialect: Dialect,
    profile: &str,
    names: &[&str],
) -> Wiki<'w> {
    let wiki = Wiki { client: cluster, account, application: Application::new(dialect) };
    for name in names {
        let user = json!({"name": name, "email": format!("{name}@example.com"), "passwordless": true});
        wiki.send("POST", "/users", user).await;
    }
    wiki.send("POST", "/clients", json!({"id": "wiki", "name": "Wiki"})).await;
    wiki.send("PATCH", "/clients/wiki", json!({"access": {"users": names}})).await;

    let url = listener::serve(&wiki.application).await;
    wiki.send("PUT", SETTINGS, json!({"url": url, "token": TOKEN, "state": "paused", "profile": profile}))
        .await;
    wiki
}

async fn start(wiki: &Wiki<'_>, users: usize) {
    wiki.send("PATCH", SETTINGS, json!({"state": "active"})).await;
    eventually("the links", async || {
        let active = wiki.ask("GET", &format!("{SETTINGS}/users?state=active")).await;
        (active.items().len() == users).then_some(())
    })
    .await;
}

#[tokio::test]
async fn roles_an_extension_and_the_remote_id_of_the_manager_arrive() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = prepare(&cluster, &account, Dialect::Generic, "generic", &["amara", "boss"]).await;
    let boss = wiki.ask("GET", "/users/boss").await.json;
    account.role(&cluster, "editor", &[]).await;
    wiki.ask("PUT", "/users/amara/roles/editor").await;
    wiki.send("PUT", "/users/amara/attributes", json!({"boss": boss["id"], "seats": 3})).await;

    let attributes = json!([
        {"name": "roles", "from": "roles"},
        {"name": "manager", "from": "attributes.boss"},
        {"name": format!("{VENDOR}:seats"), "from": "attributes.seats"},
    ]);
    wiki.send("PATCH", SETTINGS, json!({"attributes": attributes})).await;
    start(&wiki, 2).await;

    let amara = eventually("the manager", async || {
        wiki.application
            .user("amara@example.com")
            .map(Value::Object)
            .filter(|user| user["manager"].is_object())
    })
    .await;
    assert_eq!(amara["manager"], json!({"value": wiki.application.user_id("boss@example.com")}));
    assert_eq!(amara["roles"], json!([{"value": "editor"}]));
    assert_eq!(amara[VENDOR], json!({"seats": 3}));
}

#[tokio::test]
async fn long_names_that_begin_alike_get_two_accounts_in_slack() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let names = ["alexandra.montgomery.1", "alexandra.montgomery.2"];
    let wiki = prepare(&cluster, &account, Dialect::Slack, "slack", &names).await;

    start(&wiki, 2).await;
    assert_eq!(wiki.application.active_user_names().len(), 2);
}

#[tokio::test]
async fn the_preview_for_github_warns_of_missing_names() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = prepare(&cluster, &account, Dialect::GitHub, "github", &["amara"]).await;

    for (name, is_missing) in
        [(json!({"first_name": "Amara"}), true), (json!({"last_name": "Okafor"}), false)]
    {
        wiki.send("PATCH", "/users/amara", name).await;
        let preview = wiki.ask("POST", &format!("{SETTINGS}/preview")).await.json;
        assert_eq!(preview["warnings"].to_string().contains("name is missing"), is_missing, "{preview}");
    }
}

#[tokio::test]
async fn users_who_swap_their_addresses_keep_their_accounts() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = prepare(&cluster, &account, Dialect::Generic, "generic", &["ann", "ben"]).await;
    wiki.application.set_quirks(&[Quirk::UniqueEmails]);
    start(&wiki, 2).await;
    let find_ids =
        |names: [&str; 2]| names.map(|name| wiki.application.user_id(&format!("{name}@example.com")));
    let before = find_ids(["ann", "ben"]);

    // Otherwise the spare address would be sent, and resolve the conflict.
    wiki.send("PATCH", SETTINGS, json!({"state": "paused"})).await;
    for (name, mailbox) in [("ann", "spare"), ("ben", "ann"), ("ann", "ben")] {
        wiki.send("PATCH", &format!("/users/{name}"), json!({"email": format!("{mailbox}@example.com")}))
            .await;
    }
    start(&wiki, 2).await;
    eventually("the swap", async || (find_ids(["ben", "ann"]) == before).then_some(())).await;
}
