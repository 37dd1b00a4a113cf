//! Access ends in applications that limit the rate, lack PATCH, or ignore a removal.

use std::time::Duration;

use conclave_scim::outbound::Response;
use conclave_scim::outbound::mock::{Fault, Quirk};
use serde_json::json;
use support::harness::{Account, Own, eventually};

use super::{ALLOWED, SETTINGS, Wiki};

#[tokio::test]
async fn access_ends_despite_quirks_and_a_missing_value() {
    let cluster = Own::start(1, ALLOWED).await;
    for quirk in [Quirk::SkipsRemovalsByFilter, Quirk::PatchNotFound] {
        let account = Account::open(&cluster).await;
        let wiki = Wiki::provision(&cluster, &account).await;
        wiki.application.set_quirks(&[quirk]);
        account.role(&cluster, "editor", &[]).await;
        wiki.send("POST", "/groups", json!({"name": "staff"})).await;
        let attributes =
            json!([{"name": "userName", "from": "attributes.handle"}, {"name": "title", "from": "roles"}]);
        wiki.send("PATCH", SETTINGS, json!({"groups": ["staff"], "attributes": attributes})).await;

        wiki.create_user("amara").await;
        wiki.ask("PUT", "/users/amara/roles/editor").await;
        wiki.ask("PUT", "/groups/staff/members/users/amara").await;
        wiki.send("PUT", "/users/amara/attributes", json!({"handle": "amara"})).await;
        wiki.await_members("staff", &["amara"]).await;
        let is_editor = || json!(wiki.application.user("amara")).to_string().contains("editor");
        assert!(is_editor());

        wiki.send("PUT", "/users/amara/attributes", json!({})).await;
        wiki.ask("DELETE", "/users/amara/roles/editor").await;
        wiki.ask("DELETE", "/groups/staff/members/users/amara").await;
        eventually("the demotion", async || (!is_editor()).then_some(())).await;
        wiki.await_members("staff", &[]).await;

        let limited = Response { retry_after: Some(Duration::from_secs(1)), ..Response::new(403, "") };
        wiki.application.queue_faults([Some(Fault::Respond(limited))]);
        wiki.ask("POST", "/users/amara/disable").await;
        wiki.await_user("amara", false).await;
    }
}

#[tokio::test]
async fn an_account_with_another_name_is_linked_after_a_conflict_and_deactivated() {
    let cluster = Own::start(1, ALLOWED).await;
    let account = Account::open(&cluster).await;
    let wiki = Wiki::provision(&cluster, &account).await;
    let remote_id = wiki.application.insert_user("m.okafor");
    wiki.application.set_attribute(&remote_id, "emails", json!([{"value": "mara@example.com"}]));
    wiki.application.set_quirks(&[Quirk::UniqueEmails]);

    wiki.send("POST", "/users", json!({"name": "mara", "email": "mara@example.com", "passwordless": true}))
        .await;
    wiki.await_user("mara", true).await;
    assert_eq!(wiki.application.user_id("mara"), Some(remote_id));

    wiki.ask("POST", "/users/mara/disable").await;
    wiki.await_user("mara", false).await;
}
